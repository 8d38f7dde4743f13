import assert from 'node:assert/strict';
import test from 'node:test';
import { buildPageRoute } from '../../deploy/generate/prometheus/alertmanager.ts';
import { buildInhibitRules } from '../../deploy/generate/prometheus/inhibition.ts';
import { buildAlerts } from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { startAlertmanager } from '../support/alertmanager.ts';
import { eventually } from '../support/eventually.ts';
import { skipWithout } from '../support/tools.ts';

const skip = skipWithout('prometheus-alertmanager');
const SPEED = 15;
const SEVERITIES = new Map<string, string>(
  buildAlerts(DEFAULT_SETTINGS).map(({ name, severity }) => [name, severity]),
);
const TIMEOUT_MS = 60_000;

interface Scenario {
  /** The firing alerts, as `Alert` or `Alert pod`. */
  readonly fires: readonly string[];
  readonly silenced?: string;
  /** The alerts that each get a notification, in alphabetical order and separated by spaces. */
  readonly sent: string;
}

const OUTAGE_PAGES = ['QuorumLost', 'QuorumTwoLeaders', 'QuorumWritesFailing'];

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  mesh: {
    fires: [
      'QuorumLost',
      'QuorumNoLeader',
      ...[0, 1, 2].flatMap((pod) => [
        `QuorumMeshLoopbackDelivery zk-${pod}`,
        `QuorumMemberNotReady zk-${pod}`,
      ]),
    ],
    sent: 'QuorumLost',
  },
  'one-killed': {
    fires: [
      'QuorumMarginZero',
      'QuorumMembersMissing',
      'QuorumMemberOut zk-0',
      'QuorumCriticalFinding zk-0',
      'QuorumMemberNotReady zk-0',
    ],
    sent: 'QuorumMarginZero',
  },
  'two-killed': { fires: ['QuorumLost', 'QuorumNoLeader'], sent: 'QuorumLost' },
  'database-full': {
    fires: ['QuorumWritesFailing', 'QuorumServerRejectsWork zk-0'],
    sent: 'QuorumWritesFailing',
  },
  'pauses-grow-longer': {
    fires: [
      'QuorumWritesFailing',
      'QuorumLost',
      'QuorumNoLeader',
      'QuorumCommitsStalled zk-0',
      'QuorumLeaderFlapping',
    ],
    sent: 'QuorumLost QuorumWritesFailing',
  },
  'cut-off': {
    fires: [
      'QuorumStalledLink zk-2',
      'QuorumMarginZero',
      'QuorumMembersMissing',
      'QuorumMemberOut zk-0',
    ],
    sent: 'QuorumMarginZero',
  },
  hung: {
    fires: ['QuorumProcessHung zk-0', 'QuorumMarginZero', 'QuorumMemberOut zk-0'],
    sent: 'QuorumMarginZero',
  },
  'one-of-five': {
    fires: ['QuorumMembersMissing', 'QuorumMemberOut zk-0', 'QuorumMemberNotReady zk-0'],
    sent: 'QuorumMembersMissing',
  },
  'probe-killed': { fires: ['QuorumProbeDown zk-0'], sent: 'QuorumProbeDown' },
  flapping: { fires: ['QuorumLeaderFlapping'], sent: 'QuorumLeaderFlapping' },
  'split-brain': {
    fires: [
      'QuorumTwoLeaders',
      'QuorumSplitBrainRisk',
      'QuorumMembersMissing',
      'QuorumMemberOut zk-0',
    ],
    sent: 'QuorumTwoLeaders',
  },
  'silenced-writes-without-margin': {
    fires: ['QuorumWritesFailing', 'QuorumMarginZero'],
    silenced: 'QuorumWritesFailing',
    sent: 'QuorumMarginZero',
  },
  ...Object.fromEntries(
    OUTAGE_PAGES.map((silenced) => [
      `silenced-${silenced}`,
      {
        fires: OUTAGE_PAGES,
        silenced,
        sent: OUTAGE_PAGES.filter((name) => name !== silenced).join(' '),
      },
    ]),
  ),
};

async function post(address: string, fires: readonly string[], ensemble: string): Promise<void> {
  const body = fires.map((fired) => {
    const [alertname = '', pod] = fired.split(' ');
    return {
      labels: {
        alertname,
        severity: SEVERITIES.get(alertname),
        namespace: 'data',
        ensemble,
        ...(pod ? { pod } : {}),
      },
    };
  });
  await postJson(address, 'alerts', body);
}

function silence(address: string, alertname: string, ensemble: string): Promise<void> {
  return postJson(address, 'silences', {
    matchers: Object.entries({ alertname, ensemble }).map(([name, value]) => ({
      name,
      value,
      isRegex: false,
    })),
    startsAt: new Date(),
    endsAt: new Date(Date.now() + 3_600_000),
    createdBy: 'test',
    comment: 'test',
  });
}

async function postJson(address: string, path: string, body: unknown): Promise<void> {
  const { ok } = await fetch(`http://${address}/api/v2/${path}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  assert.ok(ok);
}

test('no alert inhibits a page for an outage', () => {
  const targets = buildInhibitRules(DEFAULT_SETTINGS).flatMap((rule) => rule.target_matchers);
  assert.match(targets.join(), /QuorumMemberOut/);
  assert.doesNotMatch(targets.join(), new RegExp(OUTAGE_PAGES.join('|')));
});

test('Alertmanager sends one notification for each cause, and no silence hides another page', {
  skip,
}, async (t) => {
  const { address, notifications, stop } = await startAlertmanager(SPEED);
  t.after(stop);
  const listSent = (ensemble: string): string[] =>
    notifications
      .filter(({ alerts }) => alerts.some(({ labels }) => labels['ensemble'] === ensemble))
      .map(({ alerts }) =>
        alerts
          .map(({ labels }) => labels['alertname'])
          .sort()
          .join(' '),
      );
  const waitUntilSent = (ensemble: string) =>
    eventually({
      what: `a notification for ${ensemble}`,
      withinMs: TIMEOUT_MS,
      check: () => listSent(ensemble)[0] ?? null,
    });
  for (const [ensemble, { fires, silenced }] of Object.entries(SCENARIOS)) {
    for (const fired of fires) assert.ok(SEVERITIES.has(fired.split(' ')[0] ?? ''), fired);
    if (silenced !== undefined) await silence(address, silenced, ensemble);
    await post(address, fires, ensemble);
  }
  for (const ensemble of Object.keys(SCENARIOS)) await waitUntilSent(ensemble);
  // Any extra notification has the same group_wait, so it would arrive before this one.
  await post(address, ['QuorumLost'], 'last');
  await waitUntilSent('last');
  for (const [ensemble, { sent }] of Object.entries(SCENARIOS))
    assert.deepEqual(
      listSent(ensemble).sort((a, b) => a.localeCompare(b)),
      sent.split(' '),
      ensemble,
    );
});

test("a page outlasts the route's interval, so that it cannot resolve before it is sent", () => {
  const toMinutes = (duration = '') => Number(/^(\d+)m$/.exec(duration)?.[1]);
  const intervalMinutes = toMinutes(buildPageRoute(DEFAULT_SETTINGS).group_interval);
  for (const { name, keepFiringFor } of buildAlerts(DEFAULT_SETTINGS))
    if (OUTAGE_PAGES.includes(name))
      assert.ok(toMinutes(keepFiringFor) > 2 * intervalMinutes, name);
});

test('each outage opens one incident', { skip }, async (t) => {
  const { address, notifications, stop } = await startAlertmanager(SPEED);
  t.after(stop);
  /** Sends an alert, and returns the next notification that contains it. */
  const notify = async (alertname: string, reason: string, endsAt?: Date) => {
    const earlier = notifications.length;
    const labels = { alertname, reason, severity: 'critical', ensemble: 'zk' };
    await postJson(address, 'alerts', [{ labels, endsAt }]);
    return eventually({
      what: `a notification for ${reason}`,
      withinMs: TIMEOUT_MS,
      check: () =>
        notifications
          .slice(earlier)
          .find(({ alerts }) => alerts.some((alert) => alert.labels['reason'] === reason)) ?? null,
    });
  };
  const first = await notify('QuorumLost', 'all-members-out');
  await t.test('a changed reason continues the incident', async () => {
    assert.equal((await notify('QuorumLost', 'no-majority')).groupKey, first.groupKey);
    assert.equal((await notify('QuorumLost', 'all-members-out', new Date())).status, 'firing');
  });
  await t.test('another alert opens its own incident', async () => {
    assert.notEqual((await notify('QuorumWritesFailing', 'memory-full')).groupKey, first.groupKey);
  });
  await t.test('the same alert pages again after it has resolved', async () => {
    assert.equal((await notify('QuorumLost', 'no-majority', new Date())).status, 'resolved');
    const { receiver, status } = await notify('QuorumLost', 'no-majority');
    assert.deepEqual([receiver, status], ['pages', 'firing']);
  });
  await t.test("the user's own alerts stay on the parent route", async () => {
    assert.equal((await notify('QuorumQueueDown', 'foreign')).groupKey, '{}:{}');
  });
});
