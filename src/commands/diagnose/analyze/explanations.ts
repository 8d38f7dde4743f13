import { groupBy } from '../../../model/collections.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import type { LogMatch } from '../logs/scanner.ts';
import { createCause } from './members.ts';
import type { Cause } from './schema.ts';

/** The reason why one member is failing, according to its pod status, events or log. */
export interface MemberFailureExplanation
  extends Pick<Cause, 'code' | 'summary' | 'cause' | 'remedy' | 'evidence'>,
    Partial<Pick<Cause, 'severity' | 'certainty' | 'follows'>> {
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

export function describeLogMatch(
  member: string,
  { signature, lines }: LogMatch,
): MemberFailureExplanation {
  const { code, title, cause, remedy, symptom = false } = signature;
  return {
    member,
    code,
    title,
    summary: `The log${member === '' ? '' : ` of ${member}`} shows that ${title}.`,
    cause,
    remedy,
    evidence: lines,
    certainty: symptom ? 'suspected' : 'confirmed',
    follows: symptom,
  };
}

/**
 * Merges the explanations that have the same problem code, such as `oom-killed`, into one cause
 * that lists all affected members.
 */
export function mergeExplanations(explanations: readonly MemberFailureExplanation[]): Cause[] {
  return [...groupBy(explanations, ({ code }) => code).values()].flatMap((group) => {
    if (group[0] === undefined) return [];
    const { member: _, title, ...first } = group[0];
    const members = group.map(({ member }) => member).filter((name) => name !== '');
    return createCause({
      ...first,
      members,
      headline: addPrefix(joinWithAnd(members), title),
      evidence: group.flatMap(({ member, evidence }) =>
        evidence.map((line) => addPrefix(member, line)),
      ),
    });
  });
}

function addPrefix(prefix: string, text: string): string {
  return prefix === '' ? text : `${prefix}: ${text}`;
}
