import assert from 'node:assert/strict';
import { test } from 'node:test';

import type { Report } from '../../../../src/common/model/report.ts';
import { readEnvoyFixture } from '../../../agent/evidence/mesh/fixture.ts';
import { createLeaderReport } from '../../../agent/http/sample-report.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  diagnoseAsJson,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  type RecordedPod,
  runDiagnose,
} from '../fake-cluster.ts';

const TARGET = 'statefulset/zookeeper';
const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const PROBE = { name: 'quorum-probe', image: 'quorum-probe:1', ports: [{ containerPort: 4888 }] };
const PROXY = { name: 'istio-proxy', image: 'istio/proxyv2:1.24' };
const FORBIDDEN =
  'Error from server (Forbidden): pods "x" is forbidden: User "x" cannot create resource "pods/exec"';

/** Creates a healthy ensemble with extra containers and changed responses. */
function createClusterWithSidecars(
  containers: readonly object[],
  change: (before: RecordedPod, name: string) => Partial<RecordedPod>,
): FakeCluster {
  const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const spec = { containers: [SERVER, ...containers] };
  const pods = Object.keys(cluster.pods).map((name, at) =>
    pod(name, ADDRESSES[at] ?? '', { spec }),
  );
  return {
    objects: { ...cluster.objects, pods },
    pods: Object.fromEntries(
      Object.entries(cluster.pods).map(([name, one]) => [name, { ...one, ...change(one, name) }]),
    ),
  };
}

function formatHttpResponse(body: string, status = '200 OK'): string {
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  return `HTTP/1.1 ${status}\r\nContent-Type: application/json\r\n${length}\r\nConnection: close\r\n\r\n${body}`;
}

function serializeReport(name: string, changes: Partial<Report> = {}): string {
  const member = { name, addresses: [] };
  return JSON.stringify(createLeaderReport({ member, ...changes }));
}

test('the report of a quorum-probe sidecar in the pod comes through the port-forward', async () => {
  const cluster = createClusterWithSidecars([PROBE], ({ forward }, name) => ({
    forward: { ...forward, 4888: formatHttpResponse(serializeReport(name)) },
  }));
  const { health, members, gaps } = await diagnoseAsJson(cluster);
  assert.equal(health, 'healthy');
  assert.deepEqual(gaps, []);
  for (const { probe, report } of members) {
    assert.deepEqual(probe, { verdict: 'healthy', role: 'leader', inQuorum: true });
    assert.equal(report?.asked.srvr?.state, 'serving');
  }
});

test('without port-forwarding, the sockets decide and the skipped queries are listed', async () => {
  const { health, gaps } = await diagnoseAsJson(
    createClusterWithSidecars([], () => ({ forward: undefined })),
  );
  assert.equal(health, 'healthy');
  assert.deepEqual(
    gaps,
    ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].map(
      (name) =>
        `${name}: the server could not be queried: pods "${name}" is forbidden: cannot create pods/portforward`,
    ),
  );
});

test('a quorum-probe sidecar that requires a password is listed as missing data', async () => {
  const cluster = createClusterWithSidecars([PROBE], ({ forward }) => ({
    forward: { ...forward, 4888: formatHttpResponse('', '401 Unauthorized') },
  }));
  const { health, members, gaps } = await diagnoseAsJson(cluster);
  assert.equal(health, 'healthy');
  assert.ok(members.every(({ probe }) => probe === null));
  assert.equal(gaps.length, 3);
  assert.equal(
    gaps[0],
    'zookeeper-0: the quorum-probe sidecar requires a password (HTTP status 401)',
  );
});

test('without pods/exec, the sidecar reports are shown but the health is unknown', async () => {
  const cluster = createClusterWithSidecars([PROBE], ({ forward }, name) => ({
    exec: FORBIDDEN,
    forward: { ...forward, 4888: formatHttpResponse(serializeReport(name)) },
  }));
  const { code, first, out } = await runDiagnose(cluster, [TARGET]);
  assert.equal(code, 2);
  assert.equal(
    first,
    'UNKNOWN  3 of 3 members are in the quorum according to their quorum-probe sidecars; no socket table could be read: kubectl exec is forbidden (it needs the RBAC permission to create pods/exec); run diagnose with an account that has this permission',
  );
  assert.match(out, /^zookeeper-1 .*\(quorum-probe report\) +healthy/m);
});

test('healthy sockets do not overrule a quorum-probe sidecar that reports a broken member', async () => {
  const broken = { verdict: 'broken', inQuorum: false, role: 'looking' } as const;
  const cluster = createClusterWithSidecars([PROBE], ({ forward }, name) => ({
    forward: {
      ...forward,
      4888: formatHttpResponse(serializeReport(name, name === 'zookeeper-1' ? broken : {})),
    },
  }));
  const { code, first, out } = await runDiagnose(cluster, [TARGET]);
  assert.equal(code, 1);
  assert.match(first, /; the quorum-probe sidecar of zookeeper-1 reports its member as broken$/);
  assert.match(out, /the quorum-probe sidecar reports the role looking, not in the quorum/);
});

test('the quorum-probe container reads the sockets if no container has cat', async () => {
  const cluster = createClusterWithSidecars([PROBE], ({ forward }, name) => ({
    containers: [],
    forward: { ...forward, 4888: formatHttpResponse(serializeReport(name)) },
  }));
  const { health, members } = await diagnoseAsJson(cluster);
  assert.equal(health, 'healthy');
  assert.ok(members.every(({ container }) => container === 'quorum-probe'));
  const alone = await runDiagnose(
    createClusterWithSidecars([], () => ({ containers: [] })),
    [TARGET],
  );
  assert.equal(alone.code, 2);
  assert.match(
    alone.out,
    /zookeeper-0 could not be read: container zookeeper: executable cat not found/,
  );
});

test('the admin interface of the mesh proxy is queried through a port-forward', async () => {
  const answers: readonly (readonly [RegExp, string])[] = [
    [/^GET \/server_info/, 'server_info'],
    [/^GET \/clusters/, 'cluster-statuses'],
    [/dynamic_listeners/, 'listeners'],
    [/dynamic_active_clusters/, 'clusters-passthrough'],
  ];
  const admin = (request: string): string =>
    formatHttpResponse(readEnvoyFixture(answers.find(([asked]) => asked.test(request))?.[1] ?? ''));
  const cluster = createClusterWithSidecars([PROXY], ({ forward }) => ({
    forward: { ...forward, 15000: admin },
  }));
  const { members, gaps } = await diagnoseAsJson(cluster);
  assert.deepEqual(gaps, []);
  assert.ok(members.every(({ report }) => report?.asked.envoy?.state === 'answered'));
  const silent = createClusterWithSidecars([PROXY], () => ({}));
  const without = await diagnoseAsJson(silent);
  assert.equal(without.gaps.length, 3);
  assert.match(
    without.gaps[0] ?? '',
    /^zookeeper-0: the mesh proxy did not respond on port 15000: /,
  );
  // The server is still queried, because it has its own port-forward.
  assert.ok(without.members.every(({ report }) => report?.asked.srvr?.state === 'serving'));
  const { calls } = await runDiagnose(silent, [TARGET]);
  assert.equal(calls.filter((line) => line.startsWith('port-forward zookeeper-0')).length, 2);
});
