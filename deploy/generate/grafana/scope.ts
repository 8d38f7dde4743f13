import type { RecordingRule } from '../prometheus/promql.ts';
import { buildRecordingRules, type RecordingRules } from '../prometheus/records.ts';
import type { RuleSettings } from '../prometheus/settings.ts';

/** Builds PromQL selectors that are filtered by the dashboard's variables. */
export interface QueryScope {
  readonly settings: RuleSettings;
  readonly records: RecordingRules;
  /**
   * Selects a probe metric, given without the `quorum_probe_` prefix, with optional extra matchers.
   */
  select(metric: string, matchers?: string): string;
  /**
   * Selects `up` or a process metric. It also matches on `job`, because other targets have them
   * too.
   */
  selectTarget(metric: string): string;
  /** Selects the output of a recording rule. */
  selectRecorded(rule: RecordingRule, matchers?: string): string;
}

/** Creates the scope that selects exactly one ensemble. */
export function createEnsembleScope(settings: RuleSettings): QueryScope {
  return createScope(
    settings,
    settings.by.map((label) => `${label}="$${label}"`),
  );
}

/** Creates the scope that selects every ensemble in the chosen clusters and namespaces. */
export function createFleetScope(settings: RuleSettings): QueryScope {
  return createScope(
    settings,
    settings.by.slice(0, -1).map((label) => `${label}=~"$${label}"`),
  );
}

function createScope(settings: RuleSettings, chosen: readonly string[]): QueryScope {
  const selected = (name: string, matchers: readonly string[]): string =>
    `${name}{${[...chosen, ...matchers].join(',')}}`;
  return {
    settings,
    records: buildRecordingRules(settings),
    select: (metric, matchers) =>
      selected(`quorum_probe_${metric}`, matchers === undefined ? [] : [matchers]),
    selectTarget: (metric) => selected(metric, [`job="${settings.job}"`]),
    selectRecorded: ({ record }, matchers) =>
      selected(record, matchers === undefined ? [] : [matchers]),
  };
}
