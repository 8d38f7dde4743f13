import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type ConditionAges,
  updateConditionAges,
} from '../../../../src/agent/quorum/conditions.ts';
import {
  findPartialPartition,
  findPersistentNetworkPartition,
  getMutualReachability,
  listMemberPairs,
  listPartitionConditionKeys,
  type MemberPair,
  type PairReachability,
  type PartialPartition,
} from '../../../../src/agent/quorum/ensemble/partition.ts';
import { summarizeEnsembleHealth } from '../../../../src/agent/quorum/ensemble/summary.ts';
import { buildEnsembleView } from '../../../../src/agent/quorum/ensemble/view.ts';
import { buildPartitionFindings } from '../../../../src/agent/report/findings/ensemble.ts';
import type { EnsembleView } from '../../../../src/common/model/ensemble.ts';
import type { PeerResponse } from '../../../../src/common/model/evidence.ts';
import {
  PEER_REACHABILITY_STATES,
  type PeerReachabilityState,
} from '../../../../src/common/model/vocabulary.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createLeaderReport } from '../../http/sample-report.ts';
import { answered } from '../../report/captured-ensemble.ts';

const ALL = [1, 2, 3, 4, 5].map((n) => `zk-${n}`);

/** The reachability that each member reports. It is `answered` unless the pair is partitioned. */
type ReachReporter = (from: string, to: string) => PeerReachabilityState;

const partitionPairs =
  (...pairs: readonly (readonly [number, number])[]): ReachReporter =>
  (from, to) =>
    pairs.some(([a, b]) => [from, to].sort().join() === `zk-${a},zk-${b}`)
      ? 'probe-unanswered'
      : 'answered';

interface Members {
  readonly names?: readonly string[];
  readonly self?: string;
  readonly inQuorum?: (name: string) => boolean;
  /** The peers whose sidecars do not respond. */
  readonly unasked?: readonly string[];
  readonly addressOf?: (from: string, to: string) => string;
}

function buildView(reportReach: ReachReporter, members: Members = {}): EnsembleView {
  const { names = ALL, inQuorum = () => true, unasked = [] } = members;
  const self = members.self ?? names[0] ?? '';
  const addressOf = members.addressOf ?? ((_from, to) => `10.0.0.${to.slice(3)}`);
  const report = (from: string) =>
    createLeaderReport({
      member: { name: from, addresses: [`10.0.0.${from.slice(3)}`] },
      role: 'learner',
      inQuorum: inQuorum(from),
      links: [],
      peers: names
        .filter((to) => to !== from)
        .map((to) => ({
          name: to,
          addresses: [addressOf(from, to)],
          status: 'unknown' as const,
          reach: reportReach(from, to),
          vitals: null,
        })),
    });
  const answers = names
    .filter((name) => name !== self)
    .map((name): readonly [string, PeerResponse] => [
      name,
      unasked.includes(name) ? { kind: 'timeout', reason: 'no answer' } : answered(report(name)),
    ]);
  return buildEnsembleView({
    own: report(self),
    answers: new Map(answers),
    profile: zookeeper,
    observers: new Set(),
  });
}

const once = (view: EnsembleView) =>
  findPersistentNetworkPartition(view, {
    conditions: new Map(),

    nowMs: 0,
    persistMs: 0,
  });

/** Returns a function that evaluates consecutive scans. */
function startEvaluations(): (nowMs: number, view: EnsembleView) => PartialPartition | null {
  let held: ConditionAges = new Map();
  return (nowMs, view) => {
    const lasting = { conditions: held, nowMs, persistMs: 10_000 };
    const partition = findPersistentNetworkPartition(view, lasting);
    held = updateConditionAges(lasting, listPartitionConditionKeys(view));
    return partition;
  };
}

const HUB_OF_FIVE = partitionPairs([2, 3], [2, 4], [2, 5], [3, 4], [3, 5], [4, 5]);

test('there is no partition if all members are reachable or nothing is known', () => {
  for (const reportReach of [() => 'answered', () => 'unknown'] satisfies ReachReporter[]) {
    const view = buildView(reportReach);
    assert.deepEqual(view.reaches, []);
    assert.equal(once(view), null);
  }
});

test('the only member that reaches all four others reports the six partitioned pairs', () => {
  const view = buildView(HUB_OF_FIVE, { inQuorum: () => false });
  const partition = once(view);
  assert.deepEqual(partition?.hubs, ['zk-1']);
  assert.equal(partition.pairs.length, 6);
  assert.equal(partition.certainty, 'confirmed');
  const [finding] = buildPartitionFindings(partition, view, zookeeper);
  assert.equal(
    finding?.summary,
    'zk-2 and zk-3, zk-2 and zk-4, zk-2 and zk-5, zk-3 and zk-4, zk-3 and zk-5, zk-4 and zk-5 cannot reach each other, but zk-1 can reach them.',
  );
  assert.equal(
    finding.hasReducedSeverity,
    false,
    'the finding is critical because no member reports a quorum',
  );
  assert.match(finding.evidence.join('\n'), /zk-2.*zk-3.*probe-unanswered/);
});

test('the finding has a lower severity while the quorum holds', () => {
  const names = ALL.slice(0, 3);
  const view = buildView(partitionPairs([2, 3]), { names, inQuorum: (name) => name !== 'zk-2' });
  const [finding] = buildPartitionFindings(once(view), view, zookeeper);
  assert.equal(finding?.hasReducedSeverity, true);
  assert.equal(finding.summary, 'zk-2 and zk-3 cannot reach each other, but zk-1 can reach them.');
});

test('an isolated member and a complete partition are not partial partitions', () => {
  const lone = partitionPairs([1, 5], [2, 5], [3, 5], [4, 5]);
  assert.equal(once(buildView(lone)), null);
  const halves = partitionPairs([1, 4], [1, 5], [2, 4], [2, 5], [3, 4], [3, 5]);
  assert.equal(once(buildView(halves)), null);
});

test('an isolated leader is excluded from the partial partition of the others', () => {
  const reportReach = partitionPairs([1, 5], [2, 5], [3, 5], [4, 5], [2, 3], [2, 4], [3, 4]);
  const partition = once(buildView(reportReach, { unasked: ['zk-5'] }));
  assert.deepEqual(partition?.hubs, ['zk-1']);
  assert.ok(partition.pairs.every(({ between }) => !between.includes('zk-5')));
});

test('a pair is not partitioned if one end disagrees', () => {
  const reportReach: ReachReporter = (from, to) =>
    from === 'zk-2' && to === 'zk-3' ? 'connection-unanswered' : 'answered';
  assert.equal(once(buildView(reportReach)), null);
  const unsure: ReachReporter = (from, to) =>
    from === 'zk-3' && to === 'zk-2' ? 'unknown' : reportReach(from, to);
  assert.equal(once(buildView(unsure)), null);
});

test('a partition that only one end can report is suspected after a delay', () => {
  const view = buildView(partitionPairs([2, 3]), { self: 'zk-2', unasked: ['zk-3'] });
  assert.equal(
    once(view),
    null,
    'a single scan cannot distinguish the partition from a peer that has just failed',
  );
  const evaluateAt = startEvaluations();
  const shown: number[] = [];
  for (let nowMs = 0; nowMs <= 12_000; nowMs += 1_000) {
    const partition = evaluateAt(nowMs, view);
    if (partition !== null) {
      assert.equal(partition.certainty, 'suspected');
      shown.push(nowMs);
    }
  }
  assert.deepEqual(shown, [10_000, 11_000, 12_000]);
});

test('a partition that both ends report must last two consecutive rounds', () => {
  const view = buildView(partitionPairs([2, 3]));
  const whole = buildView(() => 'answered');
  const evaluateAt = startEvaluations();
  assert.equal(evaluateAt(0, view), null);
  assert.equal(evaluateAt(1_000, view), null);
  assert.deepEqual(evaluateAt(2_000, view)?.hubs, ['zk-1', 'zk-4', 'zk-5']);
  assert.equal(evaluateAt(3_000, whole), null);
  assert.equal(evaluateAt(4_000, view), null);
});

test('reachability is unknown if the members disagree about an address', () => {
  const view = buildView(partitionPairs([2, 3]), {
    addressOf: (from, to) => (from === 'zk-2' && to === 'zk-3' ? '10.0.9.9' : `10.0.0.${to}`),
  });
  assert.equal(once(view), null);
});

test('pairs with an older sidecar that reports no reachability are at most suspected', () => {
  assert.equal(getMutualReachability('probe-unanswered', 'unasked'), 'unreachable-by-one');
  assert.equal(getMutualReachability('unasked', 'unasked'), 'unknown');
});

const anyReachability = fc.constantFrom<PairReachability>(
  'reachable',
  'unreachable',
  'unreachable-by-one',
  'unknown',
);
const anyPairs = fc
  .integer({ min: 2, max: 6 })
  .chain((size) =>
    fc.array(anyReachability, {
      minLength: (size * (size - 1)) / 2,
      maxLength: (size * (size - 1)) / 2,
    }),
  )
  .map((reachValues): MemberPair[] => {
    const size = (1 + Math.sqrt(1 + 8 * reachValues.length)) / 2;
    const pairs: MemberPair[] = [];
    for (let a = 0; a < size; a += 1) {
      for (let b = a + 1; b < size; b += 1) {
        pairs.push({
          between: [`m${a}`, `m${b}`],
          reachability: reachValues[pairs.length] ?? 'unknown',
        });
      }
    }
    return pairs;
  });

test('every reported pair is partitioned, and every bridging member reaches both members of a pair', async () => {
  await fc.assert(
    fc.property(anyPairs, (pairs) => {
      const partition = findPartialPartition(pairs);
      if (partition === null) return;
      const wordOf = (a: string, b: string) =>
        pairs.find(({ between }) => between.includes(a) && between.includes(b))?.reachability;
      assert.ok(partition.hubs.length > 0 && partition.pairs.length > 0);
      assert.ok(
        partition.pairs.every(
          ({ reachability: pairState }) =>
            pairState === 'unreachable' || pairState === 'unreachable-by-one',
        ),
      );
      for (const hub of partition.hubs) {
        assert.ok(
          partition.pairs.some(({ between }) =>
            between.every((end) => end !== hub && wordOf(hub, end) === 'reachable'),
          ),
        );
      }
      const sure = partition.pairs.every(
        ({ reachability: pairState }) => pairState === 'unreachable',
      );
      assert.equal(partition.certainty, sure ? 'confirmed' : 'suspected');
    }),
  );
});

test('a partition always requires positive evidence', async () => {
  await fc.assert(
    fc.property(anyPairs, (pairs) => {
      const quiet = pairs.map(({ between, reachability: pairState }): MemberPair => {
        return { between, reachability: pairState === 'reachable' ? 'reachable' : 'unknown' };
      });
      assert.equal(findPartialPartition(quiet), null);
    }),
  );
});

test('combining reachability is symmetric and requires that both ends agree', async () => {
  const anyReach = fc.constantFrom<PeerReachabilityState | 'unasked'>(
    ...PEER_REACHABILITY_STATES,
    'unasked',
  );
  await fc.assert(
    fc.property(anyReach, anyReach, (a, b) => {
      const pairState = getMutualReachability(a, b);
      assert.equal(pairState, getMutualReachability(b, a));
      if (pairState === 'unreachable')
        assert.ok(a.endsWith('-unanswered') && b.endsWith('-unanswered'));
      if (pairState === 'unreachable-by-one') assert.ok([a, b].includes('unasked'));
    }),
  );
});

test('every member derives the same partitioned pairs from the same reports', async () => {
  const anyReachMatrix = fc.array(fc.constantFrom(...PEER_REACHABILITY_STATES), {
    minLength: 25,
    maxLength: 25,
  });
  await fc.assert(
    fc.property(anyReachMatrix, (reachValues) => {
      const reportReach: ReachReporter = (from, to) =>
        reachValues[ALL.indexOf(from) * 5 + ALL.indexOf(to)] ?? 'unknown';
      const seen = ALL.map((self) => listMemberPairs(buildView(reportReach, { self })));
      for (const pairs of seen) assert.deepEqual(pairs, seen[0]);
    }),
    { numRuns: 30 },
  );
});

test('pairs are not enumerated for thousands of members', () => {
  const names = Array.from({ length: 5_000 }, (_, index) => `zk-${index}`);
  const own = createLeaderReport({
    member: { name: 'zk-0', addresses: ['10.0.0.0'] },
    links: [],
    peers: names.slice(1).map((name, index) => ({
      name,
      addresses: [],
      status: 'unknown' as const,
      vitals: null,
      reach: index === 0 ? ('probe-unanswered' as const) : ('unknown' as const),
    })),
  });
  for (const answers of [null, new Map<string, PeerResponse>()]) {
    const view = buildEnsembleView({ own, answers, profile: zookeeper, observers: new Set() });
    assert.ok(view.links.length <= view.roles.length * names.length);
    assert.deepEqual(listMemberPairs(view), []);
  }
});

test('the summary names the partitioned pairs in a one-shot scan too', () => {
  const troublesOf = (view: EnsembleView) =>
    summarizeEnsembleHealth(view, zookeeper.quorum, view).ensemble.troubles;
  const [pair] = troublesOf(buildView(partitionPairs([2, 3]), { names: ALL.slice(0, 3) }));
  assert.equal(pair?.kind, 'cut');
  assert.equal(pair.text, 'zk-2 and zk-3 cannot reach each other, but zk-1 can reach them');
  assert.deepEqual(pair.members, ['zk-2', 'zk-3']);
});

test('a complete partition that heals gradually is not reported as partial', () => {
  const self = 'zk-1';
  const apart = buildView(partitionPairs([1, 4], [1, 5], [2, 4], [2, 5], [3, 4], [3, 5]), {
    self,
    unasked: ['zk-4', 'zk-5'],
  });
  const halfway = buildView(partitionPairs([1, 4], [1, 5], [2, 4]), {
    self,
    unasked: ['zk-4', 'zk-5'],
  });
  const evaluateAt = startEvaluations();
  for (let nowMs = 0; nowMs <= 33_000; nowMs += 1_000) {
    assert.equal(evaluateAt(nowMs, nowMs <= 30_000 ? apart : halfway), null, `${nowMs}`);
  }
});
