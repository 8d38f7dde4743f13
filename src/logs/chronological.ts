import { deserialize, serialize } from 'node:v8';
import type { LogEntry } from './entry.ts';
import { copyText } from './lines.ts';
import { findTimestampMs } from './timestamps.ts';

/** The amount of a log that is held back until its order and its system are known. */
const MAX_BUFFERED_MIB = 64;
const MAX_BUFFERED_BYTES = MAX_BUFFERED_MIB * 1024 * 1024;
const BATCH_CHARS = 200_000;
/** The approximate size of an entry without its text, so that a batch of short lines stays small. */
const ENTRY_OVERHEAD_CHARS = 100;

/** Serialized entries. Their `lines` have a limit of their own, so that they do not shorten the log. */
interface StoredBatch {
  readonly entries: Buffer;
  readonly lines: Buffer | null;
}

export interface EntryConsumer {
  /** Receives the buffered entries in the order of the input, before `consume` is first called. */
  preview(entry: LogEntry): void;
  /** Receives all entries, oldest first. */
  consume(entry: LogEntry): void;
}

/**
 * Creates a buffer that passes entries on oldest first. The input can be read only once, so the
 * buffer holds back its start, outside the JavaScript heap. A longer log is streamed if it is sorted
 * oldest first, and `push` throws if it is not. `preview` must limit the number of sources.
 */
export function createChronologicalBuffer({ preview, consume }: EntryConsumer): {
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

  function countStep(clock: string, timeMs: number | null): void {
    if (timeMs === null) return;
    const lastMs = lastTimesMs.get(clock);
    lastTimesMs.set(lastMs === undefined ? copyText(clock) : clock, timeMs);
    if (lastMs !== undefined && timeMs !== lastMs)
      steps[timeMs > lastMs ? 'forward' : 'backward']++;
  }

  function storeBatch(): void {
    const entries = serialize(batch.map(({ lines: _, ...entry }) => entry));
    // Only a log that is sorted newest first exceeds the limit, so its oldest entries lose their lines.
    const keepsLines = lineBytes <= MAX_BUFFERED_BYTES && batch.some(({ lines }) => lines);
    const lines = keepsLines ? serialize(batch.map((entry) => entry.lines)) : null;
    batches.push({ entries, lines });
    entryBytes += entries.length;
    lineBytes += lines?.length ?? 0;
    batch = [];
    batchChars = 0;
  }

  function flush(): void {
    const isNewestFirst = steps.backward > steps.forward;
    for (const stored of isNewestFirst ? batches.splice(0).reverse() : batches.splice(0)) {
      const bare: LogEntry[] = deserialize(stored.entries);
      const lines: LogEntry['lines'][] | null = stored.lines && deserialize(stored.lines);
      const entries =
        lines === null ? bare : bare.map((entry, at) => ({ ...entry, lines: lines[at] }));
      for (const entry of isNewestFirst ? entries.reverse() : entries) consume(entry);
    }
  }

  return {
    push(entry) {
      if (isStreaming) return consume(entry);
      preview(entry);
      countStep(`exporter ${entry.pod}/${entry.container}`, entry.timeMs);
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
      storeBatch();
      flush();
    },
  };
}
