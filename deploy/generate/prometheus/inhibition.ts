import type { AlertName } from '../../../src/common/problems/alert-names.ts';
import type { Alert } from './alert.ts';
import { buildAlerts } from './rules.ts';
import type { RuleSettings } from './settings.ts';

/** An Alertmanager inhibition rule. A firing source alert mutes target alerts with equal labels. */
export interface InhibitRule {
  readonly source_matchers: readonly string[];
  readonly target_matchers: readonly string[];
  readonly equal: readonly string[];
}

/** Builds one inhibition rule for each alert that explains other alerts. */
export function buildInhibitRules(settings: RuleSettings): readonly InhibitRule[] {
  const alerts = buildAlerts(settings);
  const { by } = settings;
  return [
    ...buildRules(alerts, by, listEnsembleSources),
    ...buildRules(alerts, [...by, 'pod'], listPodSources),
  ];
}

function listEnsembleSources(alert: Alert): readonly AlertName[] {
  if (alert.severity === 'warning') return alert.inhibitedByEnsemble ?? [];
  return alert.supersededBy === undefined ? [] : [alert.supersededBy];
}

function listPodSources(alert: Alert): readonly AlertName[] {
  return alert.severity === 'warning' ? (alert.inhibitedByPod ?? []) : [];
}

function buildRules(
  alerts: readonly Alert[],
  equal: readonly string[],
  listSources: (alert: Alert) => readonly AlertName[],
): InhibitRule[] {
  return [...new Set(alerts.map(({ name }) => name))].flatMap((source) => {
    const targets = alerts.filter((alert) => listSources(alert).includes(source));
    if (targets.length === 0) return [];
    return [
      {
        source_matchers: [`alertname="${source}"`],
        target_matchers: [`alertname=~"${targets.map(({ name }) => name).join('|')}"`],
        equal,
      },
    ];
  });
}
