import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import type { VoteWeights } from '../../../../src/common/model/vote-weights.ts';
import { listens, POD, PROXY, row } from '../../connections/rows.ts';
import { peers, SERVING, silent, srvr } from '../asked-evidence.ts';
import { getCheckStatus, getFinding, listByAddress, listCodes, scanOnce } from '../scans.ts';
import { LEADER, LOOKING, OTHER, PEER } from '../zookeeper-rows.ts';

/** The sockets of a leader without followers. */
const ALONE = [...LOOKING, listens(`${POD}:2888`)];
const WITH_OTHER = [...ALONE, row(`${POD}:2888`, `${OTHER}:2`)];

/** Creates one group of three members with these vote weights. The local member comes first. */
function createWeightedEnsemble(...weights: readonly [number, number, number]): Ensemble {
  const groups: VoteWeights['groups'] = [
    {
      totalWeight: weights.reduce((sum, weight) => sum + weight, 0),
      weights: new Map([POD, PEER, OTHER].map((name, index) => [name, weights[index] ?? 0])),
    },
  ];
  const ensemble = listByAddress(POD, PEER, OTHER);
  assert.ok(ensemble.kind === 'members');
  return { ...ensemble, verifier: { kind: 'weights', groups } };
}

test('a leader that holds the majority of the weight needs no follower', () => {
  const report = scanOnce(ALONE, { ensemble: createWeightedEnsemble(3, 1, 1) });
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['leader', true, true]);
  const { weights, causes: _, ...quorum } = report.quorum;
  assert.deepEqual(quorum, {
    size: 3,
    majority: null,
    votes: 1,
    margin: 0,
    evidence: 'sockets',
    primary: true,
  });
  assert.deepEqual(weights, [
    { name: 'pod', group: 0, weight: 3, groupWeight: 5 },
    { name: PEER, group: 0, weight: 1, groupWeight: 5 },
    { name: OTHER, group: 0, weight: 1, groupWeight: 5 },
  ]);
  assert.equal(getCheckStatus(report, 'quorum-link'), 'pass');
  assert.equal(getCheckStatus(report, 'majority'), 'pass');
  assert.ok(!listCodes(report).includes('leader-without-quorum'));
});

test('a majority of members without the majority of the weight is not a quorum', () => {
  const report = scanOnce(WITH_OTHER, { ensemble: createWeightedEnsemble(1, 3, 1) });
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['leader', false, false]);
  assert.equal(getCheckStatus(report, 'quorum-link'), 'fail');
  assert.equal(getCheckStatus(report, 'majority'), 'fail');
  assert.match(getFinding(report, 'leader-without-quorum').summary, /2 of 3 .* weights and groups/);
});

test('the weight of the connected follower decides the quorum', () => {
  const withPeer = [...ALONE, row(`${POD}:2888`, `${PEER}:1`)];
  assert.equal(scanOnce(withPeer, { ensemble: createWeightedEnsemble(1, 3, 1) }).inQuorum, true);
  assert.equal(scanOnce(LEADER, { ensemble: createWeightedEnsemble(1, 1, 1) }).inQuorum, true);
});

test('a weighted quorum is unknown if a mesh hides the followers', () => {
  const meshed = [
    ...ALONE,
    listens('*:15001', PROXY),
    listens('*:15006', PROXY),
    row(`${POD}:2888`, '127.0.0.6:1000'),
    row('127.0.0.6:1000', `${POD}:2888`, PROXY),
    row(`${POD}:15006`, `${OTHER}:40000`, PROXY),
  ];
  const report = scanOnce(meshed, { ensemble: createWeightedEnsemble(1, 3, 1) });
  assert.deepEqual([report.role, report.inQuorum, report.ready], ['leader', null, false]);
  assert.equal(report.verdict, 'unknown');
  const majority = report.checks.find(({ name }) => name === 'majority');
  assert.equal(majority?.status, 'unknown');
  assert.match(majority?.reason ?? '', /weights/);
  // The leader's own weight is known even behind a mesh.
  assert.equal(scanOnce(meshed, { ensemble: createWeightedEnsemble(3, 1, 1) }).inQuorum, true);
  // Either follower completes the quorum.
  assert.equal(scanOnce(meshed, { ensemble: createWeightedEnsemble(2, 2, 1) }).inQuorum, true);
  const queryResults = srvr({ ...SERVING, mode: 'leader' }, 0);
  const ensemble = createWeightedEnsemble(1, 3, 1);
  assert.equal(scanOnce(meshed, { ensemble }, { queryResults }).inQuorum, true);
});

test('a weighted quorum is unknown if it depends on an unknown address', () => {
  const withUnknownPeer = [...ALONE, row(`${POD}:2888`, '10.99.0.1:4')];
  assert.equal(
    scanOnce(withUnknownPeer, { ensemble: createWeightedEnsemble(1, 3, 1) }).inQuorum,
    null,
  );
});

test('isolation takes the weights into account', () => {
  const queryResults = peers([silent(0, 2), silent(0, 0)]);
  const partitioned = scanOnce(
    LEADER,
    { ensemble: createWeightedEnsemble(1, 3, 1) },
    { queryResults },
  );
  assert.ok(listCodes(partitioned).includes('isolated'));
  assert.equal(partitioned.inQuorum, false);
  const both = peers([silent(0, 2), silent(0, 2)]);
  const heavy = scanOnce(
    LEADER,
    { ensemble: createWeightedEnsemble(3, 1, 1) },
    { queryResults: both },
  );
  assert.ok(!listCodes(heavy).includes('isolated'));
});

test('the quorum of a lone voter with an oracle is unknown', () => {
  const two = listByAddress(POD, PEER);
  assert.ok(two.kind === 'members');
  const ensemble: Ensemble = { ...two, verifier: { kind: 'oracle' } };
  const both = scanOnce([...ALONE, row(`${POD}:2888`, `${PEER}:1`)], { ensemble });
  assert.deepEqual([both.inQuorum, both.quorum.majority], [true, null]);
  const alone = scanOnce(ALONE, { ensemble });
  assert.deepEqual([alone.inQuorum, alone.ready, alone.verdict], [null, false, 'unknown']);
  assert.equal(getCheckStatus(alone, 'quorum-link'), 'unknown');
  assert.ok(!listCodes(alone).includes('leader-without-quorum'));
});
