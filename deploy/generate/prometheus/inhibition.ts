import type { Alert, AlertName } from './alert.ts';
import { alertsOf } from './rules.ts';
import { groupingOf, type RuleSettings } from './settings.ts';

/** An Alertmanager inhibition rule. A firing source alert mutes target alerts with equal labels. */
export interface InhibitRule {
  readonly source_matchers: readonly string[];
  readonly target_matchers: readonly string[];
  readonly equal: readonly string[];
}

/** Builds one inhibition rule for each alert that explains other alerts. */
export function inhibitRules(settings: RuleSettings): readonly InhibitRule[] {
  const alerts = alertsOf(settings);
  const by = groupingOf(settings);
  return [
    ...rulesFor(alerts, by, ({ followsFromEnsemble }) => followsFromEnsemble ?? []),
    ...rulesFor(alerts, [...by, 'pod'], ({ followsFromPod }) => followsFromPod ?? []),
  ];
}

function rulesFor(
  alerts: readonly Alert[],
  equal: readonly string[],
  sourcesOf: (alert: Alert) => readonly AlertName[],
): InhibitRule[] {
  return alerts.flatMap(({ name: source }) => {
    const targets = alerts.filter((alert) => sourcesOf(alert).includes(source));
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

/**
 * Builds an Alertmanager configuration that sends one page per cause. Users fill in the receivers.
 */
export function alertmanagerPart(settings: RuleSettings): unknown {
  return {
    route: {
      receiver: 'tickets',
      group_by: groupingOf(settings),
      group_wait: '30s',
      group_interval: '5m',
      repeat_interval: '12h',
      routes: [{ matchers: ['severity="critical"'], receiver: 'pages' }],
    },
    receivers: [{ name: 'pages' }, { name: 'tickets' }],
    inhibit_rules: inhibitRules(settings),
  };
}
