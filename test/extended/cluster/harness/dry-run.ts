import { spawn } from 'node:child_process';
import { waitForExit } from '../../../support/programs.ts';
import { registerCleanup } from './cleanup.ts';
import { kubectl } from './kubernetes.ts';

/** Runs a strict server-side dry run and returns the API server's errors and warnings. */
export async function dryRun(namespace: string, manifests: readonly object[]): Promise<string> {
  const apply = ['apply', '--dry-run=server', '--validate=strict', '--filename=-'];
  const child = spawn('kubectl', ['--namespace', namespace, ...apply], {
    stdio: ['pipe', 'ignore', 'pipe'],
  });
  let stderr = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
  });
  // A rendered object may name a namespace that does not exist in the test cluster.
  const here = manifests.map((one) => ({ ...one, metadata: { ...getMetadata(one), namespace } }));
  child.stdin.end(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: here }));
  const code = await waitForExit(child);
  return code === 0 ? stderr : `exit ${code}: ${stderr}`;
}

function getMetadata(manifest: object): object {
  return 'metadata' in manifest && typeof manifest.metadata === 'object'
    ? { ...manifest.metadata }
    : {};
}

const CUSTOM_RESOURCES = [
  { group: 'monitoring.coreos.com', version: 'v1', kind: 'PodMonitor' },
  { group: 'monitoring.coreos.com', version: 'v1', kind: 'PrometheusRule' },
  { group: 'networking.istio.io', version: 'v1alpha3', kind: 'EnvoyFilter' },
  { group: 'security.istio.io', version: 'v1beta1', kind: 'PeerAuthentication' },
];

/**
 * Creates minimal CRDs for the custom resources in `deploy/`, unless the cluster has the real ones. These CRDs accept
 * any `spec`. The tests in `test/deploy` validate the specs against the upstream schemas.
 */
export async function createCrds(): Promise<void> {
  const openAPIV3Schema = {
    type: 'object',
    properties: { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
  };
  for (const { group, version, kind } of CUSTOM_RESOURCES) {
    const plural = `${kind.toLowerCase()}s`;
    const name = `${plural}.${group}`;
    if ((await kubectl(['get', 'crd', name, '--output=name', '--ignore-not-found'])) !== '')
      continue;
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name },
      spec: {
        group,
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: version, served: true, storage: true, schema: { openAPIV3Schema } }],
      },
    };
    await kubectl(['create', '--filename=-'], JSON.stringify(definition));
    registerCleanup(() => kubectl(['delete', 'crd', name]));
    await kubectl(['wait', '--for=condition=Established', '--timeout=60s', `crd/${name}`]);
  }
}
