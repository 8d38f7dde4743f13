/** Formats the grades of the first findings and the pages as Markdown. */
import { markdown } from '../../../bench/table.ts';
import type { ScenarioResult } from '../results.ts';
import { GRADES, type Grade, gradeCode } from './grades.ts';
import type { CauseObservation } from './observation.ts';

const GROUPS: Readonly<Record<string, (observed: CauseObservation) => boolean>> = {
  all: () => true,
  'some writes fail': ({ failingWrites }) => failingWrites === 'some',
  'all writes fail': ({ failingWrites }) => failingWrites === 'all',
  'with a new pod': ({ hasNewPod }) => hasNewPod,
};

/** Each function returns no grade if the fault is not scored for that answer. */
const ANSWERS: Readonly<Record<string, (observed: CauseObservation) => Grade[]>> = {
  'first finding': ({ findings: [first = null], kinds }) => [gradeCode(first, kinds)],
  "other members' first findings": ({ findings: [, ...others], kinds }) =>
    others.map((code) => gradeCode(code, kinds)),
  // Nothing is meant to page while every member commits writes.
  page: ({ page, kinds, failingWrites }) =>
    failingWrites === 'none' ? [] : [gradeCode(page?.code ?? null, kinds)],
};

/** Returns no section if no phase has scored a cause. */
export function formatCauses(results: readonly ScenarioResult[]): string[] {
  const faults = results.flatMap(({ scenario, phases }) =>
    phases.flatMap(({ label, cause }) => (cause ? { name: `${scenario} (${label})`, cause } : [])),
  );
  if (faults.length === 0) return [];
  const counts = Object.entries(ANSWERS).flatMap(([answer, listGrades]) =>
    Object.entries(GROUPS).map(([group, isInGroup]) => {
      const grades = faults.flatMap(({ cause }) => (isInGroup(cause) ? listGrades(cause) : []));
      const count = (grade: Grade) => String(grades.filter((one) => one === grade).length);
      return [answer, group, String(grades.length), ...GRADES.map(count)];
    }),
  );
  const details = faults.map(({ name, cause: { findings, page, kinds, failingWrites } }) => {
    const describe = (code: string | null) =>
      code === null ? '–' : `${code} (${gradeCode(code, kinds)})`;
    const sentence = [describe(page?.code ?? null), ...(page?.members ?? [])].join(' ');
    return [name, failingWrites, findings.map(describe).join(', '), sentence];
  });
  return [
    'What the sidecars without settings name at the end of each fault.',
    markdown(['answer', 'faults', 'scored', ...GRADES], counts),
    markdown(['fault', 'failing writes', 'first findings', 'page'], details),
  ];
}
