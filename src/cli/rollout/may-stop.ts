/** Answers `rollout --may-stop`: whether one pod may be evicted now, for example by a node drain. */

import { isAccepted } from '../../common/problems/rollout-risks.ts';
import { joinStepsWithCommands } from '../../common/problems/steps.ts';
import { consultSidecar } from './consult-sidecar.ts';
import {
  POLL_INTERVAL_MS,
  type RolloutDependencies,
  type RolloutOptions,
  RolloutStoppedError,
} from './engine.ts';
import { describeObstacle, findBlockingObstacle } from './handover/obstacles.ts';
import { chooseNextStep } from './plan.ts';
import { MAX_DRY_RUN_MS } from './preflight/admission-guard.ts';
import { listAdmissionGaps } from './preflight/notes.ts';
import { findRejection, type Preflight } from './preflight/obstacles.ts';
import {
  explainUnreadStatus,
  formatRefusal,
  listPodsWithUnreadStatus,
  type Refusal,
} from './refusals.ts';
import { offerRisks } from './risks.ts';
import { selectPods } from './selection.ts';
import { createStabilityTimer } from './stability.ts';
import type { RolloutState } from './state.ts';
import type { Eviction } from './step.ts';
import { warnAboutRejoining } from './warnings.ts';

/**
 * Resolves if a restart of only this pod would evict it now, and throws a `RolloutStoppedError`
 * otherwise. The function changes nothing, and waits only to see whether a condition lasts.
 */
export async function checkIfPodMayStop(
  name: string,
  options: RolloutOptions,
  { cluster, clock, delay, print }: RolloutDependencies,
): Promise<void> {
  const deny = (reason: string) => new RolloutStoppedError(`${name} may not stop: ${reason}`);
  const refuse = (refusal: Refusal) =>
    new RolloutStoppedError(formatRefusal(refusal, `${name} may not stop`));
  const timer = createStabilityTimer(clock);
  const deadlineMs = clock() + options.timeoutMs;
  let lastReason = '';
  let preflight: Preflight | undefined;
  for (; ; await delay(POLL_INTERVAL_MS)) {
    const state = await cluster.readState();
    const selection = selectPods(state, { ...options, restart: true, only: [name] });
    const step = chooseNextStep(state, selection);
    if (step.kind === 'refuse') throw refuse(step);
    if (step.kind === 'wait' && step.handover) {
      const obstacle = findBlockingObstacle(await cluster.checkHandovers([step.handover]), false);
      if (obstacle !== undefined)
        throw deny(`it runs a primary data server, and ${describeObstacle(obstacle)}`);
      print('This command moves the primary role:');
      for (const line of cluster.formatHandover(step.handover)) print(line);
    }
    if (step.kind !== 'evict')
      throw deny(step.kind === 'wait' ? step.reason : 'it is not selected');
    const doubt = findDoubt(state, options) ?? findMissingCopy(step, options);
    if (doubt !== null) throw deny(doubt);
    const lasting = timer.delayUntilStable(step, state);
    if (lasting.kind === 'wait') {
      if (clock() >= deadlineMs) throw deny(step.precondition ?? lasting.reason);
      if (step.precondition !== lastReason)
        print(`Waiting to see whether this lasts: ${step.precondition}`);
      lastReason = step.precondition ?? '';
      continue;
    }
    if (preflight === undefined) {
      const startMs = clock();
      const facts = await cluster.readPreflightFacts(step.pod);
      preflight = { name: options.name, state, selection, facts, handoverObstacles: [] };
      const rejection = findRejection(preflight);
      if (rejection !== null && !isAccepted(options, rejection.risk)) throw refuse(rejection);
      if (clock() - startMs > MAX_DRY_RUN_MS) continue;
    }
    const { veto, warning } = await consultSidecar(cluster, step, options);
    if (veto !== null) throw deny(veto);
    print(`${name} may stop: ${state.summary}`);
    if (warning !== null) print(warning);
    for (const line of [...listAdmissionGaps(preflight), ...warnAboutRejoining(state)]) print(line);
    return;
  }
}

/**
 * Finds what a rollout tolerates, such as an obstacle for a member that is already out, because its new
 * template may be the remedy and it stops at the first pod that does not rejoin. A drain does neither.
 */
function findDoubt({ rejoinRisks, pods }: RolloutState, options: RolloutOptions): string | null {
  const found = rejoinRisks.find(({ risk, isCertain }) => isCertain && !isAccepted(options, risk));
  if (found !== undefined) {
    const { cause, risk } = found;
    return `a restarted member may not rejoin, because ${cause.headline}. ${joinStepsWithCommands(cause.steps)} To continue anyway, ${offerRisks(risk)}.`;
  }
  const unread = listPodsWithUnreadStatus(pods);
  return unread.length === 0 || isAccepted(options, 'status-unreadable')
    ? null
    : explainUnreadStatus(unread);
}

/** A drained pod may not return soon, so its data needs a copy. A rollout waits for the pod instead. */
function findMissingCopy({ checks }: Eviction, options: RolloutOptions): string | null {
  const risk = 'data-copy-missing';
  const check = checks?.find((one) => one.risk === risk);
  return check === undefined || isAccepted(options, risk)
    ? null
    : `${check.reason}; to continue anyway, ${offerRisks(risk)}`;
}
