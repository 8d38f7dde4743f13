// Prometheus and Alertmanager run in the node's network namespace, from which they reach the pods.
import { join } from 'node:path';
import { buildRuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import { startAlertmanager } from '../../../support/alertmanager.ts';
import { eventually } from '../../../support/eventually.ts';
import { startPrometheus } from '../../../support/prometheus.ts';
import { maintainTargetFile } from '../../../support/target-file.ts';
import type { Deployment } from '../acceptance/deployment.ts';
import { NAME } from '../acceptance/servers.ts';
import { startKubernetesMetrics } from './kubernetes-metrics.ts';

const TIMEOUT_MS = 240_000;
/** This time replaces the rules' `interval` and `keep_firing_for`, which would double the length of a drill. */
const SHORT_WAIT = '5s';
/** The timers of the route run this many times faster. */
const ROUTE_SPEED = 6;
/** This alert waits for 15 minutes. Only a drill that expects it shortens that time, so that no other drill gets its page. */
const SLOW_ALERT = { name: 'QuorumMarginZero', shortenedFor: '1m' };

export interface Pager {
  /** Waits until the pager receives this alert, and returns its description. */
  waitForPage(alert: string, withinMs?: number): Promise<string>;
  /** Waits until the pager has received the end of every page. */
  waitUntilResolved(): Promise<unknown>;
  stop(): Promise<void>;
}

export async function startPager(
  deployment: Deployment,
  expectedAlert: string,
  scrapesKubernetes = false,
): Promise<Pager> {
  const { namespace, servers, shell, pods } = deployment;
  const kubernetes = scrapesKubernetes ? await startKubernetesMetrics(deployment) : null;
  const targetsFile = join(shell.folder, 'targets.json');
  const stopDiscovery = maintainTargetFile(targetsFile, () =>
    [...servers.addresses].map(([pod, address]) => ({
      targets: [`${address}:4888`],
      labels: { namespace, ensemble: NAME, pod },
    })),
  );
  const alertmanager = await startAlertmanager(ROUTE_SPEED);
  const groups = buildRuleFile(DEFAULT_SETTINGS).groups.map((group) => ({
    ...group,
    interval: SHORT_WAIT,
    rules: group.rules.map((rule) => ({
      ...rule,
      ...('keep_firing_for' in rule && { keep_firing_for: SHORT_WAIT }),
      ...(expectedAlert === SLOW_ALERT.name &&
        'alert' in rule &&
        rule.alert === expectedAlert && { for: SLOW_ALERT.shortenedFor }),
    })),
  }));
  const prometheus = await startPrometheus({
    rules: { groups },
    global: { scrape_interval: '5s', evaluation_interval: '5s' },
    scrape_configs: [
      { job_name: DEFAULT_SETTINGS.job, file_sd_configs: [{ files: [targetsFile] }] },
      ...(kubernetes?.scrapeConfigs ?? []),
    ],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager.address] }] }] },
  });
  await prometheus.until(
    'quorum_probe_in_quorum == 1',
    TIMEOUT_MS,
    ({ length }) => length === pods.length,
  );
  return {
    waitForPage: (alert, withinMs = TIMEOUT_MS) =>
      eventually({
        what: `the pager receives ${alert}`,
        withinMs,
        check: () =>
          alertmanager.notifications
            .flatMap(({ receiver, alerts }) => (receiver === 'pages' ? alerts : []))
            .find(({ labels }) => labels['alertname'] === alert)?.annotations['description'] ??
          null,
      }),
    waitUntilResolved: () =>
      eventually({
        what: 'every page has resolved',
        withinMs: TIMEOUT_MS,
        check() {
          const pages = alertmanager.notifications.filter(({ receiver }) => receiver === 'pages');
          const latest = new Map(pages.map(({ groupKey, status }) => [groupKey, status]));
          return [...latest.values()].includes('firing') ? null : true;
        },
      }),
    async stop() {
      stopDiscovery();
      await prometheus.stop();
      await alertmanager.stop();
      await kubernetes?.stop();
    },
  };
}
