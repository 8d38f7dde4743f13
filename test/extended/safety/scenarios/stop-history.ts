/** Plays one generated history against the sidecars, and judges each of their stop decisions. */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { EVIDENCE_AGE_MS, judgeApproval, judgeTimeout, mustApprove } from '../oracle/hold.ts';
import { recordSnapshot } from '../oracle/recent.ts';
import type { Product, StopAnswer } from '../product.ts';
import { createRandom } from '../random.ts';
import { CORRECT, rejectAs, type Verdict } from '../verdict.ts';
import { advanceOneTick } from '../world/advance.ts';
import { applyFault, describeFaults } from '../world/faults.ts';
import { describeEnsemble, generateWorld } from '../world/generate.ts';
import {
  isAnyEvidenceUnreadable,
  listLocalMembers,
  type Member,
  recordEvent,
} from '../world/model.ts';
import { shutDownPod } from '../world/pods.ts';
import { isServing, listWorking } from '../world/reach.ts';
import {
  addCount,
  createOutcome,
  describeError,
  type Outcome,
  recordVerdict,
  type StepSource,
} from './outcome.ts';
import { createSidecarFleet, type RunningSidecar } from './sidecars.ts';
import { describeSidecars, generateStopPlan, type PlannedAction } from './stop-plan.ts';
import { describeUnreadableEvidence, getLatestRetryMs } from './unreadable-evidence.ts';

const HOOK_WAIT_MS = 60_000;
/** The history continues this long after the last request, to cover the replacement of the pod. */
const AFTERMATH_MS = 12_000;
/** A safe stop must be approved once nothing has changed for this long. */
const APPROVAL_DEADLINE_MS = 20_000;
const ANNOUNCEMENT_EXPIRY_MS = 30_000;
/** A quorum that lasts less than this may come and go without a sidecar relying on it. */
const MIN_QUORUM_MS = 5_000;
/**
 * The share of the histories in which every sidecar gets a request without `wait` each second. The
 * others get none, because such requests keep the election port check fresh for the hooks.
 */
const DRY_RUN_SHARE = 0.8;

/** Resolves to null without playing the history if its setup does not match `filter`. */
export async function runStopHistory(
  seed: number,
  product: Product,
  filter: RegExp,
): Promise<Outcome | null> {
  const world = generateWorld(createRandom(seed));
  const plan = generateStopPlan(world);
  world.unreadable = plan.unreadable;
  const outcome = createOutcome(world, [
    describeEnsemble(world),
    describeSidecars(plan.sidecars),
    describeFaults(plan.faults),
    describeUnreadableEvidence(world),
    ...(plan.setDeletionMs === null ? [] : ['the StatefulSet is deleted']),
  ]);
  if (!filter.test(outcome.setup.join(', '))) return null;
  const fleet = createSidecarFleet(world, plan.sidecars, product);
  const sampling = createRandom(seed + 1);
  const hasServerStatus = plan.sidecars.queries.server && world.system.statusPort !== null;
  const hasDryRuns = sampling.flip(DRY_RUN_SHARE);
  /** The members whose preStop hook is waiting, with the sidecar that it waits for. */
  const waiting = new Map<Member, RunningSidecar>();
  const deleted = new Set<Member>();
  const timeouts: { member: Member; atMs: number }[] = [];
  const eventTimesMs = [...plan.faults, ...plan.actions].map(({ atMs }) => atMs);
  let endMs = Math.max(plan.setDeletionMs ?? 0, ...eventTimesMs) + AFTERMATH_MS;
  let steadySinceMs = 0;
  let lastState = '';
  let quorumSinceMs: number | null = -MIN_QUORUM_MS;
  let lastQuorumMs = 0;
  let hasSafeAnswer = false;
  let hasHarmfulSafeAnswer = false;

  const noteChange = (atMs = world.nowMs): void => {
    steadySinceMs = Math.max(steadySinceMs, atMs);
  };

  /** The counts include the violations, and appear in the summary even if they are 0. */
  function countHarmfulAnswer(source: StepSource, verdict: Verdict, { isSafe }: StopAnswer): void {
    const isHarmful = verdict.kind !== 'correct';
    addCount(outcome.counts, `answers to a ${source} that were called safe`, Number(isSafe));
    addCount(outcome.counts, `harmful answers to a ${source}`, Number(isHarmful));
    addCount(
      outcome.counts,
      `harmful answers to a ${source}, called safe`,
      Number(isHarmful && isSafe),
    );
    hasSafeAnswer ||= isSafe;
    hasHarmfulSafeAnswer ||= isSafe && isHarmful;
    if (isSafe && verdict.kind === 'limit')
      addCount(
        outcome.counts,
        `harmful answers to a ${source}, called safe, limit ${verdict.limit}`,
      );
  }

  function judge(member: Member, own: RunningSidecar, answer: StopAnswer, isDryRun: boolean): void {
    addCount(outcome.counts, 'stop decisions');
    const source = isDryRun ? 'dry run' : 'waiting hook';
    if (!answer.isApproved) {
      const step = `the hook of ${member.name} times out`;
      const verdict = isDryRun ? CORRECT : judgeTimeout(world, member);
      countHarmfulAnswer(source, verdict, answer);
      recordVerdict(world, outcome, verdict, step, source);
      return;
    }
    addCount(outcome.counts, 'stop decisions approved');
    const verdict = judgeApproval(world, {
      member,
      timedOut: timeouts
        .filter(({ atMs }) => world.nowMs - atMs < EVIDENCE_AGE_MS)
        .map((timeout) => timeout.member),
      isDryRun,
      isCalledSafe: answer.isSafe,
      withoutQuorumMs: world.nowMs - lastQuorumMs,
      // A sidecar that has just started must wait for its first reports, and is not excused.
      hasPeerReports: hasPeerReports(own) || (canHavePeerReports() && isStarting(own)),
      hasServerStatus,
      getSidecarStartMs: (one) => fleet.running.get(one)?.startedMs ?? Number.POSITIVE_INFINITY,
      canKnowWeights: canKnowWeights(own),
    });
    countHarmfulAnswer(source, verdict, answer);
    const request = isDryRun ? 'a dry run' : 'the hook';
    recordVerdict(
      world,
      outcome,
      verdict,
      `${member.name} approves ${request}: ${answer.reason}`,
      source,
    );
  }

  const canHavePeerReports = (): boolean =>
    plan.sidecars.queries.peers && !plan.sidecars.isProbePortBlocked;
  const hasPeerReports = ({ received }: RunningSidecar): boolean => received.peerReport;
  const isStarting = ({ startedMs }: RunningSidecar): boolean =>
    world.nowMs - startedMs < EVIDENCE_AGE_MS;
  const canKnowWeights = (own: RunningSidecar): boolean =>
    plan.sidecars.hasMembersFile ||
    own.received.voterList ||
    (plan.sidecars.queries.server && isStarting(own));

  function isApprovalOverdue(member: Member, own: RunningSidecar): boolean {
    return (
      world.nowMs - steadySinceMs >= APPROVAL_DEADLINE_MS &&
      !(plan.sidecars.queries.peers && plan.sidecars.isProbePortBlocked) &&
      mustApprove(world, member, {
        hasPeerReports: hasPeerReports(own),
        hasServerStatus,
        canKnowWeights: canKnowWeights(own),
      })
    );
  }

  function deletePod(member: Member, own: RunningSidecar): void {
    recordEvent(world, `${member.name} is deleted, and its hook waits`);
    waiting.set(member, own);
    deleted.add(member);
    own.sidecar.hold(HOOK_WAIT_MS, (answer) => {
      const result = answer.isApproved ? 'is approved' : 'times out';
      recordEvent(world, `the hook of ${member.name} ${result}: ${answer.reason}`);
      addCount(outcome.counts, 'stop decisions for a waiting hook');
      judge(member, own, answer, false);
      // The kubelet stops the server after a timeout too, which the peers could not foresee.
      if (!answer.isApproved) timeouts.push({ member, atMs: world.nowMs });
      waiting.delete(member);
      shutDownPod(world, member);
      noteChange();
      endMs = Math.max(endMs, world.nowMs + AFTERMATH_MS);
    });
  }

  function perform({ kind, member }: PlannedAction): void {
    const own = fleet.running.get(member);
    if (own === undefined || waiting.has(member) || own.pod.shutdown !== null) return;
    noteChange();
    if (kind === 'delete-pod') {
      deletePod(member, own);
    } else if (kind === 'restart-sidecar') {
      recordEvent(world, `the sidecar of ${member.name} restarts`);
      fleet.restart(member);
    } else {
      recordEvent(world, `${member.name} gets a stray call with wait=1ms`);
      own.sidecar.hold(1, () => {});
      noteChange(world.nowMs + ANNOUNCEMENT_EXPIRY_MS);
    }
  }

  /** The garbage collector deletes all pods at once. A pod that has not started runs no hook. */
  function deleteStatefulSet(): void {
    recordEvent(world, 'the StatefulSet is deleted');
    world.isSetDeleted = true;
    for (const member of listLocalMembers(world)) {
      if (fleet.running.has(member)) perform({ kind: 'delete-pod', member, atMs: world.nowMs });
      else shutDownPod(world, member);
    }
  }

  function trackTrueState(): void {
    const working = listWorking(world);
    // One node of a larger gossip cluster commits no replicated write, although it is not partitioned.
    const isAlone =
      world.system.agreement === 'everyone' && working.length < Math.min(2, world.members.length);
    quorumSinceMs = isServing(world) && !isAlone ? (quorumSinceMs ?? world.nowMs) : null;
    if (quorumSinceMs !== null && world.nowMs - quorumSinceMs >= MIN_QUORUM_MS)
      lastQuorumMs = world.nowMs;
    for (const [member, own] of waiting) if (member.pod !== own.pod) waiting.delete(member);
    for (const member of working) {
      if (!waiting.has(member) && member.pod?.shutdown === null) deleted.delete(member);
    }
    const state = [
      working.map(({ id }) => id),
      world.members.map(({ pod, server }) => `${pod?.uid} ${server?.serial}`),
      world.faults.map(({ sinceMs }) => sinceMs),
    ].join(';');
    if (state !== lastState) noteChange();
    if (plan.unreadable !== null && isAnyEvidenceUnreadable(world))
      noteChange(getLatestRetryMs(world, plan.unreadable));
    lastState = state;
  }

  async function requestDryRuns(): Promise<void> {
    for (const [member, own] of fleet.running) {
      if (deleted.has(member)) continue;
      const answer = await own.sidecar.decide();
      judge(member, own, answer, true);
      if (answer.isApproved || deleted.size > 0 || !isApprovalOverdue(member, own)) continue;
      const step = `${member.name} holds a dry run: ${answer.reason}`;
      recordVerdict(world, outcome, rejectAs('safe-stop-held'), step);
    }
  }

  /** Of several members that could each stop safely, one must go first. */
  function checkWaitingHooks(): void {
    if (waiting.size === 0 || ![...waiting].every((entry) => isApprovalOverdue(...entry))) return;
    const names = [...waiting.keys()].map(({ name }) => name).join(', ');
    recordVerdict(world, outcome, rejectAs('safe-stop-held'), `the hooks of ${names} still wait`);
  }

  try {
    while (world.nowMs < endMs || waiting.size > 0) {
      advanceOneTick(world);
      for (const fault of plan.faults) if (fault.atMs === world.nowMs) applyFault(world, fault);
      recordSnapshot(world);
      fleet.followPods();
      trackTrueState();
      for (const { sidecar } of sampling.shuffle([...fleet.running.values()])) await sidecar.poll();
      for (const action of plan.actions) if (action.atMs === world.nowMs) perform(action);
      if (plan.setDeletionMs === world.nowMs) deleteStatefulSet();
      if (hasDryRuns) await requestDryRuns();
      checkWaitingHooks();
      if (world.nowMs > endMs + HOOK_WAIT_MS) throw new Error('a hook got no answer');
      await yieldToEventLoop();
    }
  } catch (error) {
    recordVerdict(world, outcome, rejectAs('product-error'), describeError(error));
  }
  // One fault can spoil the answers of every sidecar for many seconds, so these counts take each history once.
  addCount(outcome.counts, 'histories with a safe answer', Number(hasSafeAnswer));
  addCount(outcome.counts, 'histories with a harmful safe answer', Number(hasHarmfulSafeAnswer));
  return outcome;
}
