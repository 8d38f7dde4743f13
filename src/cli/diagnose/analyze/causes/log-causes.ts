import { createStep, hasAction } from '../../../../common/problems/steps.ts';
import type { ContainerState } from '../../collect/collection.ts';
import { findLevel, isRoutineLevel } from '../../logs/line-kinds.ts';
import { reportsFailure, summarizeMessage } from '../../logs/notable-messages.ts';
import type { LogErrorMatch } from '../../logs/scanner.ts';
import {
  isAboutSameFile,
  isCommandError,
  isLauncherError,
  isRejectedSetting,
  isSeriousCommandError,
  isSetupScriptLine,
} from '../../logs/start-errors.ts';
import { isExitMessage, removeNumbers } from '../../logs/tail.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { hasExitedWithError } from '../containers.ts';
import {
  type EvaluatedMember,
  findServerContainerState,
  isCrashLooping,
  isInQuorum,
  isMemberDown,
} from '../evaluate-member.ts';
import {
  explainLoggedError,
  type MemberFailureExplanation,
  mergeFailureExplanationsByCode,
} from '../explanations.ts';
import type { DiagnosedProblem } from '../schema.ts';

export interface LogExplanation extends MemberFailureExplanation {
  /** An earlier error after which the start script continued. It becomes a separate problem. */
  readonly survivedError?: string | undefined;
}

/** Explains why a member is out of the quorum from its server's log. */
export function explainLog(member: EvaluatedMember, ensembleSize: number): LogExplanation | null {
  const { name, log } = member;
  if (log === null) return null;
  const { match, unrecognized, notable } = log;
  const isDown = isMemberDown(member);
  const server = findServerContainerState(member);
  const hasExited = isDown && server !== undefined && hasExitedWithError(server);
  // The error that ended a server outranks an earlier symptom, unless both are the same message.
  const isEarlierSymptom =
    match?.signature.symptom && !match.lines.some((line) => unrecognized?.includes(line));
  const isOutranked = match === null || match.signature.notice || (isDown && isEarlierSymptom);
  if (unrecognized !== undefined && isOutranked) {
    const isFailing = isInQuorum(member) === false || member.ready === false;
    // A server that still runs may log errors because of a fault elsewhere.
    return isFailing
      ? { ...explainUnrecognizedError(name, unrecognized, isDown, hasExited), follows: !isDown }
      : null;
  }
  const lastWords = server && isDown && isOutranked ? explainLastWords(name, server, log) : null;
  if (lastWords !== null) return lastWords;
  if (match === null) {
    if (notable === undefined || !reportsFailure(notable)) return null;
    const isOut = isInQuorum(member) === false && log.state !== 'joined';
    return isOut ? { ...explainUnrecognizedError(name, notable, false), follows: true } : null;
  }
  const explanation = addUnrecognizedError(
    addRejectedSetting(explainMatch(name, match, ensembleSize > 1), hasExited ? log.tail : []),
    unrecognized,
  );
  if (isInQuorum(member) === false || isCrashLooping(member)) return explanation;
  // This member may be in the quorum. Report the logged error only if the log or an unready pod
  // suggests an ongoing failure. A member whose sockets show it in the quorum gets here only if its
  // leader misses it or its server does not answer, which suggests the same. Skip a single-member
  // ensemble, because its server has no cluster to join.
  const isDoubted = member.ready === false || isInQuorum(member) === true;
  const seemsOut = log.state === 'out' || (isDoubted && !explanation.follows);
  return seemsOut && ensembleSize > 1 ? { ...explanation, certainty: 'suspected' } : null;
}

/** Explains why a container exits, from the known or the last error in its log. */
export function explainExit(
  member: string,
  container: ContainerState,
  log: EvaluatedMember['dataLog'],
): LogExplanation | null {
  if (log === undefined) return null;
  const { match, unrecognized } = log;
  if (match !== null && !match.signature.symptom && !match.signature.notice)
    return addRejectedSetting(explainMatch(member, match, true), log.tail);
  return unrecognized === undefined
    ? explainLastWords(member, container, log)
    : explainUnrecognizedError(member, unrecognized, hasExitedWithError(container));
}

/** A server that exits because of a setting often names it only in the lines after the error. */
function addRejectedSetting(
  explanation: LogExplanation,
  tail: readonly string[] = [],
): LogExplanation {
  const { steps, evidence } = explanation;
  const at = tail.lastIndexOf(evidence.at(-1) ?? '');
  if (at < 0 || !hasAction(steps, 'change-setting')) return explanation;
  const later = tail
    .slice(at + 1)
    .filter((line) => !isExitMessage(line) && !isRoutineLevel(findLevel(line)));
  return { ...explanation, evidence: [...evidence, ...later] };
}

/** Some servers give the reason for their exit in a line that has no level, or the level of a warning. */
function explainLastWords(
  member: string,
  container: ContainerState,
  { match, tail = [] }: NonNullable<EvaluatedMember['log']>,
): LogExplanation | null {
  const line = tail.findLast((one) => !isExitMessage(one));
  // The log of a running container ends with the lines of its new start.
  if (line === undefined || container.isRunning || !hasExitedWithError(container)) return null;
  const isKnown = match?.lines.some((known) => removeNumbers(known) === removeNumbers(line));
  if (isKnown || isRoutineLevel(findLevel(line))) return null;
  return { ...explainUnrecognizedError(member, [line], true), evidence: tail, follows: false };
}

/** Explains a known error, and records an error of the start script that preceded it. */
export function explainMatch(
  member: string,
  match: LogErrorMatch,
  hasPeers: boolean,
): LogExplanation {
  const { signature, lines } = match;
  const known = explainLoggedError(member, match, hasPeers);
  if (signature.advisory) return { ...known, severity: 'warning' };
  return signature.symptom ? known : { ...known, survivedError: findSurvivedError(lines) };
}

/** A single line is the failure itself, even if a command printed it. */
function findSurvivedError([first = '', ...later]: readonly string[]): string | undefined {
  return later.length > 0 && isSeriousCommandError(first) ? first : undefined;
}

function explainSurvivedError(member: string, line: string): MemberFailureExplanation {
  return {
    member,
    code: 'start-failed',
    title: `the start script continued after an error: ${line}`,
    summary: `The start script${member === '' ? '' : ` of ${member}`} logs an error and continues: ${line}`,
    cause: 'A command failed without ending the script. The later failure may be unrelated to it.',
    steps: [
      createStep(
        'check',
        'If working members log the same line, ignore it. Otherwise, check whether the command provides a file or a setting that the later error names.',
      ),
    ],
    evidence: [line],
    severity: 'warning',
    certainty: 'suspected',
  };
}

function explainUnpreparedFile(member: string, line: string): MemberFailureExplanation {
  return {
    ...explainSurvivedError(member, line),
    title: `the start script fails on a file that is needed later: ${line}`,
    cause:
      'A command failed without ending the script, and the later failure names the same file or directory.',
    steps: [
      createStep(
        'configure',
        'Correct this error first. Check that the quoted path is mounted, and that the container has the permission to read or write it.',
      ),
    ],
    severity: 'critical',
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
      steps: [
        createStep(
          'check',
          "Check the class path, the JVM options and the Java version against the error, and check that no volume hides the server's files.",
        ),
      ],
      certainty: 'confirmed',
    };
  }
  const script = `The image's setup script${member === '' ? '' : ` in ${member}`}`;
  if (isRejectedSetting(first)) {
    return {
      ...common,
      title: `the image's setup script rejects a setting: ${first}`,
      summary: `${script} rejects a setting, and the log shows no later start of the server.`,
      cause: 'An environment variable is missing, or has a value that the script does not accept.',
      steps: [
        createStep(
          'change-template',
          "Correct the setting that the quoted line describes, in the container's environment or in the chart's values. The image's documentation lists the accepted values.",
        ),
      ],
      certainty: 'suspected',
    };
  }
  if (isSetupScriptLine(first)) {
    return {
      ...common,
      title: `the image's setup script fails: ${first}`,
      summary: `${script} logs an error, and the log shows no later start of the server.`,
      cause: 'The script does not accept a setting, or one of its steps has failed.',
      steps: [
        createStep(
          'check',
          "Check the setting, file or host that the quoted line names against the container's environment and the image's documentation.",
        ),
      ],
      certainty: 'suspected',
    };
  }
  if (!isCommandError(first)) return null;
  return {
    ...common,
    title: `a command of the start script fails: ${first}`,
    summary: `The start script${member === '' ? '' : ` of ${member}`} logs an error: ${first}`,
    cause:
      'The script probably ended at this command, because the log shows no later start of the server.',
    steps: listCauseSteps('start-failed'),
    certainty: 'suspected',
  };
}

/** Returns true for an explanation that quotes a log line instead of naming a known error. */
export function isQuotedError({ code }: Pick<DiagnosedProblem, 'code'>): boolean {
  return code === 'unrecognized-error' || code === 'start-failed';
}

/** Merges explanations by code, but never attributes one member's log line to another member. */
export function mergeExplanationsByQuote(
  explanations: readonly LogExplanation[],
): DiagnosedProblem[] {
  const failures = explanations.map(({ survivedError: _, ...failure }) => failure);
  const earlier = explanations.flatMap(({ member, survivedError, evidence }) => {
    if (survivedError === undefined) return [];
    return isAboutSameFile(survivedError, evidence)
      ? explainUnpreparedFile(member, survivedError)
      : explainSurvivedError(member, survivedError);
  });
  const origins = earlier.filter(({ severity }) => severity === 'critical');
  const warnings = earlier.filter((one) => !origins.includes(one));
  const groups = Map.groupBy([...origins, ...failures, ...warnings], (one) =>
    isQuotedError(one) ? removeNumbers(one.title) : one.code,
  );
  return [...groups.values()].flatMap((group) => mergeFailureExplanationsByCode(group));
}

/**
 * Reports an error that no signature explains. `lines` ends with the root exception, if any. After a
 * fatal error the server does not run, but its process may not have exited.
 */
export function explainUnrecognizedError(
  member: string,
  lines: readonly string[],
  isFatal: boolean,
  hasExited = isFatal,
): LogExplanation {
  const [first = '', ...rest] = lines;
  const decisive = rest.length > 0 && isCommandError(first) ? rest : lines;
  const survivedError = isFatal ? findSurvivedError(lines) : undefined;
  const failedStart = isFatal ? explainFailedStart(member, decisive) : null;
  if (failedStart !== null) return { ...failedStart, survivedError };
  const message = summarizeMessage(decisive);
  const common = {
    member,
    survivedError,
    code: 'unrecognized-error',
    steps: listCauseSteps('unrecognized-error'),
    evidence: lines,
    // Even an error that ends a server can result from a fault elsewhere.
    certainty: 'suspected',
  } as const;
  return hasExited
    ? {
        ...common,
        title: `the server exits with "${message}"`,
        summary: `The server${member === '' ? '' : ` in ${member}`} exits with this error: ${lines.at(-1)}`,
        cause: 'The quoted error has ended the server. No signature explains it further.',
      }
    : {
        ...common,
        title: `the log shows "${message}"`,
        summary: `The log${member === '' ? '' : ` of ${member}`} shows an error that is not recognized: ${lines.at(-1)}`,
        cause:
          'The quoted error may be the cause, but no signature matches it, and the log does not show that it stopped the server.',
      };
}

function addUnrecognizedError(
  explanation: LogExplanation,
  lines: readonly string[] | undefined,
): LogExplanation {
  if (lines === undefined) return explanation;
  return {
    ...explanation,
    summary: `${explanation.summary} It then shows a fatal error that is not recognized: ${lines.at(-1)}`,
    evidence: [...new Set([...explanation.evidence, ...lines])],
  };
}
