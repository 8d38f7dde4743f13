/** Combines the checks that `rollout` has made itself with those of the pod's sidecar. */
import type { RolloutRisk } from '../model/rollout-risks.ts';
import { blocksStop, type StopCheck, toCheckResult } from '../model/stop-checks.ts';
import { type SidecarAnswer, WHOLE_ANSWER } from './sidecar-veto.ts';

export interface MergedChecks {
  /** The sidecar's checks for which the eviction must wait. */
  readonly objections: readonly StopCheck<string>[];
  /** The checks that neither side could make. */
  readonly unchecked: readonly StopCheck<string>[];
}

/** These checks of a sidecar rest on the reports of the other sidecars. */
const COUNTS: readonly string[] = ['quorum', 'other-members', 'confirmed-votes', WHOLE_ANSWER];

export function mergeChecks(
  own: readonly StopCheck[],
  answer: SidecarAnswer | null,
  acceptedRisks: readonly RolloutRisk[],
): MergedChecks {
  const { checks = [], arePeersAlike = true, hasCredentials = false } = answer ?? {};
  const hasPassed = (list: readonly StopCheck<string>[], check: StopCheck<string>): boolean =>
    list.some(({ name, kind }) => name === check.name && kind === 'passed');
  const isAccepted = ({ risk }: StopCheck<string>): boolean =>
    risk !== null && acceptedRisks.includes(risk);

  function objects(check: StopCheck<string>): boolean {
    if (!blocksStop(check) || isAccepted(check)) return false;
    const isUnasked = check.name === WHOLE_ANSWER && toCheckResult(check) === 'unknown';
    if (isUnasked) return true;
    // The members of a split brain count different voters, and a person has accepted that.
    if (COUNTS.includes(check.name) && (!arePeersAlike || acceptedRisks.includes('split-brain')))
      return false;
    // A sidecar of an earlier release does not say whether it objects to an accepted risk.
    if (check.name === WHOLE_ANSWER) return !own.some((one) => blocksStop(one) && isAccepted(one));
    // This command reads the data servers of all pods, whereas a sidecar reads only its own.
    if (check.risk === 'data-copy-missing') return !hasPassed(own, check);
    // This command reads the servers itself. If it cannot, a sidecar with a login should be able to.
    return check.risk !== 'status-unreadable' || (hasCredentials && !hasPassed(own, check));
  }

  const theirs = checks.filter(
    (check) => check.kind !== 'passed' && !own.some(({ name }) => name === check.name),
  );
  const unknown = own.filter(
    (check) => toCheckResult(check) === 'unknown' && !hasPassed(checks, check),
  );
  return {
    objections: checks.filter(objects),
    unchecked: [...unknown, ...theirs].filter((check) => !isAccepted(check)),
  };
}
