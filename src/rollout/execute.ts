/** Runs a rollout: prints the plan, asks for confirmation, and replaces one pod at a time. */

import { UsageError } from '../config/usage-error.ts';
import { formatDuration } from '../model/duration.ts';
import { quoteShellArgument } from '../model/shell.ts';
import { mayHaveQuorum } from '../quorum/ensemble/quorum-model.ts';
import { type RolloutClusterClient, returnUsageErrorOrRethrow } from './cluster.ts';
import { describeMemberRoleOrState, formatElapsed, formatPlan } from './format.ts';
import { chooseNextStep, type RolloutStep } from './plan.ts';
import { explainBlockedRepair, formatRefusal, type Refusal } from './refusals.ts';
import { reviseRecord } from './revision-guard.ts';
import { listPodsToReplace, type RolloutPodSelection, selectPods } from './selection.ts';
import type { RolloutSettings } from './settings.ts';
import type { RolloutPod, RolloutState } from './state.ts';

interface RolloutDependencies {
  readonly cluster: RolloutClusterClient;
  /** Returns the monotonic time in milliseconds. */
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
  readonly print: (line: string) => void;
  readonly confirm: () => Promise<boolean>;
}

export type RolloutOptions = Omit<RolloutSettings, 'flags' | 'overrides' | 'debugImage'>;

/** Stops a rollout that is unsafe, was declined or has timed out. The command then exits with 1. */
export class RolloutStoppedError extends Error {}

const POLL_INTERVAL_MS = 2_000;
/**
 * How long the rollout waits for an evicted pod to be recreated and running. After this time, the
 * rollout inspects all members so that it can report the reason for the delay.
 */
const MAX_REPLACEMENT_WAIT_MS = 60_000;
/**
 * How long a possibly transient condition, such as a member being outside the quorum, must last
 * before the rollout evicts a pod because of it. The duration exceeds a leader election, so that an
 * election does not trigger an eviction.
 */
const PRECONDITION_DURATION_MS = 30_000;
/** The same duration if there is no quorum behind a service mesh, where an election can take longer. */
const MESH_ELECTION_DURATION_MS = 60_000;

const NO_STATUS_WARNING = `Warning: no server responded to a status request, so the rollout cannot detect members that are still syncing data. The members must stay connected for ${formatDuration(PRECONDITION_DURATION_MS)} before each eviction. Set minReadySeconds if they need longer to sync.`;

const NO_BUDGET_WARNING =
  'Warning: no PodDisruptionBudget covers these pods, so a node drain can evict a second member during the rollout. Create one with maxUnavailable: 1.';

const ON_DELETE_PATCH = '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}';

export async function executeRollout(
  options: RolloutOptions,
  dependencies: RolloutDependencies,
): Promise<void> {
  const { cluster, print, confirm } = dependencies;
  const state = await readObservedState(options, dependencies);
  requireOnDelete(state, options);
  const selection = selectPods(state, options);
  const step = chooseNextStep(state, selection);
  if (step.kind === 'refuse') throw createRefusal(step);
  const pending = listPodsToReplace(state, selection);
  print(`statefulset/${options.name} in namespace ${state.namespace}: ${state.summary}`);
  if (selection.isResuming) print('Continuing the restart that is in progress.');
  for (const line of formatPlan(pending, step)) print(line);
  if (!state.hasServerStatus && pending.length > 0) print(NO_STATUS_WARNING);
  if (state.budgets?.length === 0 && pending.length > 0) print(NO_BUDGET_WARNING);
  if (options.dryRun) print('This was a dry run. Nothing was changed.');
  if (options.dryRun) return;
  if (step.kind === 'done') return await removeRecord(state, cluster);
  if (!options.yes && !(await confirm()))
    throw new RolloutStoppedError('the rollout was cancelled; nothing was changed');
  if (options.restart && !selection.isResuming && options.only === null)
    await cluster.markRestart();
  // Reuse the cluster state from above only if there was no confirmation prompt and no `--restart`,
  // because either can make that state stale.
  const freshState = options.yes && !options.restart ? state : null;
  await replacePods(freshState, selection, options, dependencies);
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

function requireOnDelete({ isOnDelete, namespace }: RolloutState, { name }: RolloutOptions): void {
  if (isOnDelete) return;
  throw new UsageError(
    `statefulset/${name} needs updateStrategy OnDelete, because the controller would otherwise replace pods in its own order; use inject --on-delete, or run kubectl patch statefulset ${quoteShellArgument(name)} -n ${quoteShellArgument(namespace)} --type=merge -p '${ON_DELETE_PATCH}'`,
  );
}

async function removeRecord(
  { record }: RolloutState,
  cluster: RolloutClusterClient,
): Promise<void> {
  if (record !== null) await cluster.saveRecord(null);
}

async function replacePods(
  initialState: RolloutState | null,
  selection: RolloutPodSelection,
  options: RolloutOptions,
  { cluster, clock, delay, print }: RolloutDependencies,
): Promise<void> {
  const startMs = clock();
  const report = (message: string): void =>
    print(`[${formatElapsed(clock() - startMs)}] ${message}`);
  const debounce = createDebouncer(clock);
  const hasRejectionLasted = createConditionTimer(clock);
  let deadlineMs = startMs + options.timeoutMs;
  let evicted = 0;
  let lastReason = '';

  function reportWait(reason: string): void {
    if (clock() >= deadlineMs) throw createTimeout(options.timeoutMs, reason);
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

  /** Evicts the pod. Resolves to the reason if the rollout must wait instead. */
  async function evict(pod: RolloutPod, state: RolloutState): Promise<string | null> {
    const rejection = await cluster.evict(pod, state);
    // By default, Kubernetes evicts no unready pod while its budget is exceeded. The budget then
    // stays exceeded, because the broken pods cannot be replaced.
    const blocksRepair = rejection?.isByBudget === true && pod.vote === 'none' && !pod.isReady;
    if (!hasRejectionLasted(blocksRepair ? pod.uid : null, PRECONDITION_DURATION_MS))
      return rejection?.reason ?? null;
    if (!options.acceptedRisks.includes('budget-blocks-repair'))
      throw createRefusal(explainBlockedRepair(pod));
    return (await cluster.evict(pod, state, true))?.reason ?? null;
  }

  for (let state = initialState ?? (await readNextState()); ; state = await readNextState()) {
    if (state instanceof UsageError) {
      reportWait(state.message);
      continue;
    }
    requireOnDelete(state, options);
    const record = reviseRecord(state);
    if (record !== undefined) {
      await cluster.saveRecord(record);
      continue;
    }
    const step = debounce(chooseNextStep(state, selection), state);
    if (step.kind === 'done') {
      await removeRecord(state, cluster);
      report(`The rollout is complete: ${state.summary}`);
      return;
    }
    if (step.kind === 'refuse') throw createRefusal(step);
    if (step.kind === 'wait') {
      reportWait(step.reason);
      continue;
    }
    const rejection = await evict(step.pod, state);
    if (rejection !== null) {
      reportWait(rejection);
      continue;
    }
    const total = evicted + listPodsToReplace(state, selection).length;
    evicted += 1;
    deadlineMs = clock() + options.timeoutMs;
    lastReason = '';
    report(
      `Evicted ${step.pod.name} (${describeMemberRoleOrState(step.pod)}), ${evicted} of ${total}`,
    );
    await waitForReplacement(step.pod);
  }
}

/**
 * Returns a function that tells whether it has been called with the same condition for `durationMs`.
 * A null condition resets it.
 */
function createConditionTimer(
  clock: () => number,
): (condition: string | null, durationMs: number) => boolean {
  let latest: { readonly condition: string | null; readonly sinceMs: number } | undefined;
  return (condition, durationMs) => {
    if (latest?.condition !== condition) latest = { condition, sinceMs: clock() };
    return condition !== null && clock() - latest.sinceMs >= durationMs;
  };
}

/**
 * Returns a function that delays evictions that depend on a possibly transient condition, such as a
 * member being out of the quorum. The function returns a `wait` step until the same pod has been
 * proposed for the same reason for long enough. It delays the refusal `quorum-at-risk` in the same way.
 */
function createDebouncer(
  clock: () => number,
): (step: RolloutStep, state: RolloutState) => RolloutStep {
  const hasLasted = createConditionTimer(clock);
  return (step, { hasMesh, facts, pods }) => {
    const durationMs =
      hasMesh && !mayHaveQuorum(facts) ? MESH_ELECTION_DURATION_MS : PRECONDITION_DURATION_MS;
    // A new server can join before it has resolved its own name and opened its election port.
    if (step.kind === 'refuse' && step.risk === 'quorum-at-risk') {
      return hasLasted(step.risk, PRECONDITION_DURATION_MS)
        ? step
        : { kind: 'wait', reason: 'a member cannot take part in an election yet' };
    }
    if (step.kind !== 'evict' || step.precondition === null) {
      hasLasted(null, durationMs);
      return step;
    }
    // The time starts again if a hung member recovers, because an election can then succeed.
    const hung = pods.filter(({ isHung }) => isHung).map(({ name }) => name);
    if (hasLasted(`${step.pod.uid} ${step.precondition} ${hung}`, durationMs)) return step;
    const reason = `${step.precondition}; ${step.pod.name} will be evicted if this condition lasts for ${formatDuration(durationMs)}`;
    return { kind: 'wait', reason };
  };
}

function createRefusal(refusal: Refusal): RolloutStoppedError {
  return new RolloutStoppedError(formatRefusal(refusal));
}

function createTimeout(timeoutMs: number, reason: string): RolloutStoppedError {
  return new RolloutStoppedError(
    `timed out after ${formatDuration(timeoutMs)}: ${reason.replace(/\.$/, '')}. Run diagnose to find the cause, and then run rollout again to continue`,
  );
}
