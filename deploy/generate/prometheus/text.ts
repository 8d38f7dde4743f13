import { FORMER_LABEL, groupingOf, hasFormerLabel, type RuleSettings } from './settings.ts';

/** Go template fragments for alert annotations. */
export interface Words {
  /** Expands to `cluster/namespace/ensemble`. Missing labels are omitted. */
  readonly ensemble: string;
  /** Expands to `cluster/namespace/pod`. */
  readonly pod: string;
  /** Returns a template that lists the matching series of the alert's ensemble. */
  ofEnsemble(listed: Listed): string;
  /** Returns a template that lists the matching series of the alert's pod. */
  ofPod(listed: Listed): string;
}

interface Listed {
  readonly metric: string;
  /** Label matchers in addition to those that select the ensemble or pod. */
  readonly matchers?: string;
  /** A comparison that filters the series, such as ` == 0`. */
  readonly where: string;
  readonly sortBy: string;
  /** The template that renders each series. */
  readonly shown: string;
  readonly none: string;
}

/** Builds the template fragments for the configured labels. */
export function wordsOf(settings: RuleSettings): Words {
  const { by } = settings;
  const within = [...by.slice(0, -1), 'pod'];
  const name = by.at(-1) ?? '';
  return {
    ensemble: pathOf(
      by.slice(0, -1),
      hasFormerLabel(settings) ? `or $labels.${name} $labels.${FORMER_LABEL}` : `$labels.${name}`,
    ),
    pod: pathOf(by.slice(0, -1), '$labels.pod'),
    ofEnsemble: (listed) => eachOf(listed, groupingOf(settings)),
    ofPod: (listed) => eachOf(listed, within),
  };
}

function pathOf(labels: readonly string[], last: string): string {
  const before = labels.map((label) => `{{ with $labels.${label} }}{{ . }}/{{ end }}`);
  return `${before.join('')}{{ ${last} }}`;
}

/** Builds a template pipeline that queries a metric with the alert's own values for `labels`. */
export function queryOf(
  { metric, matchers, where }: Pick<Listed, 'metric' | 'matchers' | 'where'>,
  labels: readonly string[],
): string {
  const selector = [matchers, ...labels.map((label) => `${label}=%q`)].filter(Boolean).join(',');
  const values = labels.map((label) => `$labels.${label}`).join(' ');
  return `printf ${JSON.stringify(`${metric}{${selector}}${where}`)} ${values} | query`;
}

function eachOf(listed: Listed, labels: readonly string[]): string {
  const { sortBy, shown, none } = listed;
  return `{{ range ${queryOf(listed, labels)} | sortByLabel "${sortBy}" }} ${shown}{{ else }} ${none}{{ end }}`;
}
