import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import type { Member } from '../harness/members.ts';
import {
  applyPartition,
  formatRaised,
  listPairs,
  listPairsAcross,
  type Partition,
  type Raised,
  trackPartitionFindings,
} from '../harness/partial.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { createEmptyOutcome, record } from '../harness/results.ts';
import type { Mode } from '../harness/sample.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const skip = await checkRequirements(NEEDS.ensemble);

const ALL = [0, 1, 2, 3, 4];
/** ZooKeeper times out after 10 s, and the elections take some more time. */
const WATCHED_MS = 45_000;

interface PartitionResult {
  readonly raised: readonly Raised[];
  readonly hub: number;
}

describe('five ZooKeeper members in a partial network partition', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'partial', size: 5 }), {
      agentArguments: (pod) => [`--pod-name=${pod.address}`, '--ask=peers'],
    });
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
  });
  after(() => ensemble.stop());

  const leader = (): number => {
    const found = ensemble.watch.states.findIndex(({ mode }) => mode === 'leader');
    assert.ok(found >= 0, 'the ensemble has no leader');
    return found;
  };
  const followers = (): number[] => ALL.filter((index) => index !== leader());

  /**
   * Applies a partition, records the findings, repairs it, and waits until the findings have
   * cleared.
   */
  async function runPartition(
    scenario: string,
    pairsToDrop: Partition,
    hub: number,
  ): Promise<PartitionResult> {
    await waitUntilSettled(ensemble);
    const { watch, fabric } = ensemble;
    const follow = trackPartitionFindings(watch);
    const served = trackModes(ensemble);
    const before = `leader zk-${leader()}, hub zk-${hub}`;
    const partition = await applyPartition(fabric, pairsToDrop);
    await sleep(WATCHED_MS);
    console.log(`${scenario}: ${before}\n${formatRaised(follow.raised)}\n  servers: ${served()}`);
    await partition.heal();
    await waitUntilSettled(ensemble);
    await watch.until('no finding is left', 30_000, (states) =>
      states.every(({ report }) =>
        report?.findings.every(({ code }) => code !== 'partial-partition'),
      ),
    );
    follow.stop();
    const [first] = follow.raised;
    record({
      ...createEmptyOutcome('plain, five, `--ask peers`', scenario),
      finding: first === undefined ? null : { name: 'partial-partition', seconds: first.seconds },
    });
    return { raised: follow.raised, hub };
  }

  /**
   * The hub reaches every member, so its evidence must eventually list both ends of each
   * partitioned pair.
   */
  const assertAllPairsReported = ({ raised, hub }: PartitionResult, { pairs }: Partition): void => {
    const lines = Math.min(13, pairs.length * 2);
    const whole = raised.filter(
      ({ pod, certainty, evidence }) =>
        pod === hub && certainty === 'confirmed' && evidence.length === lines,
    );
    assert.ok(whole.length > 0, formatRaised(raised));
  };

  it('reports a single partitioned pair as a warning', async () => {
    const [hub = 0, other = 0] = followers();
    const pairsToDrop = { pairs: [[leader(), other] as const], both: true };
    const result = await runPartition('chained', pairsToDrop, hub);
    assertAllPairsReported(result, pairsToDrop);
    assert.ok(result.raised.every(({ severity }) => severity === 'warning'));
  });

  it('reports a critical finding if the members can reach only one hub', async () => {
    const [hub = 0] = followers();
    const pairsToDrop = { pairs: listPairs(ALL.filter((index) => index !== hub)), both: true };
    const result = await runPartition('quorum-loss', pairsToDrop, hub);
    assertAllPairsReported(result, pairsToDrop);
    assert.ok(result.raised.some(({ pod, severity }) => pod === hub && severity === 'critical'));
  });

  it('reports the pairs among the remaining members after the leader is isolated', async () => {
    const [hub = 0, ...rest] = followers();
    const lost = leader();
    const pairs = [...listPairsAcross([lost], [hub, ...rest]), ...listPairs(rest)];
    const result = await runPartition('constrained election', { pairs, both: true }, hub);
    assertAllPairsReported(result, { pairs: listPairs(rest), both: true });
    const others = result.raised.filter(({ pod }) => pod !== lost);
    assert.ok(others.every(({ summary }) => !summary.includes(getAddress(ensemble, lost))));
  });

  it('reports two groups that can both reach one member', async () => {
    const [hub = 0, a = 0, b = 0, c = 0] = followers();
    const pairsToDrop = { pairs: listPairsAcross([leader(), a], [b, c]), both: true };
    assertAllPairsReported(
      await runPartition('partial, two and two', pairsToDrop, hub),
      pairsToDrop,
    );
  });

  it('finds no partial partition in a complete one', async () => {
    const [a = 0, ...rest] = followers();
    const pairs = listPairsAcross([leader(), a], rest);
    const { raised } = await runPartition('complete, two and three', { pairs, both: true }, a);
    assert.deepEqual(raised, []);
  });

  it('finds no partial partition if all packets from one group to the other are dropped', async () => {
    const [a = 0, ...rest] = followers();
    const pairs = listPairsAcross([leader(), a], rest);
    const { raised } = await runPartition('simplex, two to three', { pairs, both: false }, a);
    assert.deepEqual(raised, []);
  });

  it('reports a pair that is partitioned in one direction', async () => {
    const [hub = 0, a = 0, b = 0] = followers();
    const result = await runPartition('simplex, one to one', { pairs: [[a, b]], both: false }, hub);
    assertAllPairsReported(result, { pairs: [[a, b]], both: false });
  });

  it('reports the partition if the hub has the middle server id', async () => {
    const hub = 2;
    const pairsToDrop = { pairs: listPairs(ALL.filter((index) => index !== hub)), both: true };
    assertAllPairsReported(
      await runPartition('quorum-loss, the hub has the middle server ID', pairsToDrop, hub),
      pairsToDrop,
    );
  });
});

function getAddress({ members }: Ensemble, index: number): string {
  return members[index]?.pod.address ?? '';
}

/**
 * Records each change of a server's mode. The returned function stops recording and formats the
 * changes.
 */
function trackModes({ watch, members }: Ensemble): () => string {
  const from = Date.now();
  const modes = new Map<Member, Mode>();
  const lines: string[] = [];
  const stop = watch.subscribe((sample) => {
    const member = members[sample.pod];
    if (sample.kind !== 'srvr' || member === undefined) return;
    if (modes.get(member) === sample.mode) return;
    modes.set(member, sample.mode);
    lines.push(`${((sample.at - from) / 1000).toFixed(0)} s zk-${sample.pod} ${sample.mode}`);
  });
  return () => {
    stop();
    return lines.join(', ');
  };
}
