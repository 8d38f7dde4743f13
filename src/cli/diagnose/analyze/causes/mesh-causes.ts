import { FINDING_CODES } from '../../../../common/problems/findings.ts';
import { hasTrait } from '../../problems/causes.ts';
import type { AnalysisContext } from '../evaluate-member.ts';
import { hasDirectMeshEvidence, listMemberFindings } from '../member-findings.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** The faults that a proxy's configuration or a test connection shows, and the other findings that they explain. */
export interface MeshCauses {
  /** The faults that keep the members from connecting, whatever else has failed. */
  readonly proven: readonly DiagnosedProblem[];
  readonly suspected: readonly DiagnosedProblem[];
  readonly consequences: readonly DiagnosedProblem[];
  readonly unrelated: readonly DiagnosedProblem[];
}

/** Divides the members' warnings and critical findings by how they relate to the mesh. */
export function classifyMeshCauses(
  context: AnalysisContext,
  failures: readonly DiagnosedProblem[],
): MeshCauses {
  const findings = listMemberFindings(context)
    .map(({ finding }) => finding)
    .filter(hasDirectMeshEvidence);
  const faults = FINDING_CODES.filter(({ code }) =>
    findings.some((finding) => finding.code === code),
  ).flatMap(({ code }) => failures.filter((failure) => failure.code === code));
  // The members lose the quorum at different moments, so some still report the fault as a risk.
  const repeated = faults.filter(
    (fault) =>
      fault.code === 'quorum-at-risk' &&
      faults.some((other) => other !== fault && other.cause === fault.cause),
  );
  const distinct = faults.filter((fault) => !repeated.includes(fault));
  // A port in no Service is always reported as suspected, but it is a confirmed risk while the
  // quorum stands.
  const proven = distinct.filter(({ code }) =>
    findings.some(
      (finding) =>
        finding.code === code &&
        (finding.certainty === 'confirmed' || code === 'port-in-no-service'),
    ),
  );
  const states = failures.filter(
    ({ code }) => proven.length > 0 && hasTrait(code, 'follows-mesh-fault'),
  );
  return {
    proven,
    suspected: distinct.filter((fault) => !proven.includes(fault)),
    consequences: [...repeated, ...states],
    unrelated: failures.filter((cause) => !faults.includes(cause) && !states.includes(cause)),
  };
}
