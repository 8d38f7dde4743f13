import assert from 'node:assert/strict';
import { assertWithin, TimingError } from '../../../support/timing.ts';
import { assertSourcesAgree, BOTH_SOURCES } from '../../harness/both-sources.ts';
import type { NetworkFault } from '../../harness/fabric.ts';
import { record } from '../../harness/results.ts';
import { collectFindings } from '../../harness/scenario.ts';
import { type SystemEnsemble, type SystemMember, waitUntilHealthy } from '../../harness/system.ts';
import type { PodState } from '../../harness/watch.ts';

/** Returns the index of a member whose loss causes no election. */
export function findFollower({ watch }: SystemEnsemble): number {
  return watch.states.findIndex(({ report }) => report?.role !== 'leader');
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

const RECOVERY_MS = 90_000;
/** The findings of the other members before and after their servers drop the connection. */
const EARLY_FINDINGS = ['stalled-link'];
const LATE_FINDINGS = ['peer-connecting', 'peer-missing'];

/**
 * Isolates one member. The others must stay ready and report first a stalled connection, then a
 * missing peer.
 */
export async function testIsolatedMember(
  ensemble: SystemEnsemble,
  index: number,
  bounds: Bounds,
  reporters: Reporters = 'every',
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const { fabric } = ensemble;
  const subject = getMember(ensemble, index);
  const others = ensemble.members.filter((member) => member !== subject);
  const survived = expectToStayReady(ensemble, others, bounds.othersReadyMs ?? bounds.timeoutMs);
  const first = others.map(({ pod }) =>
    waitForFinding(ensemble, pod.index, EARLY_FINDINGS, bounds.timeoutMs),
  );
  const then = others.map(({ pod }) =>
    waitForFinding(ensemble, pod.index, LATE_FINDINGS, bounds.timeoutMs),
  );
  let partition: NetworkFault | undefined;
  await observe(ensemble, 'isolated', subject, bounds, {
    fault: async () => {
      partition = await fabric.isolate(subject.pod);
    },
    repair: async () => partition?.heal(),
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
  ensemble: SystemEnsemble,
  index: number,
  bounds: Bounds,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const reported = waitForFinding(ensemble, index, ['isolated'], bounds.timeoutMs);
  let partition: NetworkFault | undefined;
  await observe(ensemble, 'isolated, with --ask peers', subject, bounds, {
    fault: async () => {
      partition = await ensemble.fabric.isolate(subject.pod);
    },
    repair: async () => partition?.heal(),
    during: async () => {
      const ms = await reported;
      assertWithin(ms, bounds.timeoutMs, 'the partition is reported');
      return { name: 'isolated', seconds: ms / 1000 };
    },
  });
}

export async function testKilledMember(
  ensemble: SystemEnsemble,
  index: number,
  bounds: Bounds,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const others = ensemble.members.filter((member) => member !== subject);
  const survived = expectToStayReady(ensemble, others, bounds.timeoutMs);
  await observe(ensemble, 'killed, restarted', subject, bounds, {
    fault: () => subject.server.stop('SIGKILL'),
    repair: () => subject.server.start(),
    during: async () => {
      await survived();
      return null;
    },
  });
}

/** Suspends a server. Its connections stay open until the peers time out. */
export async function testHungMember(
  ensemble: SystemEnsemble,
  index: number,
  bounds: Bounds,
  resume = async ({ server }: SystemMember): Promise<void> => server.signal('SIGCONT'),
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

interface FaultSteps {
  readonly fault: () => Promise<unknown>;
  readonly repair: () => Promise<unknown>;
  /** Runs while the fault is active, and returns the finding for the results table. */
  readonly during: () => Promise<{ readonly name: string; readonly seconds: number } | null>;
}

export async function observe(
  ensemble: SystemEnsemble,
  scenario: string,
  { pod }: SystemMember,
  { notReadyWithinMs, timeoutMs }: Bounds,
  { fault, repair, during }: FaultSteps,
): Promise<void> {
  const { watch, serverStatus, system, fabric } = ensemble;
  const refused = watch.when(pod.index, timeoutMs, ({ readyz }) => readyz === 503);
  const noticed = serverStatus.when(pod.index, timeoutMs, false);
  const raised = collectFindings(watch, fabric);
  await fault();
  const seen = Promise.all([refused, noticed, during()]);
  // A failed expectation is thrown only after the repair, because the next test needs a healthy
  // ensemble.
  await seen.catch(() => {});
  const difference = await assertSourcesAgree(watch, fabric, `${system.label}, ${scenario}`).catch(
    String,
  );
  console.log(`${system.label}, ${scenario}: findings ${raised() || 'none'}`);
  const served = serverStatus.when(pod.index, RECOVERY_MS, true);
  const ready = watch.when(pod.index, RECOVERY_MS, ({ readyz }) => readyz === 200);
  await repair();
  const [servedMs, readyMs] = await Promise.all([served, ready]);
  const [notReadyMs, noticedMs, finding] = await seen;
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
  assert.equal(difference, undefined, String(difference));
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
  { watch }: SystemEnsemble,
  members: readonly SystemMember[],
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
  { watch }: SystemEnsemble,
  pod: number,
  codes: readonly string[],
  withinMs: number,
): Promise<number | null> {
  return watch.when(pod, withinMs, (state) => hasFinding(state, codes));
}

export function hasFinding({ report }: PodState, codes: readonly string[]): boolean {
  return report?.findings.some(({ code }) => codes.includes(code)) ?? false;
}

export function getMember({ members }: SystemEnsemble, index: number): SystemMember {
  return members[index] ?? assert.fail(`no member ${index}`);
}

function toSeconds(milliseconds: number | null): number | null {
  return milliseconds === null ? null : milliseconds / 1000;
}
