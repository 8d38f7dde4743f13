/** Starts a rollout: it checks and prints the plan, and asks for confirmation. */

import { UsageError } from '../../common/input/usage-error.ts';
import { consultSidecar } from './consult-sidecar.ts';
import {
  createRefusal,
  createTimeout,
  POLL_INTERVAL_MS,
  type RolloutDependencies,
  type RolloutOptions,
  RolloutStoppedError,
} from './engine.ts';
import { formatPlan } from './format.ts';
import { chooseNextStep } from './plan.ts';
import { listPlannedHandovers } from './preflight/handovers.ts';
import { listPreflightNotes, readPlannedTraits } from './preflight/notes.ts';
import { describeMissingPermission, findObstacle } from './preflight/obstacles.ts';
import { type Plan, recordCompletion, replacePods } from './replace-pods.ts';
import { describeResumedRestart, isRestartOutdated } from './restart.ts';
import { omitRiskOffers } from './risks.ts';
import { listPodsToReplace, type RolloutPodSelection, selectPods } from './selection.ts';
import { createStabilityTimer, STABLE_MS } from './stability.ts';
import type { RolloutState } from './state.ts';
import { actsOnPod } from './step.ts';
import { requireIdleController } from './update-strategy.ts';
import { listPlanWarnings } from './warnings.ts';

/** If the plan has taken longer than this, the first eviction needs a new inspection. */
const MAX_PLANNING_MS = 1_000;

export async function executeRollout(
  options: RolloutOptions,
  dependencies: RolloutDependencies,
): Promise<void> {
  const { cluster, clock, print, confirm } = dependencies;
  const state = await readSettledState(options, dependencies);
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
 * Reads the state for the plan. Right after a resize or an interrupted rollout, a new pod can cause a
 * refusal that ends by itself. This function polls until that fault ends or has lasted for `STABLE_MS`.
 */
async function readSettledState(
  options: RolloutOptions,
  dependencies: RolloutDependencies,
): Promise<RolloutState> {
  const { clock, delay, print } = dependencies;
  const deadlineMs = clock() + options.timeoutMs;
  const timer = createStabilityTimer(clock);
  let lastReason: string | null = null;
  for (;;) {
    const state = await readObservedState(options, dependencies);
    requireIdleController(state, options);
    if (!state.hasNewPod || clock() >= deadlineMs) return state;
    const step = chooseNextStep(state, selectPods(state, options));
    const delayed = timer.delayUntilStable(step, state);
    if (step.kind !== 'refuse' || delayed.kind !== 'wait') return state;
    if (delayed.reason !== lastReason) print(`Waiting: ${delayed.reason}`);
    lastReason = delayed.reason;
    await delay(POLL_INTERVAL_MS);
  }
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
