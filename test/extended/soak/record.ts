import { markdown, median } from '../bench/table.ts';

/** One sample of the agent. All values except the live heap are taken before garbage collection. */
export interface SoakSample {
  readonly atSeconds: number;
  /** The heap size after a forced garbage collection. */
  readonly liveHeapMiB: number;
  readonly residentMiB: number;
  readonly workingSetMiB: number;
  /** Open file descriptors. */
  readonly files: number;
}

/** The clients' cumulative counts. */
export interface ClientCounts {
  readonly probes: number;
  /** The number of health requests that got no response within a second. */
  readonly probesUnanswered: number;
  readonly slowestProbeMs: number;
  readonly scrapes: number;
  readonly scrapesFailed: number;
  /** The number of responses on all other paths. */
  readonly answers: number;
  readonly answersFailed: number;
  readonly streams: number;
}

const ROWS = 12;
const MAX_GROWTH_MIB = 1;
const MAX_GROWTH_FILES = 2;

/**
 * Returns how much a value's median rose from the second quarter of the soak test to the last. The
 * first quarter is the warm-up.
 */
export function growth(samples: readonly SoakSample[], figure: keyof SoakSample): number {
  const quarter = (number: number): number => {
    const from = Math.floor((samples.length * number) / 4);
    const to = Math.floor((samples.length * (number + 1)) / 4);
    return median(samples.slice(from, to).map((sample) => sample[figure]));
  };
  return quarter(3) - quarter(1);
}

/** Lists the reasons why the soak test failed, if any. */
export function listSoakFailures(samples: readonly SoakSample[], counts: ClientCounts): string[] {
  const heap = growth(samples, 'liveHeapMiB');
  const files = growth(samples, 'files');
  return [
    // The comparisons use `<=`, so that a missing value (NaN) counts as a failure.
    ...(heap <= MAX_GROWTH_MIB ? [] : [`the live heap grew by ${heap.toFixed(2)} MiB`]),
    ...(files <= MAX_GROWTH_FILES ? [] : [`${files} more files are open`]),
    ...(counts.probesUnanswered === 0 ? [] : [`${counts.probesUnanswered} probes got no response`]),
    ...(counts.scrapesFailed === 0 ? [] : [`${counts.scrapesFailed} scrapes failed`]),
    ...(counts.answersFailed === 0 ? [] : [`${counts.answersFailed} requests got no response`]),
    ...(counts.probes > 0 && counts.scrapes > 0
      ? []
      : ['the load generator sent no probes or no scrapes']),
  ];
}

/** Formats twelve evenly spaced samples as a Markdown table. */
export function soakMarkdown(samples: readonly SoakSample[]): string {
  const step = Math.max(1, (samples.length - 1) / (ROWS - 1));
  const shown = Array.from(
    { length: Math.min(ROWS, samples.length) },
    (_, row) => samples[Math.round(row * step)],
  );
  return markdown(
    ['minute', 'live heap MiB', 'working set MiB', 'resident MiB', 'open files'],
    shown
      .filter((sample) => sample !== undefined)
      .map((sample) => [
        (sample.atSeconds / 60).toFixed(1),
        sample.liveHeapMiB.toFixed(1),
        sample.workingSetMiB.toFixed(0),
        sample.residentMiB.toFixed(0),
        String(sample.files),
      ]),
  );
}
