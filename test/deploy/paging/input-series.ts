/** Scrapes a history as a stack would, and formats the samples for `promtool test rules`. */
import type { InputSeries } from '../../extended/lab/accuracy/alerts/series.ts';
import type { History } from './history.ts';
import { createRandom } from './random.ts';
import { type Samples, simulatePod } from './sidecar-model.ts';
import type { Stack } from './stacks.ts';

export const STEP_SECONDS = 5;

/** An alignment shifts a history against the evaluations, and gives each pod its own scrape offset. */
export interface Alignment {
  readonly shiftSeconds: number;
  readonly offsetSeconds: readonly number[];
}

const ALIGNMENTS: readonly Alignment[] = [
  { shiftSeconds: 0, offsetSeconds: [0, 0, 0] },
  { shiftSeconds: 17, offsetSeconds: [5, 25, 45] },
  { shiftSeconds: 34, offsetSeconds: [50, 10, 35] },
  { shiftSeconds: 52, offsetSeconds: [40, 55, 20] },
];

export interface Run {
  readonly history: History;
  readonly alignment: Alignment;
}

/** Lists the runs of each history in `count` of the alignments, which the histories take in turn. */
export function listRuns(histories: readonly History[], count = ALIGNMENTS.length): Run[] {
  return histories.flatMap((history, index) =>
    ALIGNMENTS.filter((_, at) => (at + index) % ALIGNMENTS.length < count).map((alignment) => ({
      history,
      alignment,
    })),
  );
}

/** Gives each history an alignment of its own, which depends only on its name. */
export function listRandomRuns(histories: readonly History[]): Run[] {
  return histories.map((history) => {
    const { between } = createRandom(history.name);
    const offsetSeconds = [0, 1, 2].map(() => between(0, 60 / STEP_SECONDS - 1) * STEP_SECONDS);
    return { history, alignment: { shiftSeconds: between(0, 59), offsetSeconds } };
  });
}

/** The first and the last state last for as long as `totalSeconds` needs. */
export function buildInputSeries(
  { history, alignment }: Run,
  stack: Stack,
  namespace: string,
  totalSeconds: number,
): InputSeries[] {
  const scrape = (offset: number, read: (second: number, count: number) => Samples) => {
    const offsetSeconds = offset % stack.scrapeSeconds;
    const scrapes = Array.from({ length: totalSeconds / stack.scrapeSeconds }, (_, count) => {
      const second = offsetSeconds + count * stack.scrapeSeconds - alignment.shiftSeconds;
      return read(Math.min(Math.max(second, 0), history.states.length - 1), count);
    });
    return formatSeries(scrapes, offsetSeconds, stack);
  };
  const sidecars = alignment.offsetSeconds.flatMap((offset, index) => {
    const targets = simulatePod(history, index);
    const missing = stack.fixedTargets === 'static' ? { address: 0, samples: null } : null;
    return scrape(offset, (second, count) => {
      const target = targets[second] ?? missing;
      if (!target) return {};
      const address = stack.fixedTargets === undefined ? target.address : 0;
      const isFailed = !target.samples || (stack.failsEveryFourthScrape && count % 4 === 3);
      const labels = `job="quorum-probe",namespace="${namespace}",ensemble="db",pod="db-${index}",instance="${index}.${address}"`;
      const samples = isFailed ? { up: 0 } : { up: 1, ...target.samples };
      return mapKeys(samples, (key) => `${key.replace(/^\w+/, `$&{${labels}`)}}`);
    });
  });
  const kube = scrape(0, (second) =>
    mapKeys(history.states[second]?.kube ?? {}, (key) => key.replace('NAMESPACE', namespace)),
  );
  return [...sidecars, ...kube];
}

function mapKeys(samples: Samples, change: (key: string) => string): Samples {
  return Object.fromEntries(Object.entries(samples).map(([key, value]) => [change(key), value]));
}

function formatSeries(
  scrapes: readonly Samples[],
  offsetSeconds: number,
  stack: Stack,
): InputSeries[] {
  const skip = (seconds: number): string => '_ '.repeat(seconds / STEP_SECONDS);
  return [...new Set(scrapes.flatMap(Object.keys))].map((series) => {
    const instance = /instance="[^"]*"/.exec(series)?.[0];
    const last = scrapes.findLastIndex((samples) => series in samples);
    const isRemoved =
      instance !== undefined &&
      !Object.keys(scrapes[last + 1] ?? {}).some((key) => key.includes(instance));
    const values = scrapes.map(({ [series]: value }, count) => {
      if (value !== undefined) return stack.dropsNaN && Number.isNaN(value) ? '_' : value;
      // Prometheus marks the series of a removed target as stale only two intervals after its last scrape.
      const hasEnded =
        isRemoved && count > last ? count === last + 2 : scrapes[count - 1]?.[series] !== undefined;
      return hasEnded && !stack.lacksStalenessMarkers ? 'stale' : '_';
    });
    const separator = ` ${skip(stack.scrapeSeconds - STEP_SECONDS)}`;
    return { series, values: skip(offsetSeconds) + values.join(separator) };
  });
}
