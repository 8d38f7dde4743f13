import { deserialize, serialize } from 'node:v8';
import { copyText } from './copy-text.ts';
import type { LogEntry } from './entry.ts';
import type { ReportOmission } from './omissions.ts';
import { findTimestampMs } from './timestamps.ts';

/** The amount of a log that is held back until its order and its system are known. */
const MAX_BUFFERED_MIB = 64;
const MAX_BUFFERED_BYTES = MAX_BUFFERED_MIB * 1024 * 1024;
const BATCH_CHARS = 200_000;
/** The approximate size of an entry without its text, so that a batch of short lines stays small. */
const ENTRY_OVERHEAD_CHARS = 100;

/** An entry without its field names, which would take more space than a short line. */
type StoredEntry = readonly [
  pod: string,
  container: string,
  timeMs: number | null,
  text: string,
  namespace: string | undefined,
  possiblePod: string | undefined,
];

/** Serialized entries. Their `lines` have a limit of their own, so that they do not shorten the log. */
interface StoredBatch {
  readonly entries: Buffer;
  readonly lines: Buffer | null;
}

interface EntryConsumer {
  /** Receives the buffered entries in the order of the input, before `consume` is first called. */
  preview(entry: LogEntry): void;
  /** Receives all entries, oldest first. */
  consume(entry: LogEntry): void;
  readonly report?: ReportOmission;
}

/**
 * Creates a buffer that passes entries on oldest first. The input can be read only once, so the
 * buffer holds back its start, outside the JavaScript heap. A longer log is streamed if it is sorted
 * oldest first, and `push` throws if it is sorted newest first. The results of a query are sorted by
 * time, because a log store may group them by stream or rank them by relevance. `preview` must limit
 * the number of sources.
 */
export function createChronologicalBuffer({ preview, consume, report }: EntryConsumer): {
  push(entry: LogEntry): void;
  end(): void;
} {
  const batches: StoredBatch[] = [];
  let batch: LogEntry[] = [];
  let batchChars = 0;
  let entryBytes = 0;
  let lineBytes = 0;
  let isStreaming = false;
  // Times are compared within each source, because a log may list one pod after the other. The
  // server's own timestamps count separately, because an exporter may record only whole seconds.
  const lastTimesMs = new Map<string, number>();
  const steps = { forward: 0, backward: 0 };
  const querySteps = { forward: 0, backward: 0 };
  let queryResults = 0;
  const sources = new Set<string>();

  function countStep(clock: string, timeMs: number | null): keyof typeof steps | null {
    if (timeMs === null) return null;
    const lastMs = lastTimesMs.get(clock);
    lastTimesMs.set(lastMs === undefined ? copyText(clock) : clock, timeMs);
    if (lastMs === undefined || timeMs === lastMs) return null;
    const direction = timeMs > lastMs ? 'forward' : 'backward';
    steps[direction] += 1;
    return direction;
  }

  function countExporterStep({ pod, container, timeMs }: LogEntry): keyof typeof steps | null {
    return countStep(`exporter ${pod}/${container}`, timeMs);
  }

  function storeBatch(): void {
    const entries = serialize(
      batch.map(
        (e): StoredEntry => [e.pod, e.container, e.timeMs, e.text, e.namespace, e.possiblePod],
      ),
    );
    // Only a log that is sorted newest first exceeds the limit, so its oldest entries lose their lines.
    const keepsLines = lineBytes <= MAX_BUFFERED_BYTES && batch.some(({ lines }) => lines);
    const lines = keepsLines ? serialize(batch.map((entry) => entry.lines)) : null;
    for (const entry of keepsLines ? [] : batch) if (entry.lines) report?.('no-original');
    batches.push({ entries, lines });
    entryBytes += entries.length;
    lineBytes += lines?.length ?? 0;
    batch = [];
    batchChars = 0;
  }

  function* readBatches(isNewestFirst: boolean): Generator<LogEntry> {
    for (const stored of isNewestFirst ? batches.splice(0).reverse() : batches.splice(0)) {
      const bare: StoredEntry[] = deserialize(stored.entries);
      const lines: LogEntry['lines'][] | null = stored.lines && deserialize(stored.lines);
      const entries = bare.map(([pod, container, timeMs, text, namespace, possiblePod], at) => ({
        pod,
        container,
        timeMs,
        text,
        namespace,
        possiblePod,
        lines: lines?.[at],
      }));
      yield* isNewestFirst ? entries.reverse() : entries;
    }
  }

  function flush(): void {
    const isNewestFirst = steps.backward > steps.forward;
    const entries = readBatches(isNewestFirst);
    const isSorted = querySteps[isNewestFirst ? 'forward' : 'backward'] === 0;
    for (const entry of isSorted ? entries : sortByTime(entries)) consume(entry);
  }

  return {
    push(entry) {
      if (isStreaming) {
        if (entry.isQueryResult && countExporterStep(entry) === 'backward') report?.('unsorted');
        return consume(entry);
      }
      preview(entry);
      const direction = countExporterStep(entry);
      if (entry.isQueryResult) {
        if (direction !== null) querySteps[direction] += 1;
        queryResults += 1;
        const source = `${entry.pod}/${entry.container}`;
        if (!sources.has(source)) sources.add(copyText(source));
      }
      countStep(`server ${entry.pod}/${entry.container}`, findTimestampMs(entry.text));
      batch.push(entry);
      batchChars += entry.text.length + ENTRY_OVERHEAD_CHARS;
      for (const { original } of entry.lines ?? [])
        batchChars += original.length + ENTRY_OVERHEAD_CHARS;
      if (batchChars < BATCH_CHARS) return;
      storeBatch();
      if (Math.max(entryBytes, lineBytes) <= MAX_BUFFERED_BYTES) return;
      if (steps.backward > steps.forward) {
        if (entryBytes <= MAX_BUFFERED_BYTES) return;
        throw new Error(
          `the log is sorted newest first and exceeds the limit of ${MAX_BUFFERED_MIB} MiB for such logs; export it oldest first, or export a shorter period`,
        );
      }
      flush();
      isStreaming = true;
    },
    end() {
      if (queryResults > sources.size && steps.forward + steps.backward === 0)
        report?.('unknown-order');
      storeBatch();
      flush();
    },
  };
}

/** Sorts entries by the exporter's time. An entry without a time stays after the one before it. */
function sortByTime(entries: Iterable<LogEntry>): LogEntry[] {
  let lastMs = 0;
  return Array.from(entries, (entry) => {
    lastMs = entry.timeMs ?? lastMs;
    return { entry, timeMs: lastMs };
  })
    .sort((a, b) => a.timeMs - b.timeMs)
    .map(({ entry }) => entry);
}
