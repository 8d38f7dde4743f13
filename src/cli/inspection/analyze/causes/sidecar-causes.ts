import {
  explainUnreachableSidecars,
  UNREACHABLE_SIDECARS_IMPACT,
} from '../../../../report/findings/peer-sidecars.ts';
import { joinWithAnd } from '../../../../util/pure/lists.ts';
import { readProblemSteps } from '../../../problems/problem-steps.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
} from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

/**
 * Reports sidecars that cannot query each other. `diagnose` need not wait as the sidecar does,
 * because it knows which pods have a running sidecar: two of them should reach each other.
 */
export function findUnreachableSidecars({ profile, members }: AnalysisContext): DiagnosedProblem[] {
  const running = members.filter((member) => member.probe !== null && isInQuorum(member) === true);
  const reporting = running.filter(({ probe }) => probe?.peerSidecars === 'unreachable');
  const isConfirmed = reporting.length > 1;
  const affected = isConfirmed
    ? reporting
    : running.filter((member) => lacksPeerReportInMesh(member, running));
  const [first] = affected;
  if (first === undefined || (!isConfirmed && affected.length < 2)) return [];
  const names = affected.map(({ name }) => name);
  const sidecars = `quorum-probe sidecars of ${joinWithAnd(names)}`;
  const code = 'peer-sidecars-unreachable';
  const explanation = explainUnreachableSidecars(first.probe?.mesh ?? 'unknown');
  return [
    createDiagnosedProblem({
      code,
      certainty: isConfirmed ? 'confirmed' : 'suspected',
      members: names,
      headline: `the ${sidecars} get no reports from their peers`,
      summary: isConfirmed
        ? `The ${sidecars} cannot reach any other sidecar, although the quorum works. ${UNREACHABLE_SIDECARS_IMPACT}`
        : `The ${sidecars} have no reports from their peers. If they run with --ask peers, their port is probably blocked.`,
      evidence: names.map((name) => `${name}: the sidecar has no report from a running sidecar`),
      cause: explanation.cause,
      steps: readProblemSteps({ code, ...explanation }, profile.advice),
    }),
  ];
}

/**
 * Sidecars of earlier releases do not report the results of their requests. Such a sidecar would
 * know that a peer is reachable if the peer's sidecar had answered.
 */
function lacksPeerReportInMesh(
  { probe }: EvaluatedMember,
  running: readonly EvaluatedMember[],
): boolean {
  if (probe?.mesh !== 'istio-sidecar' || probe.peerSidecars !== undefined) return false;
  const addresses = new Set(running.flatMap((member) => member.addresses));
  return probe.peers.entries.some(
    (peer) => peer.reach === 'unknown' && peer.addresses.some((address) => addresses.has(address)),
  );
}
