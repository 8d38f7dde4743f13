import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../../src/common/model/report.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { redisSentinel } from '../../../../src/systems/redis-sentinel/profile.ts';
import { listens, member, PEERS, POD, PROXY, row, unanswered } from '../../connections/rows.ts';
import { published } from '../observation.ts';
import { createSizedEnsemble, listByAddress, listByName, listCodes, scanOnce } from '../scans.ts';
import { LOOKING, PEER } from '../zookeeper-rows.ts';

const SERVICES = ['10.100.0.1', '10.100.0.2'] as const;
const BY_SERVICE = listByName('pod', 'a', 'b');
const NAMES = new Map([
  ['pod', published(0, '10.100.0.9')],
  ['a', published(0, SERVICES[0])],
  ['b', published(0, SERVICES[1])],
]);

function scanSentinel(
  ensemble: Ensemble,
  dialled: readonly string[],
  sources: readonly string[],
): Report {
  const rows = [
    listens('*:26379'),
    ...dialled.map((peer, index) => row(`${POD}:${41_000 + index}`, `${peer}:26379`)),
    ...sources.map((peer) => row(`${POD}:26379`, `${peer}:42000`)),
  ];
  return scanOnce(rows, { profile: redisSentinel, ensemble }, { names: NAMES });
}

for (const [layout, ensemble, dialled] of [
  ['the list has pod addresses', listByAddress(POD, ...PEERS), SERVICES],
  ['the list has Service names', BY_SERVICE, SERVICES],
  ['only the size is known', createSizedEnsemble(3), SERVICES],
  ['Cilium translates the address in connect()', BY_SERVICE, PEERS],
] as const) {
  test(`Sentinels with a Service per pod are counted if ${layout}`, () => {
    const all = scanSentinel(ensemble, dialled, PEERS);
    assert.deepEqual([all.ready, all.quorum.votes], [true, 3]);
    assert.equal(scanSentinel(ensemble, dialled.slice(1), PEERS).quorum.votes, 2);
    assert.equal(scanSentinel(ensemble, [], [...PEERS, '10.9.9.9']).ready, false);
  });
}

test('a leader counts followers that are listed by their Services', () => {
  const reports = [PEERS, PEERS.slice(1), []].map((sources) =>
    scanOnce(
      [...member(POD, 'leader'), ...sources.map((peer) => row(`${POD}:2888`, `${peer}:42000`))],
      { ensemble: BY_SERVICE },
      { names: NAMES },
    ),
  );
  assert.deepEqual(
    reports.map(({ quorum }) => quorum.votes),
    [3, 2, 1],
  );
  assert.equal(reports[0]?.verdict, 'healthy');
});

for (const [mesh, capture, tunnel] of [
  ['Linkerd', 4140, 4143],
  ['Istio ambient', 15001, 15008],
] as const) {
  test(`a follower that dials a Service through ${mesh} is healthy while the tunnel works`, () => {
    const upstream = row(`${POD}:40001`, `${PEER}:${tunnel}`, PROXY);
    const scan = (...tunnels: Socket[]): Report =>
      scanOnce(
        [
          ...LOOKING,
          listens(`*:${capture}`, PROXY),
          listens(`*:${tunnel}`, PROXY),
          row(`${POD}:40000`, `${SERVICES[0]}:2888`),
          row(`127.0.0.1:${capture}`, `${POD}:40000`, PROXY),
          ...tunnels,
        ],
        { ensemble: BY_SERVICE },
        { names: NAMES },
      );
    assert.equal(scan(upstream).verdict, 'healthy');
    assert.equal(scan(unanswered(upstream, 5)).ready, false);
    assert.ok(listCodes(scan()).includes('proxy-missing-upstream'));
  });
}
