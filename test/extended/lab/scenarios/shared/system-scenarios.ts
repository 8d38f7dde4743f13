import assert from 'node:assert/strict';
import { assertWithin, TimingError } from '../../../../support/timing.ts';
import { BOTH_SOURCES } from '../../harness/both-sources.ts';
import {
  type Ensemble,
  waitForRegularHeartbeats,
  waitUntilHealthy,
} from '../../harness/ensemble.ts';
import { defineCrash, defineIsolation, type Fault } from '../../harness/faults.ts';
import { measureFault, RECOVERY_MS } from '../../harness/measure.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { record, toSeconds } from '../../harness/results.ts';
import { hasFinding } from '../../harness/watch.ts';

/** Returns the index of a member whose loss causes no election. If all members connect to each other, only the status shows the leader. */
export function findFollower({ watch }: Ensemble): number {
  return watch.states.findIndex(({ report }) => report?.role !== 'leader' && !report?.quorum.leads);
}

/** Which of the other members must report a partition. In a star, only the leader can see it. */
export type Reporters = 'every' | 'some';

export interface Bounds {
  /** How soon the faulty member must become unready. If null, the time is only measured. */
  readonly notReadyWithinMs: number | null;
  /** How long the fault is observed. */
  readonly timeoutMs: number;
  /** How long the other members must stay ready. Defaults to `timeoutMs`. */
  readonly othersReadyMs?: number;
}

/** The findings of the other members before and after their servers drop the connection. */
const EARLY_FINDINGS = ['stalled-link'];
const LATE_FINDINGS = ['peer-connecting', 'peer-missing'];

/**
 * Isolates one member. The others must stay ready and report first a stalled connection, then a
 * missing peer.
 */
export async function testIsolatedMember(
  ensemble: Ensemble,
  index: number,
  bounds: Bounds,
  reporters: Reporters = 'every',
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  await waitForRegularHeartbeats(ensemble, subject);
  const others = ensemble.members.filter((member) => member !== subject);
  const survived = expectToStayReady(ensemble, others, bounds.othersReadyMs ?? bounds.timeoutMs);
  const first = others.map(({ pod }) =>
    waitForFinding(ensemble, pod.index, EARLY_FINDINGS, bounds.timeoutMs),
  );
  const then = others.map(({ pod }) =>
    waitForFinding(ensemble, pod.index, LATE_FINDINGS, bounds.timeoutMs),
  );
  await observe(ensemble, 'isolated', subject, bounds, {
    ...defineIsolation(subject),
    during: async () => {
      await survived();
      const [stalledMs, goneMs] = [await Promise.all(first), await Promise.all(then)];
      const reported = others.filter((_, at) => stalledMs[at] !== null && goneMs[at] !== null);
      const needed = reporters === 'every' ? others.length : 1;
      if (reported.length < needed) {
        throw new TimingError(
          `${reported.length} members reported the partition within ${bounds.timeoutMs} ms`,
        );
      }
      return { name: 'stalled-link', seconds: Math.max(...stalledMs.map((ms) => ms ?? 0)) / 1000 };
    },
  });
}

/** Isolates one member and waits until its probe detects that through `--ask peers`. */
export async function testIsolationWithPeerQueries(
  ensemble: Ensemble,
  index: number,
  bounds: Bounds,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const reported = waitForFinding(ensemble, index, ['isolated'], bounds.timeoutMs);
  await observe(ensemble, 'isolated, with --ask peers', subject, bounds, {
    ...defineIsolation(subject),
    during: async () => {
      const ms = await reported;
      assertWithin(ms, bounds.timeoutMs, 'the partition is reported');
      return { name: 'isolated', seconds: ms / 1000 };
    },
  });
}

export async function testKilledMember(
  ensemble: Ensemble,
  index: number,
  bounds: Bounds,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const others = ensemble.members.filter((member) => member !== subject);
  const survived = expectToStayReady(ensemble, others, bounds.timeoutMs);
  await observe(ensemble, 'killed, restarted', subject, bounds, {
    ...defineCrash(subject),
    during: async () => {
      await survived();
      return null;
    },
  });
}

/** Suspends a server. Its connections stay open until the peers time out. */
export async function testHungMember(
  ensemble: Ensemble,
  index: number,
  bounds: Bounds,
  resume = async ({ server }: Member): Promise<void> => server.signal('SIGCONT'),
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const reported = waitForFinding(
    ensemble,
    index,
    ['unread-bytes', 'accept-queue-backlog'],
    bounds.timeoutMs,
  );
  await observe(ensemble, 'hung (SIGSTOP), resumed', subject, bounds, {
    fault: async () => subject.server.signal('SIGSTOP'),
    repair: () => resume(subject),
    during: async () => {
      const ms = await reported;
      assertWithin(ms, bounds.timeoutMs, 'the hang is reported');
      return { name: 'unread-bytes or backlog', seconds: ms / 1000 };
    },
  });
}

interface FaultSteps extends Fault {
  /** Runs while the fault is active, and returns the finding for the results table. */
  readonly during: () => Promise<{ readonly name: string; readonly seconds: number } | null>;
}

export async function observe(
  ensemble: Ensemble,
  scenario: string,
  subject: Member,
  { notReadyWithinMs, timeoutMs }: Bounds,
  { fault, repair, during }: FaultSteps,
): Promise<void> {
  const { serverStatus, system } = ensemble;
  const noticed = serverStatus.when(subject.pod.index, timeoutMs, false);
  let servedMs: number | null = null;
  const { notReadyMs, readyMs, observed } = await measureFault(ensemble, {
    name: `${system.label}, ${scenario}`,
    subject,
    timeoutMs,
    fault,
    during: () => Promise.all([noticed, during()]),
    async repair() {
      const served = serverStatus.when(subject.pod.index, RECOVERY_MS, true);
      await repair();
      servedMs = await served;
    },
  });
  const [noticedMs, finding] = observed;
  record({
    network: system.label,
    scenario,
    notReady: toSeconds(notReadyMs),
    finding,
    metric: null,
    zookeeper: toSeconds(noticedMs),
    servingAgain: toSeconds(servedMs),
    readyAgain: toSeconds(readyMs),
  });
  if (notReadyWithinMs !== null && !BOTH_SOURCES) {
    assertWithin(notReadyMs, notReadyWithinMs, 'the member becomes unready');
  }
  await waitUntilHealthy(ensemble);
}

/**
 * Starts watching the members. The returned function waits for `withinMs` and asserts that they
 * stayed ready.
 */
export function expectToStayReady(
  { watch }: Ensemble,
  members: readonly Member[],
  withinMs: number,
): () => Promise<void> {
  const lost = members.map(({ pod }) =>
    watch.when(pod.index, withinMs, ({ readyz }) => readyz === 503),
  );
  return async () => {
    for (const [at, lostMs] of (await Promise.all(lost)).entries()) {
      assert.equal(lostMs, null, `${members[at]?.pod.name} must stay ready`);
    }
  };
}

function waitForFinding(
  { watch }: Ensemble,
  pod: number,
  codes: readonly string[],
  withinMs: number,
): Promise<number | null> {
  return watch.when(pod, withinMs, (state) => hasFinding(state, codes));
}
