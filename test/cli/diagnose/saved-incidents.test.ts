// Earlier builds saved these folders on a real Kubernetes node, and misdiagnosed each of them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnosisSchema } from '../../../src/cli/diagnose/analyze/schema.ts';
import { createTempFolder, runDiagnoseWith } from './fake-cluster.ts';

/** Release 6d21a2e7 saved the first five incidents, 0d8ea12c those in a mesh and the last five, and e5a6a741 the others. */
const INCIDENTS = [
  { name: 'unread-bytes', code: undefined, summary: /^3 of 3/ },
  { name: 'probes-crashing', code: 'sidecar-failing', summary: /^3 of 3.*no endpoints/ },
  { name: 'probe-image-missing', code: 'sidecar-failing', summary: /^3 of 3.*image/ },
  {
    name: 'no-publish-not-ready',
    code: 'service-hides-unready',
    summary: /publishNotReadyAddresses/,
  },
  {
    name: 'split-brain',
    code: 'split-brain',
    summary: /^Split brain: zk-1 leads zk-0.*zk-4 leads zk-2 and zk-3/,
  },
  { name: 'different-server-list', code: 'voter-lists-differ', summary: /list of zk-2 differs/ },
  { name: 'etcd-nospace', code: 'server-rejects-work', summary: /NOSPACE/ },
  { name: 'headless-deleted', code: 'service-missing', summary: /there is no service zk-hs/ },
  {
    name: 'leader-disk-stalled-after-eviction',
    code: 'pod-terminating',
    summary: /zk-1: .*Terminating/,
  },
  { name: 'pvc-unbound', code: 'pod-unschedulable', summary: /volume claim is not bound/ },
  { name: 'stuck-terminating', code: 'pod-terminating', summary: /zk-2: .*Terminating/ },
  { name: 'istio-loopback-latent', code: 'quorum-at-risk', summary: /defaultEndpoint/ },
  { name: 'istio-loopback-early', code: 'mesh-loopback-delivery', summary: /to loopback/ },
  {
    name: 'istio-strict-one-bare',
    code: 'mesh-refuses-peers',
    summary: /no Istio sidecar in zk-2/,
  },
  // These folders lack the proxies' RBAC rules, so only the logs explain the outage.
  { name: 'istio-deny-2888', code: 'followers-missing', summary: /too few followers/ },
  { name: 'istio-deny-3888', code: 'peer-closes-connections', summary: /election connections/ },
  { name: 'mesh-delivery-changed', code: 'mesh-loopback-delivery', summary: /to loopback/ },
  { name: 'coredns-down', code: 'dns-unavailable', summary: /DNS does not work in zk-1/ },
  { name: 'firewall-2888', code: 'partition', summary: /port 2888 are dropped/ },
  { name: 'first-install-deadlock', code: 'ordered-start-deadlock', summary: /never created/ },
  { name: 'node-lost-early', code: 'node-not-ready', summary: /qp-node3 does not answer/ },
  { name: 'wrong-scheduler', code: 'scheduler-missing', summary: /has no node/ },
  // Release 0.6.0 and earlier ones saved these, and 0.6.0 misdiagnosed them.
  { name: 'two-masters', code: 'split-brain', summary: /^Split brain: db-0 and db-2 each accept/ },
  { name: 'never-created', code: 'cluster-not-created', summary: /has not been created/ },
  {
    name: 'bad-aof',
    code: 'corrupt-append-only-file',
    summary: /but 1 of the data servers is down; db-2: the append-only file/,
  },
  { name: 'daemonizes', code: 'command-returns', summary: /zk-1 and zk-2: .* with code 0/ },
  { name: 'pvc-read-only', code: 'data-dir-not-writable', summary: /zk-1: the data directory/ },
  {
    name: 'tls-simple-outage',
    code: 'majority-without-quorum',
    summary: /zk-0 and zk-1 run .*DestinationRule mesh-a\/rule/,
  },
  { name: 'prefers-ipv6', code: 'listener-address-mismatch', summary: /peers do not dial/ },
  // Release 0.10.0 saved this one, and printed no repair.
  { name: 'redis-endless-script', code: 'blocked-by-script', summary: /script blocks db-1/ },
  { name: 'redis-replica-old-master', code: 'stale-peer-address', summary: /no member has/ },
];

async function diagnoseSavedIncident(t: TestContext, name: string, edit = (_folder: string) => {}) {
  const folder = createTempFolder(t);
  execFileSync('tar', [
    '-xzf',
    join(import.meta.dirname, `../../fixtures/saved/${name}.tar.gz`),
    '-C',
    folder,
  ]);
  edit(folder);
  const result = await runDiagnoseWith(['--from', folder, '--json']);
  const diagnosis = diagnosisSchema.parse(JSON.parse(result.out));
  return { diagnosis, exitCode: result.code };
}

for (const { name, code, summary } of INCIDENTS) {
  test(`the first line is correct for the saved incident ${name}`, async (t) => {
    const { diagnosis, exitCode } = await diagnoseSavedIncident(t, name);
    assert.match(diagnosis.summary, summary);
    assert.equal(diagnosis.causes.find(({ severity }) => severity !== 'info')?.code, code);
    assert.equal(exitCode, code === undefined ? 0 : 1);
  });
}

// The ConfigMap names the ports 2889 and 3889, but the servers still run on 2888 and 3888.
test('an ensemble is healthy, with a warning, after a ConfigMap has changed its peer ports', async (t) => {
  const { diagnosis, exitCode } = await diagnoseSavedIncident(t, 'configmap-ports-changed');
  assert.equal(exitCode, 0);
  assert.match(
    diagnosis.summary,
    /^3 of 3 .*; warning: a restarted member may not rejoin, because the peer ports/,
  );
  assert.deepEqual(
    diagnosis.members.map(({ report }) => report?.inQuorum),
    [true, true, true],
  );
  assert.deepEqual(
    diagnosis.causes.flatMap(({ code, severity }) =>
      severity === 'info' ? [] : { code, severity },
    ),
    [{ code: 'peer-ports-changed', severity: 'warning' }],
  );
});

// zk-0 ran standalone and rejoined. The folder has only one reading of each member.
test('a single reading of diverged data makes the member a suspect', async (t) => {
  const { diagnosis, exitCode } = await diagnoseSavedIncident(t, 'diverged-after-standalone');
  const [cause] = diagnosis.causes;
  assert.deepEqual(
    [cause?.code, cause?.certainty, cause?.members, exitCode],
    ['data-diverged', 'suspected', ['zk-0'], 1],
  );
  assert.doesNotMatch(cause?.remedy ?? '', /version-2/);
});

test('an image without cat gets the advice to use --debug-image', async (t) => {
  const { diagnosis, exitCode } = await diagnoseSavedIncident(t, 'no-cat-no-sh');
  assert.equal(exitCode, 2);
  assert.match(diagnosis.summary, /--debug-image busybox/);
});

test('without RBAC rules, a denied port leads to the advice to check the policies', async (t) => {
  for (const name of ['istio-deny-2888', 'istio-deny-3888']) {
    const [cause] = (await diagnoseSavedIncident(t, name)).diagnosis.causes;
    assert.equal(cause?.certainty, 'suspected');
    assert.match(cause.remedy, /AuthorizationPolicy/);
  }
});

test('sidecars that the mesh keeps apart get a note, and the ensemble stays healthy', async (t) => {
  for (const [name, isBlocked] of [
    ['istio-healthy-readme-install', true],
    ['istio-healthy-example', false],
  ] as const) {
    const { diagnosis, exitCode } = await diagnoseSavedIncident(t, name);
    const note = diagnosis.causes.find(({ code }) => code === 'peer-sidecars-unreachable');
    assert.equal(exitCode, 0);
    assert.equal(note?.remedy.includes('{name: tcp-probe, port: 4888}') ?? false, isBlocked);
  }
});

// The leader zookeeper-1 has the list of three. The others have the list of four, and only zookeeper-2 follows.
test('a resize in which only the leader has the old list leads to the restart of the leader', async (t) => {
  const { diagnosis } = await diagnoseSavedIncident(t, 'resize-stuck-on-leader');
  assert.match(diagnosis.summary, /resize is stuck: zookeeper-0 and zookeeper-3 cannot join/);
  assert.match(
    diagnosis.causes[0]?.commands?.join() ?? '',
    /^kubectl delete pod zookeeper-1 -n \S+$/,
  );
});

test('no working member is deleted for a resize while another member has no connection', async (t) => {
  const { diagnosis } = await diagnoseSavedIncident(t, 'resize-stuck-on-leader', (folder) => {
    for (const file of ['read-1/net/tcp', 'read-1/net/tcp6', 'read-2/net/tcp', 'read-2/net/tcp6']) {
      const path = join(folder, 'pods/zookeeper-3', file);
      // The fourth column is the TCP state, and 01 means ESTABLISHED.
      writeFileSync(path, readFileSync(path, 'utf8').replace(/^ *\d+: \S+ \S+ 01 .*\n/gm, ''));
    }
  });
  assert.ok(diagnosis.causes.some(({ code }) => code === 'voter-lists-differ'));
  assert.doesNotMatch(JSON.stringify(diagnosis.causes), /delete pod/);
});

test('a suspected shared volume does not demote a split brain', async (t) => {
  const { diagnosis } = await diagnoseSavedIncident(t, 'split-brain', (folder) => {
    const path = join(folder, 'collection.json');
    const collection = JSON.parse(readFileSync(path, 'utf8'));
    const volumes = [{ source: 'persistentvolumeclaim/shared', path: '/data' }];
    for (const pod of collection.pods)
      pod.details = { containers: [], isTerminating: false, unreadyMs: 0, events: [], volumes };
    const failed = { kind: 'failed', why: 'not-running', reason: 'the container is not running' };
    collection.pods.push({
      ...collection.pods[0],
      facts: { ...collection.pods[0].facts, name: 'zk-9', addresses: [] },
      reads: [failed, failed],
      srvr: null,
      report: null,
    });
    writeFileSync(path, JSON.stringify(collection));
  });
  assert.ok(diagnosis.causes.some(({ code }) => code === 'shared-volume'));
  assert.equal(diagnosis.causes[0]?.code, 'split-brain');
  assert.match(diagnosis.causes[0]?.remedy ?? '', /^Stop all clients/);
});

test('with two primaries, no advice protects one of them or reconnects them', async (t) => {
  const [first, ...others] = (await diagnoseSavedIncident(t, 'two-masters')).diagnosis.causes;
  assert.deepEqual([first?.certainty, first?.members], ['confirmed', ['db-0', 'db-2']]);
  assert.match(first?.remedy ?? '', /^Stop all clients and back up/);
  const serious = others.filter(({ severity }) => severity !== 'info');
  assert.deepEqual(serious.map(({ code }) => code).sort(), ['no-quorum', 'peer-missing']);
  for (const { remedy } of serious) assert.match(remedy, /^Resolve split-brain first/);
});

test("an unwritable directory is the volume's fault if the same template works elsewhere", async (t) => {
  const [cause] = (await diagnoseSavedIncident(t, 'pvc-read-only')).diagnosis.causes;
  assert.match(cause?.cause ?? '', /works in zk-0 and zk-2.*volume of zk-1/);
  assert.doesNotMatch(cause?.remedy ?? '', /fsGroup/);
});

test('standalone servers that should be one ensemble are a split brain', async (t) => {
  const { diagnosis } = await diagnoseSavedIncident(t, 'prefers-ipv6', (folder) => {
    const path = join(folder, 'collection.json');
    const collection = JSON.parse(readFileSync(path, 'utf8'));
    for (const { server } of collection.pods)
      Object.assign(server.status, { state: 'serving', reason: null, role: 'standalone' });
    writeFileSync(path, JSON.stringify(collection));
  });
  assert.match(diagnosis.summary, /^Split brain: zk-0, zk-1 and zk-2 each run standalone/);
  assert.match(diagnosis.causes[0]?.remedy ?? '', /^Stop all clients and back up/);
});
