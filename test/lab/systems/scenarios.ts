import assert from 'node:assert/strict';
import { assertSourcesAgree, BOTH_SOURCES } from '../both-sources.ts';
import type { NetworkFault } from '../fabric.ts';
import { record } from '../results.ts';
import { collectFindings } from '../scenario.ts';
import type { PodState } from '../watch.ts';
import { type SystemEnsemble, type SystemMember, waitUntilHealthy } from './system.ts';

/** A member that does not lead, so that its loss costs the others nothing. */
export function findFollower({ watch }: SystemEnsemble): number {
  return watch.states.findIndex(({ report }) => report?.role !== 'leader');
}

/** Which survivors of a cut must name it: where links are a star, the leader alone has one to the lost. */
export type Reporters = 'every' | 'some';

export interface Bounds {
  /** How soon the subject must refuse readiness; null: measured only. */
  readonly notReadyWithinMs: number | null;
  /** How long the fault is watched, by the subject and by the others. */
  readonly timeoutMs: number;
  /** How long the others must stay ready; by default for as long as the fault is watched. */
  readonly othersReadyMs?: number;
}

const RECOVERY_MS = 90_000;
/** What the survivors of a cut say first as a rule, and what when their server has given up. */
const EARLY_FINDINGS = ['stalled-link'];
const LATE_FINDINGS = ['peer-connecting', 'peer-missing'];

/** All packets of one member vanish. The others must stay ready and name the stall, then the gap. */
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
  await observe(ensemble, 'cut off in silence', subject, bounds, {
    fault: async () => {
      partition = await fabric.isolate(subject.pod);
    },
    repair: async () => partition?.heal(),
    during: async () => {
      await survived();
      const [stalledMs, goneMs] = [await Promise.all(first), await Promise.all(then)];
      const reported = others.filter((_, at) => stalledMs[at] !== null && goneMs[at] !== null);
      const needed = reporters === 'every' ? others.length : 1;
      assert.ok(
        reported.length >= needed,
        `${reported.length} survivors name the stall and what follows`,
      );
      return { name: 'stalled-link', seconds: Math.max(...stalledMs.map((ms) => ms ?? 0)) / 1000 };
    },
  });
}

/** The same cut, watched only until the subject's probe tells, by what the other probes do not answer. */
export async function testIsolationWithPeerQueries(
  ensemble: SystemEnsemble,
  index: number,
  bounds: Bounds,
): Promise<void> {
  await waitUntilHealthy(ensemble);
  const subject = getMember(ensemble, index);
  const reported = waitForFinding(ensemble, index, ['isolated'], bounds.timeoutMs);
  let partition: NetworkFault | undefined;
  await observe(ensemble, 'cut off, probes ask each other', subject, bounds, {
    fault: async () => {
      partition = await ensemble.fabric.isolate(subject.pod);
    },
    repair: async () => partition?.heal(),
    during: async () => {
      const ms = await reported;
      assert.ok(ms !== null, 'the cut is not told');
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

/** A process that stands still holds its connections: only its peers' patience ends them. */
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
      assert.ok(ms !== null, 'the hang is not told');
      return { name: 'unread-bytes or backlog', seconds: ms / 1000 };
    },
  });
}

interface FaultSteps {
  readonly fault: () => Promise<unknown>;
  readonly repair: () => Promise<unknown>;
  /** Awaited before the repair; gives the finding for the table. */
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
  // What fails to show is told after the repair: the next scenario needs a whole ensemble.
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
  if (notReadyWithinMs !== null && !BOTH_SOURCES) {
    assert.ok(
      notReadyMs !== null && notReadyMs <= notReadyWithinMs,
      `not ready after ${notReadyMs} ms, bound ${notReadyWithinMs} ms`,
    );
  }
  await waitUntilHealthy(ensemble);
  assert.equal(difference, undefined, String(difference));
}

/** Watches from now on that members keep their readiness; what it gives waits, and asserts that they did. */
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
