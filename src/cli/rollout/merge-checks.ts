/** Combines the checks that `rollout` has made itself with those of the pod's sidecar. */

import {
  blocksStop,
  isAboutData,
  type StopCheck,
  toCheckResult,
} from '../../common/model/stop-checks.ts';
import { isAccepted, type RiskAcceptance } from '../../common/problems/rollout-risks.ts';
import type { SidecarAnswer } from './sidecar-veto.ts';
import type { RolloutPod } from './state.ts';

interface MergedChecks {
  /** The sidecar's checks for which the eviction must wait. */
  readonly objections: readonly StopCheck<string>[];
  /** The checks that neither side could make. */
  readonly unchecked: readonly StopCheck<string>[];
}

/** These checks of a sidecar rest on the reports of the other sidecars. */
const COUNTS: readonly string[] = ['quorum', 'other-members', 'confirmed-votes'];

/** A check of the data can stay unknown although the status was read. The second check of each pair shows that it was. */
const STATUS_CHECKS: ReadonlyMap<string, string> = new Map([
  ['data-copy', 'server-status'],
  ['same-data', 'confirmed-votes'],
]);

/** A check of the sidecar that blocks the stop, with what `rollout` knows itself. */
interface Objection {
  readonly pod: RolloutPod;
  readonly check: StopCheck<string>;
  readonly answer: SidecarAnswer;
  readonly own: readonly StopCheck[];
  readonly acceptance: RiskAcceptance;
}

/** The reasons for which `rollout` disregards an objection. Any one suffices. */
const EXCEPTIONS: readonly ((objection: Objection) => boolean)[] = [
  isRiskAccepted,
  isCountUnreliable,
  isDataKnownBetter,
  isStatusNotNeeded,
  awaitsFailedServer,
];

function isRiskAccepted({ check, acceptance }: Objection): boolean {
  return isAccepted(acceptance, check.risk);
}

/** A sidecar misses the reports of unlike peers, and the members of a split brain count different voters. */
function isCountUnreliable({ check, answer, acceptance }: Objection): boolean {
  return (
    COUNTS.includes(check.name) && (!answer.arePeersAlike || isAccepted(acceptance, 'split-brain'))
  );
}

/** This command reads the data servers of all pods, whereas a sidecar reads at most its own. */
function isDataKnownBetter({ check, own }: Objection): boolean {
  if (!isAboutData(check)) return false;
  if (check.kind === 'pending')
    return own.some((one) => one.name === check.name && !blocksStop(one));
  return check.name === 'data-copy' && hasPassed(own, check.name);
}

/** This command reads the servers itself. If it cannot, a sidecar with a login should be able to. */
function isStatusNotNeeded({ check, own, answer }: Objection): boolean {
  const name = STATUS_CHECKS.get(check.name) ?? check.name;
  return check.risk === 'status-unreadable' && (!answer.hasCredentials || hasPassed(own, name));
}

/** A sidecar waits for its own failed server, whereas this command has asked the other servers. */
function awaitsFailedServer({ check, pod }: Objection): boolean {
  return check.risk === 'status-unreadable' && pod.serving === false;
}

function hasPassed(checks: readonly StopCheck<string>[], name: string): boolean {
  return checks.some((check) => check.name === name && check.kind === 'passed');
}

export function mergeChecks(
  pod: RolloutPod,
  own: readonly StopCheck[],
  answer: SidecarAnswer | null,
  acceptance: RiskAcceptance,
): MergedChecks {
  const checks = answer?.checks ?? [];
  const isExcepted = (check: StopCheck<string>): boolean =>
    answer !== null &&
    EXCEPTIONS.some((applies) => applies({ pod, check, answer, own, acceptance }));
  const theirs = checks.filter(
    (check) => check.kind !== 'passed' && !own.some(({ name }) => name === check.name),
  );
  const unknown = own.filter(
    (check) => toCheckResult(check) === 'unknown' && !hasPassed(checks, check.name),
  );
  return {
    objections: checks.filter((check) => blocksStop(check) && !isExcepted(check)),
    unchecked: [...unknown, ...theirs].filter(({ risk }) => !isAccepted(acceptance, risk)),
  };
}
