/** Applies the durations that the catalogue of findings declares in `forMs`. */
import { type FindingCode, findFindingDefinition } from '../../../common/problems/findings.ts';
import {
  type ConditionTracker,
  hasConditionLasted,
  type TrackedConditionKey,
} from '../../quorum/conditions.ts';
import type { FindingWithoutSeverity } from './finding.ts';

export function getRequiredDurationMs(code: FindingCode): number {
  return findFindingDefinition(code)?.forMs ?? 0;
}

/** The caller must track the condition `finding CODE SUBJECT` in every scan that shows the symptom. */
export function hasSymptomLasted(
  history: ConditionTracker,
  code: FindingCode,
  subject: string,
): boolean {
  return hasConditionLasted(history, `finding ${code} ${subject}`, getRequiredDurationMs(code));
}

/** Returns the findings that have lasted long enough, and the conditions that the next scan needs to tell that. */
export function selectLastingFindings(
  detected: readonly FindingWithoutSeverity[],
  history: ConditionTracker,
): { readonly lasting: FindingWithoutSeverity[]; readonly conditions: TrackedConditionKey[] } {
  return {
    lasting: detected.filter(
      ({ code }) => !needsTimer(code) || hasSymptomLasted(history, code, 'detected'),
    ),
    conditions: detected
      .filter(({ code }) => needsTimer(code))
      .map(({ code }): TrackedConditionKey => `finding ${code} detected`),
  };
}

function needsTimer(code: FindingCode): boolean {
  return getRequiredDurationMs(code) > 0 && !findFindingDefinition(code)?.isTimedByDetector;
}
