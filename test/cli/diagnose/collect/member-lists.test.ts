import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { analyzeCollectedData, inspectEnsemble } from '../../../../src/cli/diagnose/inspect.ts';
import type { DetectionOverrides } from '../../../../src/cli/diagnose/request.ts';
import {
  createServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createFakeDependencies,
  createStatefulSet,
  diagnoseAsJson,
  loadCapturedCluster,
  pod,
  withObjects,
} from '../fake-cluster.ts';

const HEALTHY = loadCapturedCluster('none-basic', 'healthy', 'healthy');
const OVERRIDES: DetectionOverrides = {
  profile: null,
  auto: false,
  ports: null,
  members: null,
  observers: [],
  size: null,
  mesh: 'auto',
};

function listHosts(count: number, domain = 'zookeeper-headless'): string[] {
  return Array.from({ length: count }, (_, index) => `zookeeper-${index}.${domain}`);
}

function withVoters(hosts: readonly string[]): Partial<ServerStatus> {
  return { members: hosts.map((host) => ({ hosts: [host], voter: true, self: false })) };
}

/** Analyzes healthy sockets together with the given status of each server. zookeeper-2 leads. */
async function analyze(getStatus: (index: number) => Partial<ServerStatus>, stalledMs = 0) {
  const request = {
    target: { kind: 'statefulset', name: 'zookeeper' },
    overrides: OVERRIDES,
    debugImage: null,
    explain: false,
  } as const;
  const { collection } = await inspectEnsemble(request, createFakeDependencies(HEALTHY, [], []));
  const pods = collection.pods.map((collected, index): CollectedPod => {
    const status = createServerStatus('serving', {
      ...collected.server?.status,
      ...getStatus(index),
    });
    return { ...collected, server: { status, consecutive: 1, stalledMs, isCommitting: false } };
  });
  return analyzeCollectedData({ ...collection, pods }, OVERRIDES).diagnosis;
}

test("a StatefulSet that was scaled below the servers' voter list survives no failure", async () => {
  const { health, ensemble, causes } = await analyze(() => withVoters(listHosts(5)));
  assert.deepEqual([health, ensemble?.inQuorum, ensemble?.size], ['not-healthy', 3, 5]);
  assert.deepEqual(
    [causes[0]?.code, causes[0]?.members],
    ['scaled-below-voters', ['zookeeper-3', 'zookeeper-4']],
  );
});

test('the configuration provides the voters if the servers do not', async () => {
  const value = listHosts(5)
    .map((host, index) => `server.${index}=${host}:2888:3888`)
    .join(' ');
  const spec = {
    containers: [
      { name: 'zookeeper', image: 'zookeeper:3.9', env: [{ name: 'ZOO_SERVERS', value }] },
    ],
  };
  const pods = [0, 1, 2].map((index) =>
    pod(`zookeeper-${index}`, ADDRESSES[index] ?? '', { spec }),
  );
  const cluster = withObjects(HEALTHY, { pods });
  assert.equal((await diagnoseAsJson(cluster)).codes[0], 'scaled-below-voters');
  assert.equal((await diagnoseAsJson(cluster, ['--ensemble-size=3'])).health, 'healthy');
});

test('a pod above replicas still counts as a member', async () => {
  const { ensemble, codes } = await diagnoseAsJson(
    withObjects(HEALTHY, { statefulset: [createStatefulSet(2)] }),
  );
  assert.deepEqual([ensemble?.leaders, codes], [['zookeeper-2'], []]);
});

test('voters are matched to pods by name, by address and through per-pod Services', async () => {
  for (const hosts of [
    listHosts(3),
    ADDRESSES.slice(0, 3),
    ['zk-a', 'zk-b', 'zk-c'],
    listHosts(4).slice(1),
  ]) {
    const { health, members } = await analyze(() => withVoters(hosts));
    assert.deepEqual(
      [health, members[0]?.voters],
      ['healthy', Object.keys(HEALTHY.pods)],
      hosts.join(),
    );
  }
});

test('voters in another cluster are counted, but are not reported as missing pods', async () => {
  const { ensemble, members } = await analyze(() =>
    withVoters([...listHosts(3), ...listHosts(2, 'remote')]),
  );
  assert.deepEqual([ensemble?.size, members.length], [5, 3]);
});

test('lists that differ by two voters are a split-brain risk, and lists that differ by one are not', async () => {
  const byTwo = await analyze((index) => withVoters(listHosts(index === 0 ? 5 : 3)));
  assert.deepEqual(
    [byTwo.causes[0]?.code, byTwo.causes[0]?.severity],
    ['split-brain-risk', 'critical'],
  );
  const codes = (await analyze((index) => withVoters(listHosts(index === 0 ? 4 : 3)))).causes.map(
    ({ code }) => code,
  );
  assert.ok(
    codes.includes('voter-lists-differ') && !codes.includes('split-brain-risk'),
    codes.join(),
  );
});

test('serving members with different cluster IDs are a split brain', async () => {
  const { summary } = await analyze((index) => ({ clusterId: index === 0 ? 'a' : 'b' }));
  assert.match(summary, /^Split brain: .*zookeeper-0, while .*zookeeper-1 and zookeeper-2/);
});

test("the servers' status overrules healthy sockets", async () => {
  const syncing = await analyze((index) => (index === 0 ? { state: 'not-serving' } : {}));
  assert.deepEqual([syncing.health, syncing.ensemble?.inQuorum], ['not-healthy', 2]);
  const stalled = await analyze(() => ({}), 5_000);
  assert.deepEqual([stalled.health, stalled.ensemble?.inQuorum], ['not-healthy', 0]);
});
