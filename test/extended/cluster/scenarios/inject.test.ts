import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { parseAllDocuments, stringify } from 'yaml';
import * as z from 'zod';
import { isTestedAgainstRealServers } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import {
  FIXTURES,
  OPTION_SETS,
  removeCompletely,
  runInject,
} from '../../../cli/inject/fixtures.ts';
import { SYSTEMS } from '../../../deploy/overlays.ts';
import { deployFolder } from '../../../deploy/render.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { dryRun } from '../harness/dry-run.ts';
import { getPod, isReady } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { type Api, runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { renderExample } from '../harness/overlay.ts';
import { openShell, type Shell } from '../harness/shell.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 240_000;

let api: Api;
let namespace: string;
let shell: Shell;

before(async () => {
  api = await startApi();
  // The namespace is privileged, because some fixtures would cause Pod Security warnings.
  namespace = await makeNamespace('inject', 'privileged');
  shell = await openShell(namespace);
});

const set = z.looseObject({
  kind: z.literal('StatefulSet'),
  metadata: z.looseObject({ name: z.string() }),
  spec: z.looseObject({
    serviceName: z.string().optional(),
    selector: z.unknown().optional(),
    template: z.looseObject({
      metadata: z.looseObject({ labels: z.record(z.string(), z.string()) }),
      spec: z.looseObject({ containers: z.array(z.looseObject({ image: z.string() })) }),
    }),
  }),
});

const list = z.looseObject({
  kind: z.string().endsWith('List'),
  items: z.array(z.looseObject({ kind: z.string() })),
});

/** Parses the StatefulSets of a text, adding the selector if a fixture omits it. */
function parseStatefulSets(text: string): z.infer<typeof set>[] {
  const documents = [parseAllDocuments(text, { merge: true, uniqueKeys: false })].flat();
  return documents.flatMap((document) => {
    const value: unknown = document.toJS();
    const { data } = list.safeParse(value);
    return (data?.items ?? [value]).flatMap((item) => {
      const { data: found } = set.safeParse(item);
      if (found === undefined) return [];
      const { selector = { matchLabels: found.spec.template.metadata.labels } } = found.spec;
      return [{ ...found, spec: { ...found.spec, selector } }];
    });
  });
}

clusterCase(
  'whole',
  'the API server accepts the output of inject for every fixture and example',
  async () => {
    const full = readFileSync(join(deployFolder, '../test/fixtures/statefulset/full.yaml'), 'utf8');
    // This fixture is in a mesh, where --hold requires a native proxy sidecar.
    const held = full.replace(
      /( *)annotations:\n/,
      "$&$1  sidecar.istio.io/nativeSidecar: 'true'\n",
    );
    const inputs: (readonly [string, string, readonly string[]])[] = [
      ...[...FIXTURES].map(([name, text]) => [name, text, []] as const),
      ['the ZooKeeper example without its probe', await renderExample({ components: [] }), []],
      ...SYSTEMS.map((system) => [system, held, [`--profile=${system}`]] as const),
    ];
    const complaints: string[] = [];
    const leftOut: string[] = [];
    let sets = 0;
    for (const [name, text, more] of inputs) {
      const before = parseStatefulSets(text);
      if (before.length === 0) continue;
      // A fixture that is rejected even without the probe proves nothing.
      if ((await dryRun(namespace, before)) !== '') {
        leftOut.push(name);
        continue;
      }
      // The API server rejects a port conflict on the host network, which inject warns about.
      if (/also declares port/.test(runInject(text, ...more).report.join())) {
        leftOut.push(name);
        continue;
      }
      const profile = PROFILES.get(name);
      const ways =
        profile === undefined || (isTestedAgainstRealServers(profile) && name !== 'galera')
          ? OPTION_SETS
          : OPTION_SETS.filter((way) => !way.includes('--gate'));
      const texts = ways.map((way) => runInject(text, ...way, ...more).text);
      for (const once of texts) {
        assert.deepEqual(parseStatefulSets(removeCompletely(once)), parseStatefulSets(text));
        sets += parseStatefulSets(once).length;
      }
      for (const [index, way] of ways.entries()) {
        assert.equal(runInject(texts[index] ?? '', ...way, ...more).text, texts[index]);
      }
      // Unique names allow all variants to go into one request.
      const named = texts.flatMap((once, index) =>
        parseStatefulSets(once).map((one) => ({
          ...one,
          metadata: { ...one.metadata, name: `way-${index}-${one.metadata.name}` },
        })),
      );
      const output = await dryRun(namespace, named);
      if (output !== '') complaints.push(`${name}: ${output}`);
    }
    assert.deepEqual(complaints, []);
    assert.ok(sets > 100, `${sets} sets`);
    return `${sets} StatefulSets from ${OPTION_SETS.length} option sets were accepted without a warning, and inject was idempotent and reversible; skipped because of an invalid fixture or a port conflict: ${leftOut.join(', ') || 'none'}`;
  },
);

clusterCase('whole', 'Helm installs the output of the post-renderer', async () => {
  cpSync(join(deployFolder, '../test/fixtures/chart'), join(shell.folder, 'chart'), {
    recursive: true,
  });
  const args = ['--gate', '--rolling-update', `--image=${IMAGES.probe}`].map(
    (word) => `--post-renderer-args=${word}`,
  );
  const install = 'helm upgrade --install zk chart --dry-run=server --post-renderer quorum-probe';
  const output = await shell.run(`${install} ${args.join(' ')}`);
  assert.match(output, /STATUS: pending-install/);
  assert.match(output, /name: quorum-probe\n/);
  return 'accepted';
});

const INJECT = `quorum-probe inject --gate --rolling-update --native-sidecar --hold --web-config-secret=web --image=${IMAGES.probe}`;

/** Creates the Secret for `inject --web-config-secret`. */
async function makeSecret(): Promise<void> {
  const trust = createCertificateAuthority({ after: registerCleanup });
  const names = PODS.map((pod) => `DNS:${pod}.zookeeper-headless.${namespace}`);
  const { cert, key } = trust.issue('zookeeper', ...names);
  const files = {
    'web.yaml': stringify({ tls_server_config: { cert_file: 'tls.crt', key_file: 'tls.key' } }),
    'peers.yaml': stringify({ tls_config: { ca_file: 'ca.crt' } }),
    'tls.crt': trust.textOf(cert),
    'tls.key': trust.textOf(key),
    'ca.crt': trust.textOf(trust.ca),
  };
  const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'web' }, stringData: files };
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(secret));
}

async function waitUntilAllReady(what: string, withProbe: boolean): Promise<void> {
  await eventually({
    what,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const pods = await Promise.all(PODS.map((pod) => getPod(namespace, pod)));
      const probed = pods.filter(({ status }) =>
        status.initContainerStatuses?.some(({ name }) => name === 'quorum-probe'),
      );
      return pods.every(isReady) && probed.length === (withProbe ? PODS.length : 0) ? true : null;
    },
  });
}

clusterCase(
  'whole',
  'a native sidecar with --gate, --hold and TLS can be installed, reapplied and removed',
  async () => {
    writeFileSync(join(shell.folder, 'set.yaml'), await renderExample({ components: [] }));
    writeFileSync(
      join(shell.folder, 'kustomization.yaml'),
      'resources: [set.yaml]\nlabels: [{pairs: {team: a}}]\n',
    );
    await makeSecret();
    const pipe = `kubectl kustomize . | ${INJECT} | kubectl apply -f -`;
    const from = performance.now();
    const after = () => formatSeconds((performance.now() - from) / 1000);
    await shell.run(pipe);
    await waitUntilAllReady('all gated pods are ready through the plain health port', true);
    const ready = after();
    for (const pod of PODS) {
      const report = await eventually({
        what: `${pod} is healthy behind TLS, and reaches its peers`,
        withinMs: TIMEOUT_MS,
        check: async () => {
          const path = `/api/v1/namespaces/${namespace}/pods/https:${pod}:4888/proxy`;
          const { status, body } = await api.get(`${path}/api/v1/report`);
          if (status !== 200) throw new Error(body);
          const report: Report = JSON.parse(body);
          return report.verdict === 'healthy' ? report : null;
        },
      });
      const peerStates = report.asked?.peers?.map(({ state }) => state) ?? [];
      assert.deepEqual(peerStates, ['answered', 'answered'], pod);
    }
    const generation = 'kubectl get statefulset zookeeper --output=jsonpath={.metadata.generation}';
    const before = await shell.run(generation);
    await shell.run(pipe);
    assert.equal(
      await shell.run(generation),
      before,
      'reapplying the manifest must not change the StatefulSet',
    );
    await shell.run(
      `kubectl kustomize . | ${INJECT} | quorum-probe inject --remove --rolling-update | kubectl apply -f -`,
    );
    await waitUntilAllReady('the probe has been removed from all pods', false);
    return `ready after ${ready}, unchanged after reapplying, removed after ${after()}`;
  },
);
