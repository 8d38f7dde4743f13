// Runs `diagnose` with each set of RBAC permissions that DIAGNOSE.md documents.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLeaderReport } from '../../agent/http/sample-report.ts';
import { ADDRESSES } from '../scan/captures.ts';
import {
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  withObjects,
  withPod,
} from './fake-cluster.ts';

const BROKEN_POD = 'zookeeper-1';
const CONTAINERS = [
  { name: 'zookeeper', image: 'zookeeper:3.9' },
  { name: 'quorum-probe', image: 'quorum-probe:1', ports: [{ containerPort: 4888 }] },
];

/** Creates an ensemble with healthy sockets and installed probes, one of which may report a fault. */
function createCluster(
  permissions: readonly string[],
  hasBrokenProbe: boolean,
  scheme = '',
): FakeCluster {
  let cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const raw: Record<string, string> = {};
  for (const [name, { forward }] of Object.entries(cluster.pods)) {
    const fault = { verdict: 'broken', inQuorum: false, role: 'looking' } as const;
    const report = JSON.stringify(
      createLeaderReport({
        member: { name, addresses: [] },
        ...(hasBrokenProbe && name === BROKEN_POD ? fault : {}),
      }),
    );
    raw[`/api/v1/namespaces/zk/pods/${scheme}${name}:4888/proxy/api/v1/report`] = report;
    const response = `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n${report}`;
    cluster = withPod(cluster, name, { forward: { ...forward, 4888: response } });
  }
  const pods = Object.keys(cluster.pods).map((name, index) =>
    pod(name, ADDRESSES[index] ?? '', { spec: { containers: CONTAINERS } }),
  );
  return { ...withObjects(cluster, { pods }), raw, permissions };
}

const VIEW =
  'pods pods/log events statefulsets services endpointslices configmaps poddisruptionbudgets';

/** `healthy` is the exit code if all probes are healthy, and `broken` if one probe reports a fault. */
const ROLES = [
  { resources: 'pods', seenBy: 'nothing', healthy: 2, broken: 2 },
  { resources: VIEW, seenBy: 'nothing', healthy: 2, broken: 2 },
  { resources: 'pods pods/exec', seenBy: 'tables', healthy: 2, broken: 2 },
  {
    resources: 'pods pods/exec',
    args: ['--ensemble-size=3'],
    seenBy: 'tables',
    healthy: 0,
    broken: 0,
  },
  { resources: 'pods statefulsets pods/exec', seenBy: 'tables', healthy: 0, broken: 0 },
  { resources: 'pods statefulsets pods/proxy', seenBy: 'probe', healthy: 2, broken: 1 },
  { resources: 'pods statefulsets pods/portforward', seenBy: 'probe', healthy: 2, broken: 1 },
  { resources: 'pods statefulsets pods/exec pods/proxy', seenBy: 'tables', healthy: 0, broken: 1 },
  { resources: `${VIEW} pods/exec pods/portforward`, seenBy: 'tables', healthy: 0, broken: 1 },
];

for (const { resources, args = [], seenBy, healthy, broken } of ROLES) {
  test(`diagnose keeps its exit codes with access to ${[resources, ...args].join(' ')}`, async () => {
    const withoutFault = await diagnoseAsJson(createCluster(resources.split(' '), false), args);
    assert.equal(withoutFault.exitCode, healthy);
    assert.deepEqual(withoutFault.codes, []);
    assert.deepEqual(
      withoutFault.members.map((member) => member.seenBy),
      [seenBy, seenBy, seenBy],
    );
    const withFault = await diagnoseAsJson(createCluster(resources.split(' '), true), args);
    assert.equal(withFault.exitCode, broken);
    if (broken === 1) assert.deepEqual(withFault.causes[0]?.members, [BROKEN_POD]);
  });
}

test('the API server proxy also reaches a probe that uses TLS', async () => {
  const { codes } = await diagnoseAsJson(
    createCluster(['pods', 'statefulsets', 'pods/proxy'], true, 'https:'),
  );
  assert.deepEqual(codes, ['reported-broken']);
});

test('--debug-image names the missing permission for ephemeral containers', async () => {
  const cluster = createCluster(['pods', 'statefulsets', 'pods/exec'], false);
  const { exitCode, summary } = await diagnoseAsJson(cluster, ['--debug-image=busybox']);
  assert.equal(exitCode, 2);
  assert.match(summary, /pods\/ephemeralcontainers/);
});
