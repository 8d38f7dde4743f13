/** Watches a lab's real sidecars with Prometheus and Alertmanager, which run the shipped files unchanged. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildRuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import { type Notification, startAlertmanager } from '../../../support/alertmanager.ts';
import { type Prometheus, startPrometheus } from '../../../support/prometheus.ts';
import { maintainTargetFile } from '../../../support/target-file.ts';
import { assertWithin } from '../../../support/timing.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { PROBE_PORTS } from '../sampler.ts';
import type { Lab } from '../types.ts';

/** A page must arrive within two minutes plus Alertmanager's `group_wait`. */
const PAGE_LIMIT_MS = 150_000;
/** The test waits longer than the limit, so that it can tell a late page from a missing one. */
const PAGE_TIMEOUT_MS = 240_000;
const SCRAPE_TIMEOUT_MS = 60_000;

/** All other outages are reasons of QuorumWritesFailing. */
const ALERT_BY_OUTAGE: Readonly<Record<string, string>> = {
  'quorum-lost': 'QuorumLost no-majority',
  'split-brain-risk': 'QuorumSplitBrainRisk split-brain-risk',
  'writes-alone': 'QuorumLost accepts-writes-alone',
  'split-brain': 'QuorumTwoLeaders two-primaries',
};

export interface Pager {
  /**
   * Asserts that one page reports one of the `outages`, or that nothing pages if there are none. Call it
   * right after injecting the fault. Returns a summary, and stops both programs.
   */
  expect(outages: readonly string[]): Promise<string>;
}

export interface Monitoring {
  readonly prometheus: Prometheus;
  listNotifications(receiver: 'pages' | 'tickets'): Notification[];
  stop(): Promise<void>;
}

export async function startMonitoring({ samplers }: Lab): Promise<Monitoring> {
  const targetsFile = join(getWorkspace().directory, 'targets.json');
  const listTargets = () =>
    samplers
      .filter(({ member }) => member.agent.pid !== null)
      .map(({ member: { pod } }) => ({
        targets: [`${pod.address}:${PROBE_PORTS.gated}`],
        labels: { namespace: 'lab', ensemble: 'db', pod: pod.name },
      }));
  const stopDiscovery = maintainTargetFile(targetsFile, listTargets);
  const alertmanager = await startAlertmanager();
  const prometheus = await startPrometheus({
    rules: buildRuleFile(DEFAULT_SETTINGS),
    global: { scrape_interval: '15s', evaluation_interval: '30s' },
    scrape_configs: [
      { job_name: DEFAULT_SETTINGS.job, file_sd_configs: [{ files: [targetsFile] }] },
    ],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager.address] }] }] },
  });
  await prometheus.until(
    'up == 1',
    SCRAPE_TIMEOUT_MS,
    ({ length }) => length === listTargets().length,
  );
  return {
    prometheus,
    listNotifications: (receiver) =>
      alertmanager.notifications.filter((one) => one.receiver === receiver),
    async stop() {
      stopDiscovery();
      await prometheus.stop();
      await alertmanager.stop();
    },
  };
}

export async function startPager(lab: Lab): Promise<Pager> {
  const { prometheus, listNotifications, stop } = await startMonitoring(lab);
  const listPages = () => listNotifications('pages');
  return {
    async expect(outages) {
      const startMs = Date.now();
      try {
        const timeoutMs = outages.length > 0 ? PAGE_TIMEOUT_MS : PAGE_LIMIT_MS;
        while (
          !listPages().some((page) => reportsOutage(page, outages)) &&
          Date.now() - startMs < timeoutMs
        )
          await sleep(500);
        if (outages.length > 0) return assertOnePage(listPages(), outages, startMs);
        // An alert that fires now would reach the pager after `group_wait`.
        const firing = await prometheus.query(
          'count_over_time(ALERTS{severity="critical",alertstate="firing"}[1h])',
        );
        assert.deepEqual(firing, []);
        return 'no page';
      } finally {
        await stop();
      }
    },
  };
}

function listAlerts({ alerts }: Notification): string[] {
  return alerts.map(({ labels }) => `${labels['alertname']} ${labels['reason']}`);
}

function reportsOutage(page: Notification, outages: readonly string[]): boolean {
  return outages.some((name) =>
    listAlerts(page).includes(ALERT_BY_OUTAGE[name] ?? `QuorumWritesFailing ${name}`),
  );
}

function assertOnePage(
  pages: readonly Notification[],
  outages: readonly string[],
  startMs: number,
): string {
  const page = pages.find((one) => reportsOutage(one, outages));
  // Writers that have no quorum also fire QuorumLost, which has its own notification.
  const maxPages = outages.includes('split-brain') ? 2 : 1;
  assert.ok(
    page && pages.length <= maxPages,
    `the pages were: ${pages.map(listAlerts).join('; ')}`,
  );
  const sent = listAlerts(page);
  for (const { annotations } of page.alerts)
    assert.match(annotations['description'] ?? '', /lab\/db.*diagnose statefulset\/db -n lab/);
  const delayMs = page.atMs - startMs;
  assertWithin(delayMs, PAGE_LIMIT_MS, `the page with ${sent.join(', ')}`);
  return `one page with ${sent.join(', ')} after ${Math.round(delayMs / 1000)} s`;
}
