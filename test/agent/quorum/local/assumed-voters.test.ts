import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getEnsembleExitCode } from '../../../../src/cli/scan/scan.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { listens, POD, row } from '../../connections/rows.ts';
import { SERVING, srvr } from '../asked-evidence.ts';
import { listByAddress, scanOnce, startScans } from '../scans.ts';

const OTHERS = [1, 2, 3, 4, 5].map((host) => `10.96.9.${host}`);
const SETTINGS = { profile: redisCluster, ensemble: listByAddress(POD, ...OTHERS) };

function listSockets(peerCount: number) {
  return [
    listens('*:6379'),
    listens('*:16379'),
    ...OTHERS.slice(0, peerCount).flatMap((peer) => [
      row(`${POD}:16379`, `${peer}:40000`),
      row(`${POD}:40000`, `${peer}:16379`),
    ]),
  ];
}

/** Scans a node of six for 20 s with each number of connected peers, and returns all reports. */
function watchNode(...counts: number[]) {
  const scans = startScans(SETTINGS);
  return counts
    .flatMap((count) => Array<number>(20).fill(count))
    .map((count, second) => scans.scan(second * 1_000, listSockets(count)));
}

test('a node that does not know the voters states no tolerance', () => {
  const { verdict, quorum, ensemble } = watchNode(5).at(-1) ?? assert.fail();
  assert.deepEqual(
    [verdict, quorum.votersAssumed, quorum.margin, ensemble.spare],
    ['healthy', true, null, null],
  );
  assert.match(ensemble.summary, /^6 of 6 members are connected; the voters are unknown/);
});

test('a ready node stays ready, but not healthy, if the lost members may all be replicas', () => {
  assert.ok(
    watchNode(5, 2, 5)
      .slice(19)
      .every(({ ready }) => ready),
  );
  const { inQuorum, verdict, ensemble } = watchNode(5, 2).at(-1) ?? assert.fail();
  assert.deepEqual([inQuorum, verdict, ensemble.verdict], [null, 'unknown', 'unknown']);
});

test('a node is unready if too few nodes remain for three shards, or has never reached most members', () => {
  assert.equal(watchNode(5, 1).at(-1)?.ready, false);
  assert.equal(watchNode(2).at(-1)?.ready, false);
});

test('the quorum is unknown if the missing nodes may be two of three masters', () => {
  const report = scanOnce(listSockets(3), SETTINGS);
  assert.equal(getEnsembleExitCode(report, { allowDegraded: true }), 2);
  assert.match(report.ensemble.summary, /^4 of 6 members are connected; .* may need a login/);
  assert.deepEqual([report.ready, report.ensemble.troubles.length], [true, 2]);
});

for (const [title, scan] of [
  ['only one node is missing', () => scanOnce(listSockets(4), SETTINGS)],
  [
    'the server says that it serves',
    () => scanOnce(listSockets(3), SETTINGS, { queryResults: { server: srvr(SERVING, 0).server } }),
  ],
] as const)
  test(`a cluster with unknown voters is only degraded if ${title}`, () => {
    const { quorum, ensemble } = scan();
    assert.deepEqual([quorum.votersAssumed, ensemble.verdict], [true, 'degraded']);
  });
