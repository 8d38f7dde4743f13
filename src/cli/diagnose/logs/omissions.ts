/** Collects and describes the parts of a log that the reader could not read or did not understand. */

/** The length at which a line is truncated. It is large enough for a JSON entry with a stack trace. */
export const MAX_LINE_LENGTH = 65_536;

const countLines = (count: number): string => (count === 1 ? '1 line' : `${count} lines`);
const countEntries = (count: number): string => (count === 1 ? '1 entry' : `${count} entries`);

/** Each description has a clause for the first line of the output, and a sentence with the details. */
const DESCRIPTIONS = {
  'long-line': (count: number) => ({
    problem: `the reader cut ${countLines(count)} at ${MAX_LINE_LENGTH.toLocaleString('en-US')} characters`,
    detail: 'The text after that limit was not searched.',
  }),
  'truncated-json': () => ({
    problem: 'the JSON document is truncated',
    detail: 'Only the entries before the cut were searched. Export the log again.',
  }),
  'invalid-json': () => ({
    problem: 'the input contains invalid or truncated JSON',
    detail: 'Entries may be missing, or may be attributed to the wrong pod. Export the log again.',
  }),
  'deep-json': () => ({
    problem: 'the input contains JSON that is nested too deeply',
    detail: 'The innermost values were not searched.',
  }),
  'unclosed-quote': () => ({
    problem: 'the CSV file is truncated or damaged inside a quoted value',
    detail: 'Rows may be missing, or may be attributed to the wrong pod. Export the log again.',
  }),
  'no-message': (count: number) => ({
    problem: `the reader found no message in ${countEntries(count)}`,
    detail:
      'The other values were searched instead. Export the log with a field or column named "message".',
  }),
  'partial-response': () => ({
    problem: 'the response contains only a part of the matching entries',
    detail: 'Export the remaining pages too, or raise the limit of the query.',
  }),
  'late-labels': () => ({
    problem: 'a long list of entries comes before the name of its pod',
    detail: 'Some entries were not attributed to that pod. Export each pod separately.',
  }),
  'unknown-source': () => ({
    problem: 'the entries may come from several servers, but were read as one',
    detail:
      'Some values look like the names of pods. Export the log with a field or column named "pod".',
  }),
  'unknown-order': () => ({
    problem: 'the order of the entries is unknown',
    detail:
      'The reader found no timestamps that differ, and assumed that the oldest entry comes first. Export the log with ISO 8601 timestamps.',
  }),
  unsorted: (count: number) => ({
    problem: `the reader analyzed ${countEntries(count)} out of order`,
    detail: 'The log is too long to be sorted. Export it oldest first, or export a shorter period.',
  }),
  'no-original': (count: number) => ({
    problem: `custom patterns did not see the original form of ${countEntries(count)}`,
    detail: 'The log is too long to be reversed with that form. Export it oldest first.',
  }),
};

export type OmissionKind = keyof typeof DESCRIPTIONS;
export type ReportOmission = (kind: OmissionKind) => void;
/** How often each kind of omission occurred. */
export type Omissions = ReadonlyMap<OmissionKind, number>;

interface LogResult {
  readonly summary?: string;
  readonly health?: string;
  readonly gaps?: readonly string[];
}

/**
 * Returns the summary and the gaps of a result with the omissions added. If no cause was found, the
 * summary names them too, because `-o short` prints nothing else and the cause may be in those parts.
 */
export function describeOmissions(
  omissions: Omissions,
  { summary = '', health, gaps = [] }: LogResult,
): { summary: string; gaps: string[] } {
  const descriptions = [...omissions].map(([kind, count]) => DESCRIPTIONS[kind](count));
  const problems = descriptions.map(({ problem }) => problem).join(', and ');
  const hasCause = health === 'not-healthy';
  return {
    summary:
      problems === '' || hasCause
        ? summary
        : `${summary}; this result may be incomplete, because ${problems}`,
    gaps: [
      ...descriptions.map(
        ({ problem, detail }) => `${problem.charAt(0).toUpperCase()}${problem.slice(1)}. ${detail}`,
      ),
      ...gaps,
    ],
  };
}
