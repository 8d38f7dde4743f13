import { type EvaluatedMember, isInQuorum, isMemberDown } from './evaluate-member.ts';
import { explainLoggedError, type MemberFailureExplanation } from './explanations.ts';

/** Explains why a member is out of the quorum from its server's log. */
export function explainLog(
  member: EvaluatedMember,
  ensembleSize: number,
): MemberFailureExplanation | null {
  const { name, log } = member;
  if (log === null) return null;
  const { match, unrecognized } = log;
  if (unrecognized !== undefined && (match === null || match.signature.notice)) {
    const isFailing = isInQuorum(member) === false || member.ready === false;
    // A server that still runs may log errors because of a fault elsewhere.
    const follows = !isMemberDown(member);
    return isFailing ? { ...explainUnrecognizedError(name, unrecognized), follows } : null;
  }
  if (match === null) return null;
  const explanation = addUnrecognizedError(
    explainLoggedError(name, match, ensembleSize > 1),
    unrecognized,
  );
  if (isInQuorum(member) === false) return explanation;
  // This member may be in the quorum. Report the logged error only if the log or an unready pod
  // suggests an ongoing failure. A member whose sockets show it in the quorum gets here only if its
  // leader misses it or its server does not answer, which suggests the same. Skip a single-member
  // ensemble, because its server has no cluster to join.
  const isDoubted = member.ready === false || isInQuorum(member) === true;
  const seemsOut = log.state === 'out' || (isDoubted && !explanation.follows);
  return seemsOut && ensembleSize > 1 ? { ...explanation, certainty: 'suspected' } : null;
}

/** Reports an error that no signature explains. `lines` ends with the root exception, if any. */
export function explainUnrecognizedError(
  member: string,
  lines: readonly string[],
): MemberFailureExplanation {
  return {
    member,
    code: 'unrecognized-error',
    title: 'the log shows an error that is not recognized',
    summary: `The log${member === '' ? '' : ` of ${member}`} shows an error that is not recognized: ${lines.at(-1)}`,
    cause: 'No signature matches the quoted lines, so they may or may not be the cause.',
    remedy:
      "Read the log around the quoted lines, and look up the error in the server's documentation.",
    evidence: lines,
    certainty: 'suspected',
  };
}

function addUnrecognizedError(
  explanation: MemberFailureExplanation,
  lines: readonly string[] | undefined,
): MemberFailureExplanation {
  if (lines === undefined) return explanation;
  return {
    ...explanation,
    summary: `${explanation.summary} It then shows a fatal error that is not recognized: ${lines.at(-1)}`,
    evidence: [...new Set([...explanation.evidence, ...lines])],
  };
}
