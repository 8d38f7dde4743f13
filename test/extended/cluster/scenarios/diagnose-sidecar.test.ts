import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { stringify } from 'yaml';
import type { EnsembleDiagnosis } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { toolPath } from '../../../support/tools.ts';
import { clusterCase } from '../harness/case.ts';
import { FAULTS, waitUntilHealthy } from '../harness/diagnosed-faults.ts';
import {
  createKubeconfig,
  FORWARD,
  folder,
  HEALTHY,
  PODS,
  START_MS,
  STATEFUL_SETS,
  waitForFirstLine,
  waitForHealthyDiagnosis,
} from '../harness/diagnosing.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, type Operation, renderExample, renderWith } from '../harness/overlay.ts';
import { defineEtcd } from '../harness/systems.ts';

const CONTAINERS = '/spec/template/spec/containers';
const VOLUMES = '/spec/template/spec/volumes';

let namespace: string;
let injector: FaultInjector;

before(async () => {
  namespace = await makeNamespace('diagnose-sidecar');
  injector = await startFaultInjector();
  const files = Object.entries(ADMIN).map(([key, name]) => `--from-file=${key}=${fixture(name)}`);
  await runKubectl(namespace, ['create', 'configmap', 'admin', ...files]);
  await apply(namespace, await renderExample({ statefulSet: withAdmin() }));
});

clusterCase('whole', 'diagnose queries the installed probes and the mesh proxies', async () => {
  const shown = await waitUntilHealthy({ namespace, injector });
  // On a busy machine, it can take several attempts until every source responds.
  const { members } = await waitForHealthyDiagnosis(namespace, [], ({ gaps }) => gaps.length === 0);
  for (const { probe, report, container } of members) {
    assert.equal(container, 'zookeeper');
    assert.equal(probe?.inQuorum, true);
    assert.equal(report?.asked.srvr?.state, 'serving');
    assert.equal(report?.asked.envoy?.state, 'answered');
  }
  return shown;
});

clusterCase('whole', 'the probes are queried without the pods/exec permission', async () => {
  const line =
    /^UNKNOWN {2}3 of 3 members are in the quorum according to their quorum-probe sidecars/;
  const summaries: string[] = [];
  for (const [user, rule] of Object.entries({
    forward: FORWARD,
    proxy: { resources: ['pods/proxy'], verbs: ['get'] },
  })) {
    const config = await createKubeconfig(namespace, user, [PODS, STATEFUL_SETS, rule]);
    summaries.push(
      await waitForFirstLine(namespace, { line, code: 2, args: ['--kubeconfig', config] }),
    );
  }
  return summaries.join('; ');
});

for (const [title, testFault] of FAULTS) {
  clusterCase('whole', `diagnose with the sidecar names ${title}`, () =>
    testFault({ namespace, injector }),
  );
}

clusterCase('whole', 'a probe that uses TLS is queried', async () => {
  await dropNamespace(namespace);
  const own = await makeNamespace('diagnose-tls');
  const file = join(folder, 'web.yaml');
  writeFileSync(file, webConfig());
  await runKubectl(own, ['create', 'secret', 'generic', 'web', `--from-file=web.yaml=${file}`]);
  const observed = { components: ['components/observe'], statefulSet: WITH_TLS };
  await apply(own, await renderExample(observed));
  const shown = await waitForFirstLine(own, { line: HEALTHY, code: 0, withinMs: START_MS });
  const { members } = await waitForHealthyDiagnosis(own, [], hasAllProbeReports);
  assert.equal(members.length, 3);
  await dropNamespace(own);
  return shown;
});

clusterCase(
  'whole',
  'the probe container reads the sockets if the server container has no cat',
  async () => {
    const own = await makeNamespace('diagnose-etcd');
    const { component, objects } = defineEtcd(IMAGES.etcd, { hideCat: true });
    await apply(own, JSON.stringify(objects.service));
    await apply(own, await renderWith(objects.statefulSet, component));
    const target = 'statefulset/etcd';
    const shown = await waitForFirstLine(own, {
      line: /^HEALTHY/,
      code: 0,
      withinMs: START_MS,
      target,
      text: /^etcd-0 .* quorum-probe /m,
    });
    const heal = await injector.isolate(own, 'etcd-1');
    const line = /etcd-1 is partitioned from both/;
    const partitioned = await waitForFirstLine(own, { line, code: 1, target });
    await heal();
    await dropNamespace(own);
    return `${shown}; ${partitioned}`;
  },
);

/** Returns true if every member's probe reports that it is in the quorum. */
function hasAllProbeReports({ members }: EnsembleDiagnosis): boolean {
  return members.every(({ probe }) => probe?.inQuorum === true);
}

/** The recorded responses of Envoy's admin interface. */
const ADMIN = {
  info: 'server_info',
  clusters: 'clusters-passthrough',
  listeners: 'listeners',
  statuses: 'cluster-statuses',
};

function fixture(name: string): string {
  return join(import.meta.dirname, `../../../fixtures/envoy/${name}.json`);
}

/** Adds a fake istio-proxy container that serves the recorded admin responses. */
function withAdmin(): readonly Operation[] {
  const program = `require('node:http').createServer(({ url }, response) => {
  const file = url === '/server_info' ? 'info' : url.startsWith('/clusters') ? 'statuses'
    : url.includes('dynamic_listeners') ? 'listeners' : 'clusters';
  response.end(require('node:fs').readFileSync('/admin/' + file));
}).listen(15000, '127.0.0.1');`;
  const container = {
    name: 'istio-proxy',
    image: IMAGES.probe,
    command: ['/nodejs/bin/node', '-e', program],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'admin', mountPath: '/admin', readOnly: true }],
  };
  return [
    { op: 'add', path: `${CONTAINERS}/-`, value: container },
    { op: 'add', path: `${VOLUMES}/-`, value: { name: 'admin', configMap: { name: 'admin' } } },
  ];
}

const MOUNT = { name: 'web', mountPath: '/etc/quorum-probe', readOnly: true };
const PATH = { name: 'QUORUM_PROBE_WEB_CONFIG', value: `${MOUNT.mountPath}/web.yaml` };

const WITH_TLS: readonly Operation[] = [
  { op: 'add', path: `${CONTAINERS}/1/env/-`, value: PATH },
  { op: 'add', path: `${CONTAINERS}/1/livenessProbe/httpGet/scheme`, value: 'HTTPS' },
  { op: 'add', path: `${CONTAINERS}/1/volumeMounts/-`, value: MOUNT },
  { op: 'add', path: `${VOLUMES}/-`, value: { name: MOUNT.name, secret: { secretName: 'web' } } },
];

/** Creates a web configuration with a self-signed certificate. */
function webConfig(): string {
  const [cert, key] = ['probe.crt', 'probe.key'].map((name) => join(folder, name));
  if (cert === undefined || key === undefined)
    throw new Error('the certificate path or the key path is missing');
  const curve = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes'];
  const files = ['-keyout', key, '-out', cert, '-subj', '/CN=probe'];
  execFileSync(toolPath('openssl'), ['req', '-x509', ...curve, '-days', '2', ...files], {
    stdio: 'ignore',
  });
  const [certificate, secret] = [cert, key].map((path) => readFileSync(path, 'utf8'));
  return stringify({ tls_server_config: { cert: certificate, key: secret } });
}
