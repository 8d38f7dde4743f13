import { type EvaluatedMember, isInQuorum } from './evaluate-member.ts';
import { explainLoggedError, type MemberFailureExplanation } from './explanations.ts';

/** Explains why a member is out of the quorum from its server's log. */
export function explainLog(
  member: EvaluatedMember,
  ensembleSize: number,
): MemberFailureExplanation | null {
  const { name, log } = member;
  if (!log?.match) return null;
  const explanation = explainLoggedError(name, log.match);
  if (isInQuorum(member) === false) return explanation;
  // It is unknown whether this member is in the quorum. Report the logged error only if the log or
  // an unready pod suggests an ongoing failure. Skip a single-member ensemble, because its server
  // has no cluster to join.
  const seemsOut = log.state === 'out' || (member.ready === false && !explanation.follows);
  return seemsOut && ensembleSize > 1 ? { ...explanation, certainty: 'suspected' } : null;
}
