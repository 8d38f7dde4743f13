/** Carries out a confirmed plan: it repeats the inspection, and takes one step at a time. */

import { UsageError } from '../../common/input/usage-error.ts';
import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { type RolloutClusterClient, returnUsageErrorOrRethrow } from './cluster.ts';
import { consultSidecar } from './consult-sidecar.ts';
import {
  createRefusal,
  createTimeout,
  POLL_INTERVAL_MS,
  type RolloutDependencies,
  type RolloutOptions,
  RolloutStoppedError,
} from './engine.ts';
import { describeMemberRoleOrState, formatElapsed } from './format.ts';
import { explainObstacle, findBlockingObstacle } from './handover/obstacles.ts';
import { chooseNextStep } from './plan.ts';
import { createAdmissionGuard } from './preflight/admission-guard.ts';
import { compareWithPlan } from './preflight/notes.ts';
import type { Preflight } from './preflight/obstacles.ts';
import { explainBlockedRepair } from './refusals.ts';
import { reviseRecord } from './revision-guard.ts';
import { omitRiskOffers } from './risks.ts';
import { isLeftOut, listPodsToReplace, type RolloutPodSelection } from './selection.ts';
import { createStabilityTimer } from './stability.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import type { Handover, RolloutStep } from './step.ts';
import { describeTemplateChange, requireIdleController } from './update-strategy.ts';
import {
  adviseOnPendingPods,
  describeCompletion,
  describeSidecarsOfNewPods,
  warnAboutRejoining,
} from './warnings.ts';

/**
 * How long the rollout waits for an evicted pod to be recreated and running. After this time, the
 * rollout inspects all members so that it can report the reason for the delay.
 */
const MAX_REPLACEMENT_WAIT_MS = 60_000;
/**
 * How long a finished rollout waits for the sidecars to confirm that their members work. An
 * inspection reads a sidecar's report before the mesh proxy and the server, so the report can be
 * several seconds older than the status that shows the last member in the quorum.
 */
const MAX_SIDECAR_WAIT_MS = 30_000;
/** Each attempt can pause writes, so their number is limited for each pod. */
const MAX_HANDOVER_ATTEMPTS = 3;
/** A voter's view of the replicas can be this old. */
const HANDOVER_RETRY_MS = 10_000;
/** A healthy rollout also waits, for example for a member to settle, so only a longer wait offers `--accept-risk`. */
const RISK_OFFER_DELAY_MS = 120_000;

export interface Plan {
  readonly state: RolloutState;
  readonly selection: RolloutPodSelection;
  readonly step: RolloutStep;
  /** Null if no pod needs to be replaced. */
  readonly preflight: Preflight | null;
}

export async function recordCompletion(
  state: RolloutState,
  { only }: RolloutPodSelection,
  cluster: RolloutClusterClient,
): Promise<void> {
  if (only === null && state.pods.some(({ awaitsRestart }) => awaitsRestart))
    await cluster.completeRestart(state);
  if (state.record !== null) await cluster.saveRecord(null);
}

export async function replacePods(
  { state: first, selection, preflight }: Plan,
  isFresh: boolean,
  options: RolloutOptions,
  { cluster, clock, delay, print }: RolloutDependencies,
): Promise<void> {
  const startMs = clock();
  const report = (message: string): void =>
    print(`[${formatElapsed(clock() - startMs)}] ${message}`);
  const timer = createStabilityTimer(clock);
  const admissionGuard = createAdmissionGuard(preflight, { cluster, clock });
  let deadlineMs = startMs + options.timeoutMs;
  let evicted = 0;
  let lastReason = '';
  let riskOfferAtMs: number | undefined;
  // The plan has shown these warnings already.
  const warnings = new Set(warnAboutRejoining(first));
  const handoverUids: string[] = [];
  let sidecarDeadlineMs: number | undefined;

  function reportWait(reason: string): void {
    if (clock() >= deadlineMs) throw createTimeout(options.timeoutMs, reason);
    const withoutOffers = omitRiskOffers(reason);
    if (withoutOffers !== reason) riskOfferAtMs ??= clock() + RISK_OFFER_DELAY_MS;
    const hasLasted = riskOfferAtMs !== undefined && clock() >= riskOfferAtMs;
    reportChangedReason(hasLasted ? reason : withoutOffers);
  }

  function reportChangedReason(reason: string): void {
    if (reason !== lastReason) report(`Waiting: ${reason}`);
    lastReason = reason;
  }

  async function readNextState(): Promise<RolloutState | UsageError> {
    await delay(POLL_INTERVAL_MS);
    admissionGuard.beginInspection();
    // Return an error as a value so that the rollout retries. The cluster was readable when the
    // rollout started, so a failure now is probably a temporary API server problem.
    return await cluster.readState().catch(returnUsageErrorOrRethrow);
  }

  async function waitForReplacement(pod: RolloutPod): Promise<void> {
    const untilMs = Math.min(deadlineMs, clock() + MAX_REPLACEMENT_WAIT_MS);
    while (clock() < untilMs && !(await cluster.isReplaced(pod))) await delay(POLL_INTERVAL_MS);
  }

  function reportOnce(warning: string | null): void {
    if (warning === null || warnings.has(warning)) return;
    warnings.add(warning);
    report(warning);
  }

  /** Evicts the pod. Resolves to the reason if the rollout must wait instead. */
  async function evict(pod: RolloutPod, state: RolloutState): Promise<string | null> {
    const rejection = await cluster.evict(pod, state);
    // By default, Kubernetes evicts no unready pod while its budget is exceeded. The budget then
    // stays exceeded, because the broken pods cannot be replaced.
    const blocksRepair = rejection?.isByBudget === true && pod.vote === 'none' && !pod.isReady;
    if (!blocksRepair || !timer.isStable()) return rejection?.reason ?? null;
    if (!isAccepted(options, 'budget-blocks-repair'))
      throw createRefusal(explainBlockedRepair(pod));
    return (await cluster.evict(pod, state, true))?.reason ?? null;
  }

  async function handOver(handover: Handover, state: RolloutState): Promise<void> {
    const { name, uid } = handover.primary;
    const giveUp = (reason: string) =>
      new RolloutStoppedError(
        `cannot move the primary role away from ${name}: ${reason}. The pod was not evicted`,
      );
    const attempt = 1 + handoverUids.filter((one) => one === uid).length;
    if (attempt > MAX_HANDOVER_ATTEMPTS) throw giveUp('the role keeps returning');
    const outcome = await cluster.handOver(handover, state);
    if (outcome.kind === 'refused') throw createRefusal(explainObstacle(outcome.obstacle));
    if (outcome.kind === 'postponed')
      return reportWait(`the failover of ${name} cannot start, because ${outcome.reason}`);
    handoverUids.push(uid);
    if (outcome.kind === 'moved') return report(`Moved the primary role away from ${name}`);
    if (!outcome.isTemporary || attempt === MAX_HANDOVER_ATTEMPTS) throw giveUp(outcome.reason);
    reportWait(`the failover of ${name} will be repeated, because ${outcome.reason}`);
    await delay(HANDOVER_RETRY_MS);
  }

  async function askForHandover(handover: Handover, reason: string): Promise<void> {
    if (omitRiskOffers(reason) === omitRiskOffers(lastReason)) return reportWait(reason);
    const obstacle = findBlockingObstacle(await cluster.checkHandovers([handover]), false);
    if (obstacle !== undefined) throw createRefusal(explainObstacle(obstacle));
    reportWait(reason);
    print('To move the role yourself, run this command in another terminal:');
    for (const line of cluster.formatHandover(handover)) print(line);
  }

  for (let state = isFresh ? first : await readNextState(); ; state = await readNextState()) {
    if (state instanceof UsageError) {
      timer.restart();
      reportWait(state.message);
      continue;
    }
    const change = describeTemplateChange(first, state);
    if (change !== null) throw new RolloutStoppedError(change);
    requireIdleController(state, options);
    if (options.restart)
      for (const line of describeSidecarsOfNewPods(first, state)) reportOnce(line);
    const record = reviseRecord(state);
    if (record !== undefined) {
      await cluster.saveRecord(record);
      continue;
    }
    const step = timer.delayUntilStable(chooseNextStep(state, selection), state);
    if (step.kind === 'done') {
      const objection = describeSidecarObjection(state, selection);
      sidecarDeadlineMs ??= Math.min(deadlineMs, clock() + MAX_SIDECAR_WAIT_MS);
      if (objection !== null && clock() < sidecarDeadlineMs) {
        reportChangedReason(objection);
        continue;
      }
      await recordCompletion(state, selection, cluster);
      for (const line of describeCompletion(state)) report(line);
      if (preflight !== null) for (const line of compareWithPlan(preflight, state)) report(line);
      return;
    }
    if (step.kind === 'refuse') throw createRefusal(step);
    if (step.kind === 'wait') {
      for (const advice of adviseOnPendingPods(state)) reportOnce(advice);
      if (step.handover) await askForHandover(step.handover, step.reason);
      else reportWait(step.reason);
      continue;
    }
    const admission = await admissionGuard.check(step.pod, state);
    if (admission.kind === 'wait') reportWait(admission.reason);
    if (admission.kind !== 'passed') continue;
    for (const gap of admission.gaps) reportOnce(gap);
    const { veto, warning } = await consultSidecar(cluster, step, options);
    if (veto === null && step.kind === 'handover') {
      await handOver(step.handover, state);
      continue;
    }
    if (veto === null) reportOnce(warning);
    for (const line of warnAboutRejoining(state)) reportOnce(line);
    const rejection = veto ?? (await evict(step.pod, state));
    if (rejection !== null) {
      reportWait(rejection);
      continue;
    }
    const total = evicted + listPodsToReplace(state, selection).length;
    evicted += 1;
    deadlineMs = clock() + options.timeoutMs;
    lastReason = '';
    riskOfferAtMs = undefined;
    report(
      `Evicted ${step.pod.name} (${describeMemberRoleOrState(step.pod)}), ${evicted} of ${total}`,
    );
    await waitForReplacement(step.pod);
  }
}

/** Names the working members whose sidecars still report them as broken. Returns null if there is none. */
function describeSidecarObjection(
  { causes, pods }: RolloutState,
  selection: RolloutPodSelection,
): string | null {
  const reported = causes.find(({ code }) => code === 'reported-broken')?.members ?? [];
  const names = pods
    .filter((pod) => reported.includes(pod.name) && !isLeftOut(pod, selection))
    .map(({ name }) => name);
  return names.length === 0
    ? null
    : `the quorum-probe sidecar of ${joinWithAnd(names)} does not report its member in the quorum yet`;
}
