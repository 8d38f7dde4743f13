import { isOutage } from '../../../common/model/log-schema.ts';
import { createStep } from '../../../common/problems/steps.ts';
import { findLevel, isRoutineLevel } from '../logs/line-kinds.ts';
import type { ServerLog } from '../logs/sources.ts';
import { removeNumbers } from '../logs/tail.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { type MemberFailureExplanation, mergeFailureExplanationsByCode } from './explanations.ts';
import type { DiagnosedProblem } from './schema.ts';

/**
 * Returns the notes that quote log lines without calling them a cause: the errors that a later start
 * or join has dismissed, and the last lines of a log that no signature explains.
 */
export function listLogNotes(servers: readonly ServerLog[]): DiagnosedProblem[] {
  // The notes are merged one by one, because each summary quotes the lines of one server.
  return [...servers.flatMap(quoteDismissedErrors), ...servers.flatMap(quoteLastLines)].flatMap(
    (note) => mergeFailureExplanationsByCode([note]),
  );
}

/** The start or join that dismissed an error may be another server's, so the error is still shown. */
function quoteDismissedErrors({ name, dismissed }: ServerLog): MemberFailureExplanation[] {
  if (dismissed === undefined) return [];
  return [
    {
      member: name,
      code: 'earlier-error',
      title: 'the log shows an error before a later start or join',
      summary: `${describeLog(name)} shows an error before a later start or join: ${joinQuotes(dismissed)}.`,
      cause: 'The server has recovered, or the later lines come from another server.',
      steps:
        name === ''
          ? [
              createStep(
                'check',
                'The input has no pod names, so it was read as the log of one server. If it mixes several servers, pass each log separately.',
              ),
            ]
          : listCauseSteps('earlier-error'),
      evidence: dismissed,
      severity: 'info',
      certainty: 'suspected',
    },
  ];
}

function quoteLastLines(server: ServerLog): MemberFailureExplanation[] {
  const { name, isUp, state, match, advisory, unrecognized = [], tail = [] } = server;
  const isExplained = match !== null && !isOutage(match.signature) && !match.signature.notice;
  if (isUp || isExplained || (advisory !== undefined && state !== 'out')) return [];
  // The tail may hold an earlier or a later repeat of a line that is already quoted.
  const quoted = new Set([...(match?.lines ?? []), ...unrecognized].map(removeNumbers));
  const lines = tail.filter((line) => !quoted.has(removeNumbers(line)));
  // An excerpt from the log of a healthy server has only routine lines, and shows no state.
  const isRoutine = state !== 'out' && lines.every((line) => isRoutineLevel(findLevel(line)));
  if (lines.length === 0 || isRoutine) return [];
  return [
    {
      member: name,
      code: 'last-log-lines',
      title: 'the last lines of the log match no signature',
      summary: `${describeLog(name)} has these lines near its end: ${joinQuotes(lines)}.`,
      cause:
        'The quoted lines may explain a failure, because the log does not show that the server works.',
      steps: listCauseSteps('last-log-lines'),
      evidence: lines,
      severity: 'info',
      certainty: 'suspected',
    },
  ];
}

function describeLog(name: string): string {
  return name === '' ? 'The log' : `The log of ${name}`;
}

function joinQuotes(lines: readonly string[]): string {
  return lines.map((line) => `"${line}"`).join(', ');
}
