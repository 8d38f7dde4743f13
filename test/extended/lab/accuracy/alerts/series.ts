/** Converts recorded scrapes to the input series of `promtool test rules`. This file does no I/O. */
import { DEFAULT_SETTINGS } from '../../../../../deploy/generate/prometheus/settings.ts';
import type { MemberScrapes, Recording, Scrape } from './recording.ts';

/** The shipped PodMonitor scrapes at this interval, and the rules are evaluated equally often. */
export const INTERVAL_SECONDS = 15;

export type Target = keyof MemberScrapes;

export interface InputSeries {
  readonly series: string;
  readonly values: string;
}

const SAMPLE_LINE = /^([\w:]+)(?:\{(.*)\})? (\S+)$/gm;
const TIMESTAMP_NAME = /_(?:timestamp|start_time)_seconds$/;

/** Returns the time of each evaluation, in seconds from the start of the recording. */
export function listEvaluationSeconds({ startMs, endMs }: Recording): number[] {
  const length = Math.floor((endMs - startMs) / 1000 / INTERVAL_SECONDS) + 1;
  return Array.from({ length }, (_, step) => step * INTERVAL_SECONDS);
}

export function buildInputSeries(recording: Recording, target: Target): InputSeries[] {
  const { profile, members, startMs } = recording;
  return members.flatMap(({ pod, scrapes }) => {
    const labels =
      target === 'sidecar'
        ? `job="${DEFAULT_SETTINGS.job}",instance="${pod}",namespace="lab",ensemble="${profile}",pod="${pod}"`
        : `job="${profile}",instance="${pod}"`;
    const steps = listEvaluationSeconds(recording).map((seconds) => {
      const latest = scrapes[target].findLast(({ atMs }) => atMs <= startMs + seconds * 1000);
      return parseScrape(latest?.value ?? { state: 'absent' }, labels, startMs);
    });
    return [...new Set(steps.flatMap((step) => [...step.keys()]))].map((series) => ({
      series,
      // Without a staleness marker, a series that has disappeared would last for five more minutes.
      values: steps.map((step) => step.get(series) ?? 'stale').join(' '),
    }));
  });
}

function parseScrape(scrape: Scrape, targetLabels: string, startMs: number): Map<string, string> {
  if (scrape.state === 'absent') return new Map();
  const text = scrape.state === 'up' ? `up 1\n${scrape.body}` : 'up 0';
  return new Map(
    [...text.matchAll(SAMPLE_LINE)].map(([, name = '', labels, value = '']) => [
      `${name}{${targetLabels}${labels ? `,${labels}` : ''}}`,
      // promtool's clock starts at 0, so the values that rules compare with time() move with it.
      TIMESTAMP_NAME.test(name) ? (Number(value) - startMs / 1000).toFixed(3) : value,
    ]),
  );
}
