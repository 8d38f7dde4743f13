import { type LogEntry, normalizeText, parseLine } from './entry.ts';
import { removeLogExtension } from './fields.ts';
import { createLineSplitter, splitLines, type TextSplitter } from './lines.ts';
import { MAX_LINE_LENGTH, type ReportOmission } from './omissions.ts';
import { type LogLine, pairWithOriginal } from './original.ts';

export interface EntryOutput {
  readonly onEntry: (entry: LogEntry) => void;
  readonly report: ReportOmission;
  /** Whether the entries include the original form of their lines. */
  readonly keepsOriginal: boolean;
}

/** The separators and notices that journalctl, grep, kubectl and stern write themselves. */
const TOOL_NOTICE =
  /^(?:--$|-- (?:Logs|Journal|Boot|Reboot|No entries)|==== END logs |[+-] [\w. -]{1,320} › )/;

/** The headings that `kubectl cluster-info dump`, and `tail` with several files, write above each log. */
const HEADING =
  /^(?:==== START logs for container (?<container>\S{1,63}) of pod (?<namespace>[^\s/]{1,63})\/(?<pod>\S{1,253}) ====|==> (?<file>.{1,253}) <==)$/;

type Section = Pick<LogEntry, 'pod' | 'namespace' | 'container'>;

function parseHeading(line: string): Section | null {
  const groups = HEADING.exec(line)?.groups;
  if (groups === undefined) return null;
  const { pod, namespace, container = '', file = '' } = groups;
  return { pod: pod ?? removeLogExtension(file), namespace, container };
}

/**
 * Reads lines. A line without a prefix continues the timestamped entry before it, because tools such
 * as journalctl prefix only the first line of a message, and keep its lines in order when they reverse.
 */
export function createTextSplitter(prefix: RegExp | undefined, output: EntryOutput): TextSplitter {
  let pending: LogEntry | null = null;
  let pendingLines: LogLine[] = [];
  let pendingChars = 0;
  let section: Section | null = null;
  const finishEntry = (): void => {
    if (pending !== null) {
      output.onEntry(output.keepsOriginal ? { ...pending, lines: pendingLines } : pending);
    }
    pending = null;
    pendingLines = [];
    pendingChars = 0;
  };
  const continueEntry = (entry: LogEntry, text: string): LogEntry => {
    if (pendingChars < MAX_LINE_LENGTH) return { ...entry, text: `${entry.text}\n${text}` };
    finishEntry();
    return { ...entry, text };
  };
  const lines = createLineSplitter((line) => {
    const heading = parseHeading(line);
    if (heading !== null) {
      finishEntry();
      section = heading;
      return;
    }
    // A line that the splitter cut is already reported, although its JSON is now invalid too.
    const report = line.length < MAX_LINE_LENGTH ? output.report : undefined;
    const entry = TOOL_NOTICE.test(normalizeText(line)) ? null : parseLine(line, prefix, report);
    if (entry === null) {
      if (pending === null) return;
      pending = continueEntry(pending, '');
    } else if (pending && pending.timeMs !== null && entry.timeMs === null && entry.pod === '') {
      pending = continueEntry(pending, entry.text);
    } else {
      finishEntry();
      pending = section !== null && entry.pod === '' ? { ...entry, ...section } : entry;
    }
    pendingChars += line.length;
    if (!output.keepsOriginal) return;
    for (const pair of pairWithOriginal(splitLines(entry?.text ?? ''), line))
      pendingLines.push(pair);
  }, output.report);
  return {
    write: lines.write,
    end() {
      lines.end();
      finishEntry();
    },
  };
}

/** Passes on the entry that was parsed from `record`, which is a JSON element or a CSV row. */
export function emitRecord(
  { onEntry, keepsOriginal }: EntryOutput,
  entry: LogEntry,
  record: string,
): void {
  onEntry(
    keepsOriginal ? { ...entry, lines: pairWithOriginal(splitLines(entry.text), record) } : entry,
  );
}
