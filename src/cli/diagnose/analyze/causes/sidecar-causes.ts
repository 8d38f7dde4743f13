import {
  explainUnreachableSidecars,
  UNREACHABLE_SIDECARS_IMPACT,
} from '../../../../agent/report/findings/peer-sidecars.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { readProblemSteps } from '../../problems/problem-steps.ts';
import { type AnalysisContext, createDiagnosedProblem, isInQuorum } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

/**
 * Reports sidecars that cannot query each other. `diagnose` need not wait as the sidecar does,
 * because it knows which pods have a running sidecar: two of them should reach each other.
 */
export function findUnreachableSidecars({ profile, members }: AnalysisContext): DiagnosedProblem[] {
  const running = members.filter((member) => member.probe !== null && isInQuorum(member) === true);
  const affected = running.filter(({ probe }) => probe?.peerSidecars === 'unreachable');
  const [first] = affected;
  if (first === undefined || affected.length < 2) return [];
  const names = affected.map(({ name }) => name);
  const sidecars = `quorum-probe sidecars of ${joinWithAnd(names)}`;
  const code = 'peer-sidecars-unreachable';
  const explanation = explainUnreachableSidecars(first.probe?.mesh ?? 'unknown');
  return [
    createDiagnosedProblem({
      code,
      certainty: 'confirmed',
      members: names,
      headline: `the ${sidecars} get no reports from their peers`,
      summary: `The ${sidecars} cannot reach any other sidecar, although the quorum works. ${UNREACHABLE_SIDECARS_IMPACT}`,
      evidence: names.map((name) => `${name}: the sidecar has no report from a running sidecar`),
      cause: explanation.cause,
      steps: readProblemSteps({ code, ...explanation }, profile.advice),
    }),
  ];
}
