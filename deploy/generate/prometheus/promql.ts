/** PromQL fragments that several rules and dashboards share. */
import type { AlertName } from '../../../src/common/problems/alert-names.ts';
import { listAlertedFindings } from '../../../src/common/problems/findings.ts';
import type { RuleSettings } from './settings.ts';

/** An aggregate that Prometheus evaluates once for the alerts and dashboards. */
export interface RecordingRule {
  readonly record: string;
  readonly expr: string;
  /** This text stands above the rule in the generated file. */
  readonly comment?: string;
}

/** Returns the ensemble's labels and any extra labels in parentheses, for `by` and `on`. */
export function formatLabels(settings: RuleSettings, ...extraLabels: readonly string[]): string {
  return `(${[...settings.by, ...extraLabels].join(', ')})`;
}

/** Wraps `expr` in `max by (…)` over the ensemble's labels and any extra labels. */
export function maxBy(
  settings: RuleSettings,
  extraLabels: readonly string[],
  expr: string,
): string {
  return `max by ${formatLabels(settings, ...extraLabels)} (${expr})`;
}

/**
 * Counts the members that the lines of a query select. Each counts once, even if two Prometheus replicas
 * or two jobs scrape it.
 */
export function countMembers(settings: RuleSettings, ...lines: readonly string[]): string {
  return [
    `count by ${formatLabels(settings)} (group by ${formatLabels(settings, 'pod', 'instance')} (`,
    ...lines.map((line) => `  ${line}`),
    '))',
  ].join('\n');
}

/** Selects the series of a sidecar that answered. VictoriaMetrics drops the first one while it is NaN. */
export const ANSWERING_SIDECAR = '(quorum_probe_in_quorum or quorum_probe_ready)';

/**
 * Builds a query that is 1 for each target of the selector `up` whose sidecar answered, and 0 for the
 * others. `up` alone does not show that, because Istio's agent answers a scrape of its merged metrics
 * even if the sidecar does not.
 */
export function buildSidecarUpQuery({ by }: RuleSettings, up: string): string {
  const target = [...by.slice(0, -1), 'pod', 'instance'].join(', ');
  return `(${up} and on (${target}) ${ANSWERING_SIDECAR}) or 0 * ${up}`;
}

/** Builds the label matcher for the findings that the catalogue assigns to an alert. */
export function matchFindings(alert: AlertName): string {
  const codes = listAlertedFindings(alert);
  return `code${codes.length === 1 ? '=' : '=~'}"${codes.join('|')}"`;
}
