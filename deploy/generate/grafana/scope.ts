import type { RecordingRule, Records } from '../prometheus/records.ts';
import { recordsOf } from '../prometheus/records.ts';
import type { RuleSettings } from '../prometheus/settings.ts';

/** Builds PromQL selectors that are filtered by the dashboard's variables. */
export interface Scope {
  readonly settings: RuleSettings;
  readonly records: Records;
  /**
   * Selects a probe metric, given without the `quorum_probe_` prefix, with optional extra matchers.
   */
  of(metric: string, more?: string): string;
  /**
   * Selects `up` or a process metric. It also matches on `job`, because other targets have them
   * too.
   */
  ofTarget(metric: string): string;
  /** Selects the output of a recording rule. */
  recorded(rule: RecordingRule, more?: string): string;
}

/** Creates the scope that selects exactly one ensemble. */
export function oneEnsemble(settings: RuleSettings): Scope {
  return scopeOf(
    settings,
    settings.by.map((label) => `${label}="$${label}"`),
  );
}

/** Creates the scope that selects every ensemble in the chosen clusters and namespaces. */
export function everyEnsemble(settings: RuleSettings): Scope {
  return scopeOf(
    settings,
    settings.by.slice(0, -1).map((label) => `${label}=~"$${label}"`),
  );
}

function scopeOf(settings: RuleSettings, chosen: readonly string[]): Scope {
  const selected = (name: string, more: readonly string[]): string =>
    `${name}{${[...chosen, ...more].join(',')}}`;
  return {
    settings,
    records: recordsOf(settings),
    of: (metric, more) => selected(`quorum_probe_${metric}`, more === undefined ? [] : [more]),
    ofTarget: (metric) => selected(metric, [`job="${settings.job}"`]),
    recorded: ({ record }, more) => selected(record, more === undefined ? [] : [more]),
  };
}
