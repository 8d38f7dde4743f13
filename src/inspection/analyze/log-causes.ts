import { reportsFailure, summarizeMessage } from '../../logs/notable-messages.ts';
import type { LogErrorMatch } from '../../logs/scanner.ts';
import { isCommandError, isLauncherError, isSeriousCommandError } from '../../logs/start-errors.ts';
import { removeNumbers } from '../../logs/tail.ts';
import { groupBy } from '../../model/collections.ts';
import { type EvaluatedMember, isInQuorum, isMemberDown } from './evaluate-member.ts';
import {
  explainLoggedError,
  type MemberFailureExplanation,
  mergeFailureExplanationsByCode,
} from './explanations.ts';
import type { DiagnosedProblem } from './schema.ts';

/** Explains why a member is out of the quorum from its server's log. */
export function explainLog(
  member: EvaluatedMember,
  ensembleSize: number,
): MemberFailureExplanation | null {
  const { name, log } = member;
  if (log === null) return null;
  const { match, unrecognized, notable } = log;
  const isDown = isMemberDown(member);
  // The error that ended a server outranks an earlier symptom, unless both are the same message.
  const isEarlierSymptom =
    match?.signature.symptom && !match.lines.some((line) => unrecognized?.includes(line));
  const isOutranked = match === null || match.signature.notice || (isDown && isEarlierSymptom);
  if (unrecognized !== undefined && isOutranked) {
    const isFailing = isInQuorum(member) === false || member.ready === false;
    // A server that still runs may log errors because of a fault elsewhere.
    return isFailing
      ? { ...explainUnrecognizedError(name, unrecognized, isDown), follows: !isDown }
      : null;
  }
  if (match === null) {
    if (notable === undefined || !reportsFailure(notable)) return null;
    const isOut = isInQuorum(member) === false && log.state !== 'joined';
    return isOut ? { ...explainUnrecognizedError(name, notable, false), follows: true } : null;
  }
  const explanation = addUnrecognizedError(
    explainMatch(name, match, ensembleSize > 1),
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

/** Explains a known error, or the failure of the start script that preceded it. */
export function explainMatch(
  member: string,
  match: LogErrorMatch,
  hasPeers: boolean,
): MemberFailureExplanation {
  const { signature, lines } = match;
  const known = explainLoggedError(member, match, hasPeers);
  if (signature.advisory) return { ...known, severity: 'warning' };
  // A single line is the signature's own, even if a command printed it.
  const origin = lines.length > 1 && !signature.symptom ? explainFailedStart(member, lines) : null;
  if (origin === null || !isCommandError(lines[0] ?? '')) return known;
  return {
    ...origin,
    title: `${origin.title} (followed by ${signature.code})`,
    remedy: `${origin.remedy} If working members log the same line, run quorum-probe explain ${signature.code} for the later error.`,
  };
}

/** Returns null unless the first line is an error of the start script or of the Java launcher. */
function explainFailedStart(
  member: string,
  lines: readonly string[],
): MemberFailureExplanation | null {
  const [first = ''] = lines;
  const common = { member, code: 'start-failed', evidence: lines } as const;
  if (isLauncherError(first)) {
    return {
      ...common,
      title: `the JVM cannot start the server: ${summarizeMessage(lines)}`,
      summary: `The JVM${member === '' ? '' : ` in ${member}`} exits before the server runs.`,
      cause: 'The image, a mount or the java command does not provide what the quoted error names.',
      remedy:
        "Check the class path, the JVM options and the Java version against the error, and check that no volume hides the server's files.",
      certainty: 'confirmed',
    };
  }
  // Any command can end a script, but only a serious error explains what fails after it.
  if (!(lines.length === 1 ? isCommandError(first) : isSeriousCommandError(first))) return null;
  return {
    ...common,
    title: `a command of the start script fails: ${first}`,
    summary: `The start script${member === '' ? '' : ` of ${member}`} logs an error: ${first}`,
    cause:
      'This is the first failure of the start, so any later error is probably its consequence.',
    remedy:
      "Check the quoted command in the container's script, and the program, file or variable that it needs.",
    certainty: 'suspected',
  };
}

/** Returns true for an explanation that quotes a log line instead of naming a known error. */
export function isQuotedError({ code }: MemberFailureExplanation): boolean {
  return code === 'unrecognized-error' || code === 'start-failed';
}

/** Merges explanations by code, but never attributes one member's log line to another member. */
export function mergeExplanationsByQuote(
  explanations: readonly MemberFailureExplanation[],
): DiagnosedProblem[] {
  const groups = groupBy(explanations, (one) =>
    isQuotedError(one) ? removeNumbers(one.title) : one.code,
  );
  return [...groups.values()].flatMap((group) => mergeFailureExplanationsByCode(group));
}

/** Reports an error that no signature explains. `lines` ends with the root exception, if any. */
export function explainUnrecognizedError(
  member: string,
  lines: readonly string[],
  isFatal: boolean,
): MemberFailureExplanation {
  const [first = '', ...rest] = lines;
  const startsHarmlessly =
    rest.length > 0 && isCommandError(first) && !isSeriousCommandError(first);
  const decisive = startsHarmlessly ? rest : lines;
  const failedStart = isFatal ? explainFailedStart(member, decisive) : null;
  if (failedStart !== null) return failedStart;
  return {
    member,
    code: 'unrecognized-error',
    title: `the log shows "${summarizeMessage(decisive)}"`,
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
