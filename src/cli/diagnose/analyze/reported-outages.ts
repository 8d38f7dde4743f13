/** Carries the outages that page into the diagnosis, so that the page and `diagnose` name the same reason. */

import { findRefusal } from '../../../common/model/server-status.ts';
import { FINDING_CODES } from '../../../common/problems/findings.ts';
import {
  OUTAGE_REASON_DESCRIPTIONS,
  OUTAGE_REASONS,
  type OutageReason,
} from '../../../common/problems/outage-reasons.ts';
import type { Steps } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { SYSTEM_OUTAGE_REMEDIES } from '../../../systems/index.ts';
import type { ReportedFinding } from '../collect/sidecar-findings.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
} from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

/** These reasons usually result from failed members, whose own causes then have the remedy. */
const SECONDARY_REASONS: readonly string[] = [
  'replicas-missing',
  'data-unavailable',
  'shard-unavailable',
  'no-primary',
  'leader-stalled',
] satisfies OutageReason[];

/** Returns the reason for which writes fail according to the member's sidecar, or else according to its server. */
function getOutageReason(member: EvaluatedMember): string | undefined {
  const { sidecarState, report } = member;
  const reported = hasRefusalEnded(member) ? undefined : sidecarState?.writesBlockedBy;
  return sidecarState?.writesFailing ?? report?.quorum.writesBlockedBy ?? reported;
}

/** `diagnose` queries the server after the sidecar, so an answer without the refusal is the newer evidence. */
function hasRefusalEnded({ server, sidecarFindings = [] }: EvaluatedMember): boolean {
  return (
    sidecarFindings.some(({ code }) => code === 'server-rejects-work') &&
    server?.state === 'serving' &&
    server.replication?.role !== 'unknown' &&
    !findRefusal(server)
  );
}

export function listOutageReasons(members: readonly EvaluatedMember[]): string[] {
  return [...new Set(members.flatMap((member) => getOutageReason(member) ?? []))];
}

/** Returns true if the member's finding with this code is the one that makes writes fail. */
export function blocksWrites(code: string, member: EvaluatedMember): boolean {
  const writes = FINDING_CODES.find((one) => one.code === code)?.writes;
  const reason = getOutageReason(member);
  if (writes !== 'by-refusal')
    return writes !== undefined && 'reason' in writes && writes.reason === reason;
  return (
    reason !== undefined &&
    (code === 'server-rejects-connections') === (reason === 'connections-refused')
  );
}

/** Returns true if the cause reports a shard without a primary. Only the servers' status shows where its copies are. */
export function reportsUnavailableShard(
  { code, members: names }: DiagnosedProblem,
  members: readonly EvaluatedMember[],
): boolean {
  return members.some(
    (member) =>
      names.includes(member.name) &&
      blocksWrites(code, member) &&
      getOutageReason(member) === 'shard-unavailable',
  );
}

/** Returns true if the cause blocks writes, and the repair of another member would not end that. */
export function isIndependentOutage(
  { code, members: names }: DiagnosedProblem,
  { members }: AnalysisContext,
): boolean {
  return members.some(
    (member) =>
      names.includes(member.name) &&
      blocksWrites(code, member) &&
      !SECONDARY_REASONS.includes(getOutageReason(member) ?? ''),
  );
}

/** Makes a finding that blocks writes critical. */
export function applyOutageReason<Finding extends ReportedFinding>(
  finding: Finding,
  member: EvaluatedMember,
): Finding {
  return blocksWrites(finding.code, member) ? { ...finding, severity: 'critical' } : finding;
}

/** Leaves out the steps for the server's other refusals, if the one that blocks writes has steps of its own. */
export function selectOutageSteps(steps: Steps, code: string, member: EvaluatedMember): Steps {
  const isOutage = (topic = ''): boolean => Object.hasOwn(SYSTEM_OUTAGE_REMEDIES, topic);
  const reason = getOutageReason(member);
  return blocksWrites(code, member) && isOutage(reason)
    ? steps.filter(({ topic }) => topic === reason || !isOutage(topic))
    : steps;
}

/** Applies the condition of QuorumLost: a sidecar reports the loss, and none is steadily in a quorum. */
export function isQuorumLossReported(members: readonly EvaluatedMember[]): boolean {
  return (
    members.some(({ sidecarState }) => sidecarState?.lost) &&
    members.every(({ probe, sidecarState }) => probe?.inQuorum !== true || sidecarState?.lost)
  );
}

/** Reports the outages that no current finding shows. A recurring failure can pause while `diagnose` runs. */
export function findUnseenOutages({ members, hasQuorum }: AnalysisContext): DiagnosedProblem[] {
  const isShown = (member: EvaluatedMember): boolean =>
    [...(member.report?.findings ?? []), ...(member.sidecarFindings ?? [])].some(({ code }) =>
      blocksWrites(code, member),
    );
  const outages = listOutageReasons(members).flatMap((reason) => {
    const reporting = members.filter((member) => getOutageReason(member) === reason);
    const known = OUTAGE_REASONS.find((one) => one === reason);
    const clause = known === undefined ? 'writes fail' : OUTAGE_REASON_DESCRIPTIONS[known];
    return reporting.some(isShown) ? [] : describeOutage(reason, clause, reporting);
  });
  if (!hasQuorum || !isQuorumLossReported(members)) return outages;
  const reporting = members.filter(({ sidecarState }) => sidecarState?.lost);
  return [
    ...outages,
    describeOutage('no-majority', 'the members keep losing their quorum', reporting),
  ];
}

function describeOutage(
  reason: string,
  clause: string,
  reporting: readonly EvaluatedMember[],
): DiagnosedProblem {
  const names = reporting.map(({ name }) => name);
  return createDiagnosedProblem({
    code: 'reported-outage',
    certainty: 'suspected',
    members: names,
    headline: `a sidecar reports that ${clause}`,
    summary: `The quorum-probe sidecar of ${joinWithAnd(names)} reports that ${clause}.`,
    cause:
      'The failure comes and goes, or it has just ended. The sidecar watches continuously, whereas diagnose sees only a few seconds.',
    steps: listCauseSteps('reported-outage', { REASON: reason }),
    evidence: names.map((name) => `${name}: the sidecar reports the outage ${reason}`),
  });
}

function hasServerStatus({ report, server, probe, sidecarState }: EvaluatedMember): boolean {
  const states = [(server ?? report?.asked.server)?.state, sidecarState?.serverState];
  return (
    probe?.evidence === 'server' ||
    probe?.fault !== undefined ||
    states.some((state) => state !== undefined && state !== 'unknown' && state !== 'unauthorized')
  );
}

/** Says so if neither `diagnose` nor a sidecar has the status of a server that may take the writes. */
export function describeUncheckedWrites(members: readonly EvaluatedMember[]): string[] {
  const running = members.filter((member) => isInQuorum(member) !== false);
  const unchecked = running.filter((member) => !hasServerStatus(member));
  const isPrimaryChecked = running.some(
    (member) => hasServerStatus(member) && (member.report?.quorum.primary ?? member.probe?.primary),
  );
  if (unchecked.length === 0 || isPrimaryChecked) return [];
  const subject =
    unchecked.length === running.length
      ? 'the servers'
      : joinWithAnd(unchecked.map(({ name }) => name));
  return [`writes were not checked, because the status of ${subject} was not read`];
}
