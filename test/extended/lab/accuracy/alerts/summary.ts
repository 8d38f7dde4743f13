import { markdown } from '../../../bench/table.ts';
import type { AlertScore, Outage, OutageScore } from './score.ts';

export interface StateResult {
  readonly name: string;
  readonly outages: readonly Outage[];
  /** Each rule file has one entry, which is null if the rules are for another system. */
  readonly scores: readonly (AlertScore | null)[];
}

/** Formats one column for each rule file, and lists the outages before the harmless states. */
export function formatAlertTable(
  titles: readonly string[],
  states: readonly StateResult[],
): string {
  const rows = states
    .toSorted((left, right) => right.outages.length - left.outages.length)
    .map(({ name, outages, scores }) => [
      `\`${name}\``,
      outages.map(formatOutage).join(', ') || 'none',
      ...scores.map((score) => (score === null ? '–' : formatScore(score))),
    ]);
  const columns = titles.map((_, index) => states.flatMap(({ scores }) => scores[index] ?? []));
  const missed = columns.map((scores) =>
    formatShare(
      scores.flatMap(({ outages }) => outages),
      ({ page }) => page === null,
    ),
  );
  const falselyPaged = columns.map((scores) =>
    formatShare(scores, ({ falsePages }) => falsePages.length > 0),
  );
  return markdown(
    ['State', 'Outage', ...titles],
    [
      ...rows,
      ['**Missed outages**', '', ...missed],
      ['**States with a false page**', '', ...falselyPaged],
    ],
  );
}

function formatOutage({ startSeconds, endSeconds, failedSeconds }: Outage): string {
  const lengthSeconds = endSeconds - startSeconds;
  return failedSeconds === lengthSeconds
    ? `${lengthSeconds} s`
    : `${failedSeconds} of ${lengthSeconds} s`;
}

function formatScore({ outages, falsePages }: AlertScore): string {
  const results = [
    ...outages.map(formatPage),
    ...falsePages.map((name) => `**false page** (${name})`),
  ];
  return results.join(', ') || 'no page';
}

function formatPage({ page }: OutageScore): string {
  if (page === null) return '**missed**';
  return `${page.delaySeconds} s${page.resolvedEarly ? ', resolved early' : ''}`;
}

function formatShare<Item>(items: readonly Item[], matches: (item: Item) => boolean): string {
  return `${items.filter(matches).length} of ${items.length}`;
}
