import type { Steps } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { LogErrorMatch } from '../logs/scanner.ts';
import { readLogSteps } from '../problems/problem-steps.ts';
import { createDiagnosedProblem } from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

/** The reason why one member is failing, according to its pod status, events or log. */
export interface MemberFailureExplanation
  extends Pick<DiagnosedProblem, 'code' | 'summary' | 'cause' | 'steps' | 'evidence'>,
    Partial<Pick<DiagnosedProblem, 'severity' | 'certainty' | 'follows'>> {
  /**
   * The pod's name. The name is empty if the explanation comes from a `--log` file whose lines do
   * not name their pod.
   */
  readonly member: string;
  /**
   * A short description for the first line of the `diagnose` output, such as "the pod cannot be
   * scheduled".
   */
  readonly title: string;
}

/**
 * Explains a known log line. A notice, such as standalone mode, is a confirmed fault only if the
 * server is known to be one of several members.
 */
export function explainLoggedError(
  member: string,
  { signature, lines }: LogErrorMatch,
  hasPeers: boolean,
): MemberFailureExplanation {
  const { code, title, cause, symptom = false, suspected, notice } = signature;
  const mayBeIntended = notice === true && !hasPeers;
  return {
    member,
    code,
    title,
    summary: `The log${member === '' ? '' : ` of ${member}`} shows that ${title}.`,
    cause,
    steps: fillInLoggedNumber(readLogSteps(signature), lines),
    evidence: lines,
    severity: mayBeIntended ? 'warning' : 'critical',
    certainty: symptom || suspected || mayBeIntended ? 'suspected' : 'confirmed',
    follows: symptom,
  };
}

/** Only digits reach a command, so a log cannot add anything else to it. A leading zero would mean octal to a shell. */
function fillInLoggedNumber(steps: Steps, lines: readonly string[]): Steps {
  const number = lines
    .at(-1)
    ?.match(/\b[1-9]\d*\b/g)
    ?.at(-1);
  if (number === undefined) return steps;
  return steps.map(({ commands, ...step }) => ({
    ...step,
    ...(commands && { commands: commands.map((one) => one.replaceAll('{number}', number)) }),
  }));
}

/**
 * Merges the explanations that have the same problem code, such as `oom-killed`, into one cause
 * that lists all affected members.
 */
export function mergeFailureExplanationsByCode(
  explanations: readonly MemberFailureExplanation[],
): DiagnosedProblem[] {
  return [...Map.groupBy(explanations, ({ code }) => code).values()].flatMap((group) => {
    if (group[0] === undefined) return [];
    const { member: _, title, ...first } = group[0];
    // A pod with two servers can have the same problem in both.
    const members = [...new Set(group.map(({ member }) => member))].filter((name) => name !== '');
    return createDiagnosedProblem({
      ...first,
      members,
      headline: addPrefix(joinWithAnd(members), title),
      evidence: [
        ...new Set(
          group.flatMap(({ member, evidence }) => evidence.map((line) => addPrefix(member, line))),
        ),
      ],
    });
  });
}

function addPrefix(prefix: string, text: string): string {
  return prefix === '' ? text : `${prefix}: ${text}`;
}
