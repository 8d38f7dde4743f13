import type { Alert } from './alert.ts';
import { buildInhibitRules } from './inhibition.ts';
import { buildAlerts } from './rules.ts';
import type { RuleSettings } from './settings.ts';

/** A child route sets its own grouping, so that it does not depend on that of its parent. */
interface Route {
  readonly receiver: string;
  readonly matchers: readonly string[];
  readonly group_by: readonly string[];
  readonly group_wait: string;
  readonly group_interval: string;
}

/** Builds a configuration whose child routes match only our alerts. Users fill in the receivers. */
export function buildAlertmanagerConfig(settings: RuleSettings) {
  return {
    route: {
      receiver: 'tickets',
      repeat_interval: '12h',
      routes: [buildPageRoute(settings), buildTicketRoute(settings)],
    },
    receivers: [{ name: 'pages' }, { name: 'tickets' }],
    inhibit_rules: buildInhibitRules(settings),
  };
}

export function buildPageRoute(settings: RuleSettings): Route {
  return {
    receiver: 'pages',
    matchers: matchAlerts(settings, 'critical'),
    // A pager opens one incident for each group. Another alert must open a new one, but another reason must not.
    group_by: ['alertname', ...settings.by],
    group_wait: '30s',
    // Prometheus repeats a resolved alert for 15 minutes, which keeps its group open. A second outage
    // then waits for this interval, so the interval must be shorter than the shortest page.
    group_interval: '1m',
  };
}

function buildTicketRoute(settings: RuleSettings): Route {
  return {
    receiver: 'tickets',
    matchers: matchAlerts(settings, 'warning'),
    group_by: settings.by,
    group_wait: '30s',
    group_interval: '5m',
  };
}

function matchAlerts(settings: RuleSettings, severity: Alert['severity']): string[] {
  const names = buildAlerts(settings).flatMap((alert) =>
    alert.severity === severity ? alert.name : [],
  );
  return [`alertname=~"${[...new Set(names)].join('|')}"`, `severity="${severity}"`];
}
