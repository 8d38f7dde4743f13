import type { Member } from './members.ts';

type Series = Readonly<Record<string, number>>;

/** An expected change in a metric that an alert depends on. */
export interface MetricChange {
  readonly at: Member;
  readonly name: string;
  readonly changed: (series: Series) => boolean;
}

export function expectOutOfQuorum(at: Member): MetricChange {
  return { at, name: 'in_quorum 0', changed: (series) => readValue(series, 'in_quorum') === 0 };
}

export function expectStalledLinks(at: Member): MetricChange {
  return {
    at,
    name: 'stalled_links',
    changed: (series) =>
      Object.entries(series).some(
        ([name, count]) => name.startsWith('quorum_probe_stalled_links{') && count > 0,
      ),
  };
}

/** Expects the number of voters that can still fail without losing the quorum. */
export function expectMargin(at: Member, expected: number): MetricChange {
  return {
    at,
    name: `quorum_margin ${expected}`,
    changed: (series) => readValue(series, 'quorum_margin') === expected,
  };
}

function readValue(series: Series, name: string): number | undefined {
  return series[`quorum_probe_${name}`];
}
