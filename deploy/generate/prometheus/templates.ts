import {
  getGroupingLabels,
  LEGACY_ENSEMBLE_LABEL,
  type RuleSettings,
  supportsLegacyLabel,
} from './settings.ts';

/** Go template fragments for alert annotations. */
export interface AnnotationTemplates {
  /** Expands to `cluster/namespace/ensemble`. Missing labels are omitted. */
  readonly ensemble: string;
  /** Expands to `cluster/namespace/pod`. */
  readonly pod: string;
  /** Returns a template that lists the matching series of the alert's ensemble. */
  listInEnsemble(list: SeriesList): string;
  /** Returns a template that lists the matching series of the alert's pod. */
  listInPod(list: SeriesList): string;
}

interface SeriesList {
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
export function buildAnnotationTemplates(settings: RuleSettings): AnnotationTemplates {
  const { by } = settings;
  const within = [...by.slice(0, -1), 'pod'];
  const name = by.at(-1) ?? '';
  return {
    ensemble: buildPathTemplate(
      by.slice(0, -1),
      supportsLegacyLabel(settings)
        ? `or $labels.${name} $labels.${LEGACY_ENSEMBLE_LABEL}`
        : `$labels.${name}`,
    ),
    pod: buildPathTemplate(by.slice(0, -1), '$labels.pod'),
    listInEnsemble: (list) => buildListTemplate(list, getGroupingLabels(settings)),
    listInPod: (list) => buildListTemplate(list, within),
  };
}

/** Builds a template that joins the labels that are set, and then `last`, with slashes. */
export function buildPathTemplate(labels: readonly string[], last: string): string {
  const before = labels.map((label) => `{{ with $labels.${label} }}{{ . }}/{{ end }}`);
  return `${before.join('')}{{ ${last} }}`;
}

/** Builds a template pipeline that queries a metric with the alert's own values for `labels`. */
export function buildQueryTemplate(
  { metric, matchers, where }: Pick<SeriesList, 'metric' | 'matchers' | 'where'>,
  labels: readonly string[],
): string {
  const selector = [matchers, ...labels.map((label) => `${label}=%q`)].filter(Boolean).join(',');
  const values = labels.map((label) => `$labels.${label}`).join(' ');
  return `printf ${JSON.stringify(`${metric}{${selector}}${where}`)} ${values} | query`;
}

function buildListTemplate(list: SeriesList, labels: readonly string[]): string {
  const { sortBy, shown, none } = list;
  return `{{ range ${buildQueryTemplate(list, labels)} | sortByLabel "${sortBy}" }} ${shown}{{ else }} ${none}{{ end }}`;
}
