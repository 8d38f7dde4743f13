/** Runs a rollout: prints the plan, asks for confirmation, and replaces one pod at a time. */

import { UsageError } from '../../config/usage-error.ts';
import { formatDuration } from '../../model/duration.ts';
import { joinReasons } from '../../model/stop-checks.ts';
import { joinWithAnd } from '../../util/terminal.ts';
import { type RolloutClusterClient, returnUsageErrorOrRethrow } from './cluster.ts';
import { describeMemberRoleOrState, formatElapsed, formatPlan } from './format.ts';
import { explainObstacle, findBlockingObstacle } from './handover/obstacles.ts';
import { mergeChecks } from './merge-checks.ts';
import { chooseNextStep } from './plan.ts';
import { listPlannedHandovers } from './preflight/handovers.ts';
import { compareWithPlan, listPreflightNotes, readPlannedTraits } from './preflight/notes.ts';
import { describeMissingPermission, findObstacle, type Preflight } from './preflight/obstacles.ts';
import { explainBlockedRepair, formatRefusal, type Refusal } from './refusals.ts';
import { describeResumedRestart, isRestartOutdated } from './restart.ts';
import { reviseRecord } from './revision-guard.ts';
import { isAccepted, offerRisks, omitRiskOffers, type RiskAcceptance } from './risks.ts';
import { isLeftOut, listPodsToReplace, type RolloutPodSelection, selectPods } from './selection.ts';
import type { RolloutSettings } from './settings.ts';
import { createStabilityTimer, STABLE_MS } from './stability.ts';
import type { RolloutPod, RolloutState } from './state.ts';
import {
  actsOnPod,
  type Eviction,
  type Handover,
  type HandoverStep,
  type RolloutStep,
} from './step.ts';
import { describeTemplateChange, requireIdleController } from './update-strategy.ts';
import {
  describeCompletion,
  describeSidecarsOfNewPods,
  listPlanWarnings,
  warnAboutSlowElection,
  warnAboutUncheckedStop,
} from './warnings.ts';

export interface RolloutDependencies {
  readonly cluster: RolloutClusterClient;
  /** Returns the monotonic time in milliseconds. */
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
  readonly print: (line: string) => void;
  readonly confirm: () => Promise<boolean>;
}

export type RolloutOptions = Omit<
  RolloutSettings,
  'flags' | 'overrides' | 'debugImage' | 'mayStop'
>;

/** Stops a rollout that is unsafe, was declined or has timed out. The command then exits with 1. */
export class RolloutStoppedError extends Error {}

export const POLL_INTERVAL_MS = 2_000;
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
/** If the plan has taken longer than this, the first eviction needs a new inspection. */
const MAX_PLANNING_MS = 1_000;

interface Plan {
  readonly state: RolloutState;
  readonly selection: RolloutPodSelection;
  readonly step: RolloutStep;
  /** Null if no pod needs to be replaced. */
  readonly preflight: Preflight | null;
}

export async function executeRollout(
  options: RolloutOptions,
  dependencies: RolloutDependencies,
): Promise<void> {
  const { cluster, clock, print, confirm } = dependencies;
  const state = await readObservedState(options, dependencies);
  const readMs = clock();
  const plan = await planRollout(state, options, dependencies);
  const { selection, step, preflight } = plan;
  const pending = listPodsToReplace(state, selection);
  print(`statefulset/${options.name} in namespace ${state.namespace}: ${state.summary}`);
  if (selection.isResuming) print(describeResumedRestart(state, selection));
  for (const line of formatPlan(state, selection, step)) print(line);
  if (preflight !== null) for (const line of listPreflightNotes(preflight)) print(line);
  for (const line of listPlanWarnings(state, pending, STABLE_MS)) print(line);
  if (options.dryRun) {
    const veto = actsOnPod(step) ? (await consultSidecar(cluster, step, options)).veto : null;
    if (veto !== null) print(`The rollout cannot proceed yet: ${omitRiskOffers(veto)}`);
    print('This was a dry run. Nothing was changed.');
    return;
  }
  if (step.kind === 'done') return await recordCompletion(state, selection, cluster);
  if (!options.yes && !(await confirm()))
    throw new RolloutStoppedError('the rollout was cancelled; nothing was changed');
  if (startsRestart(options, selection)) await cluster.markRestart(state);
  // A confirmation prompt and `--restart` can also make the first state stale.
  const isFresh = options.yes && !options.restart && clock() - readMs <= MAX_PLANNING_MS;
  await replacePods(plan, isFresh, options, dependencies);
}

/** Throws if an obstacle is known already. This function changes nothing in the cluster. */
async function planRollout(
  state: RolloutState,
  options: RolloutOptions,
  { cluster, print }: RolloutDependencies,
): Promise<Plan> {
  requireIdleController(state, options);
  let selection = selectPods(state, options);
  const [next] = listPodsToReplace(state, selection);
  const facts = next === undefined ? null : await cluster.readPreflightFacts(next);
  if (facts !== null && isRestartOutdated(state, selection, readPlannedTraits(facts))) {
    print('The unfinished restart begins again, because the sidecar of new pods has changed.');
    selection = selectPods(state, options, false);
  }
  const step = chooseNextStep(state, selection);
  if (step.kind === 'refuse') throw createRefusal(step);
  const handovers = listPlannedHandovers(state, selection);
  const handoverObstacles = handovers.length === 0 ? [] : await cluster.checkHandovers(handovers);
  const preflight = facts && { name: options.name, state, selection, facts, handoverObstacles };
  if (preflight !== null) {
    const obstacle = findObstacle(preflight);
    if (obstacle !== null) throw createRefusal(obstacle);
    const denial = describeMissingPermission(preflight, startsRestart(options, selection));
    // A person who may only read can still preview a rollout.
    if (denial !== null && options.dryRun) print(`Warning: you ${denial}.`);
    else if (denial !== null) throw new UsageError(denial);
  }
  return { state, selection, step, preflight };
}

function startsRestart(
  { restart, only }: RolloutOptions,
  { isResuming }: RolloutPodSelection,
): boolean {
  return restart && !isResuming && only === null;
}

/**
 * Polls until the StatefulSet controller has observed the latest spec, and returns the state at
 * that time. Right after an apply, the status still names the previous revision, so outdated pods
 * would appear up to date.
 */
async function readObservedState(
  { timeoutMs }: RolloutOptions,
  { cluster, clock, delay }: RolloutDependencies,
): Promise<RolloutState> {
  const deadlineMs = clock() + timeoutMs;
  do {
    const state = await cluster.readState();
    if (state.isObserved) return state;
    await delay(POLL_INTERVAL_MS);
  } while (clock() < deadlineMs);
  throw createTimeout(timeoutMs, 'the StatefulSet controller has not observed the latest spec');
}

async function recordCompletion(
  state: RolloutState,
  { only }: RolloutPodSelection,
  cluster: RolloutClusterClient,
): Promise<void> {
  if (only === null && state.pods.some(({ awaitsRestart }) => awaitsRestart))
    await cluster.completeRestart(state);
  if (state.record !== null) await cluster.saveRecord(null);
}

async function replacePods(
  { state: first, selection, preflight }: Plan,
  isFresh: boolean,
  options: RolloutOptions,
  { cluster, clock, delay, print }: RolloutDependencies,
): Promise<void> {
  const startMs = clock();
  const report = (message: string): void =>
    print(`[${formatElapsed(clock() - startMs)}] ${message}`);
  const timer = createStabilityTimer(clock);
  let deadlineMs = startMs + options.timeoutMs;
  let evicted = 0;
  let lastReason = '';
  let riskOfferAtMs: number | undefined;
  const warnings = new Set<string>();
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
      if (step.handover) await askForHandover(step.handover, step.reason);
      else reportWait(step.reason);
      continue;
    }
    const { veto, warning } = await consultSidecar(cluster, step, options);
    if (veto === null && step.kind === 'handover') {
      await handOver(step.handover, state);
      continue;
    }
    if (veto === null) reportOnce(warning);
    reportOnce(warnAboutSlowElection(state, step.pod));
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

/** Asks the pod's sidecar. `veto` is the reason to wait, and `warning` names what nobody has checked. */
export async function consultSidecar(
  cluster: RolloutClusterClient,
  step: Eviction | HandoverStep,
  acceptance: RiskAcceptance,
): Promise<{ readonly veto: string | null; readonly warning: string | null }> {
  const { pod, checks } = step;
  // A sidecar may not keep a member without a vote from being repaired.
  if (checks === null) return { veto: null, warning: null };
  const answer = isAccepted(acceptance, 'sidecar-objects') ? null : await cluster.askSidecar(pod);
  const merged = mergeChecks(pod, checks, answer, acceptance);
  const objections = merged.objections.filter(
    ({ name }) => step.kind === 'evict' || name !== 'handover',
  );
  // Waiting does not repair diverged data, which a sidecar can see under constant writes too.
  const diverged = objections.find(
    ({ kind, risk }) => kind === 'failed' && risk === 'data-diverged',
  );
  if (diverged !== undefined) {
    const text = `${pod.name} cannot stop, because its sidecar reports that ${diverged.reason}. Run quorum-probe explain data-diverged for the remedy.`;
    throw createRefusal({ risk: 'data-diverged', text });
  }
  const risks = objections.map(({ risk }) => risk ?? 'sidecar-objects');
  const veto = `the sidecar of ${pod.name} objects, because ${joinReasons(objections)}; if it is wrong, ${offerRisks(...risks)}`;
  return {
    veto: objections.length > 0 ? veto : null,
    warning: warnAboutUncheckedStop(merged.unchecked),
  };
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

function createRefusal(refusal: Refusal): RolloutStoppedError {
  return new RolloutStoppedError(formatRefusal(refusal));
}

function createTimeout(timeoutMs: number, reason: string): RolloutStoppedError {
  return new RolloutStoppedError(
    `timed out after ${formatDuration(timeoutMs)}: ${reason.replace(/\.$/, '')}. Run diagnose to find the cause, and then run rollout again to continue`,
  );
}
