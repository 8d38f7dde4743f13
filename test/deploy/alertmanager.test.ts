import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { stringify } from 'yaml';
import * as z from 'zod';
import { buildInhibitRules } from '../../deploy/generate/prometheus/inhibition.ts';
import { buildAlerts } from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { freePort } from '../support/free-port.ts';
import { skipWithout, toolPath } from '../support/tools.ts';

const skip = skipWithout('prometheus-alertmanager');
const TIMEOUT_MS = 60_000;

interface Scenario {
  /** The firing alerts, as `Alert` or `Alert pod`. */
  readonly fires: readonly string[];
  readonly silenced?: string;
  /** The alerts of the only notification, in alphabetical order and separated by spaces. */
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

const notification = z.looseObject({
  alerts: z.array(z.looseObject({ labels: z.record(z.string(), z.string()) })),
});

/** A received notification. */
type Sent = readonly { readonly ensemble: string; readonly alert: string }[];

function receiver(came: Sent[]): Server {
  return createServer((request, response) => {
    let body = '';
    request.on('data', (part: Buffer) => {
      body += part.toString();
    });
    request.on('end', () => {
      const { alerts } = notification.parse(JSON.parse(body));
      came.push(
        alerts.map(({ labels }) => ({
          ensemble: labels['ensemble'] ?? '',
          alert: labels['alertname'] ?? '',
        })),
      );
      response.end();
    });
  });
}

const addressSchema = z.object({ port: z.int() });

function portOf(address: AddressInfo | string | null): number {
  return addressSchema.parse(address).port;
}

async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await holds())) {
    if (Date.now() > deadline) throw new Error(`not within ${TIMEOUT_MS} ms: ${what}`);
    await sleep(100);
  }
}

function alertmanager(folder: string, port: number, webhookPort: number): ChildProcess {
  const url = `http://127.0.0.1:${webhookPort}/`;
  const config = {
    route: { receiver: 'all', group_by: DEFAULT_SETTINGS.by, group_wait: '2s' },
    receivers: [{ name: 'all', webhook_configs: [{ url }] }],
    inhibit_rules: buildInhibitRules(DEFAULT_SETTINGS),
  };
  writeFileSync(join(folder, 'alertmanager.yml'), stringify(config));
  return spawn(
    toolPath('prometheus-alertmanager'),
    [
      `--config.file=${join(folder, 'alertmanager.yml')}`,
      `--storage.path=${join(folder, 'data')}`,
      `--web.listen-address=127.0.0.1:${port}`,
      '--cluster.listen-address=',
    ],
    { stdio: 'ignore' },
  );
}

async function post(port: number, fires: readonly string[], ensemble: string): Promise<void> {
  const body = fires.map((fired) => {
    const [alertname = '', pod] = fired.split(' ');
    return { labels: { alertname, namespace: 'data', ensemble, ...(pod ? { pod } : {}) } };
  });
  await postJson(port, 'alerts', body);
}

function silence(port: number, alertname: string, ensemble: string): Promise<void> {
  return postJson(port, 'silences', {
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

async function postJson(port: number, path: string, body: unknown): Promise<void> {
  const { ok } = await fetch(`http://127.0.0.1:${port}/api/v2/${path}`, {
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

test('Alertmanager sends one notification for each fault, and no silence hides another page', {
  skip,
}, async () => {
  const known = new Set<string>(buildAlerts(DEFAULT_SETTINGS).map(({ name }) => name));
  const came: Sent[] = [];
  const webhook = receiver(came).listen(0, '127.0.0.1');
  await once(webhook, 'listening');
  const port = await freePort();
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-alertmanager-'));
  const server = alertmanager(folder, port, portOf(webhook.address()));
  try {
    await until('Alertmanager is ready', () =>
      fetch(`http://127.0.0.1:${port}/-/ready`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    for (const [ensemble, { fires, silenced }] of Object.entries(SCENARIOS)) {
      for (const fired of fires) assert.ok(known.has(fired.split(' ')[0] ?? ''), fired);
      if (silenced !== undefined) await silence(port, silenced, ensemble);
      await post(port, fires, ensemble);
    }
    await until('each fault is sent', () => came.length >= Object.keys(SCENARIOS).length);
    // Any extra notification has the same group_wait, so it would arrive before this one.
    await post(port, ['QuorumLost'], 'last');
    await until('the last is sent', () => came.flat().some(({ ensemble }) => ensemble === 'last'));
    for (const [ensemble, { sent }] of Object.entries(SCENARIOS)) {
      const ofFault = came.filter((alerts) => alerts.some((each) => each.ensemble === ensemble));
      const names = ofFault.map((alerts) =>
        alerts
          .map(({ alert }) => alert)
          .sort()
          .join(' '),
      );
      assert.deepEqual(names, [sent], ensemble);
    }
  } finally {
    server.kill();
    if (server.exitCode === null && server.signalCode === null) await once(server, 'exit');
    webhook.close();
    rmSync(folder, { recursive: true });
  }
});
