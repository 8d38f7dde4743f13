import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildRecordingRules } from '../../deploy/generate/prometheus/records.ts';
import {
  buildAlerts,
  buildRuleFile,
  type RuleFile,
} from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import {
  type IncreasingMetricValues,
  MEMBERS,
  type PodState,
  renderPodMetrics,
} from '../extended/fleet/pods.ts';
import { serveTargets } from '../extended/fleet/targets.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { speedUpRules } from '../support/quick-rules.ts';
import { TimingError } from '../support/timing.ts';
import { skipWithout } from '../support/tools.ts';
import { expandVariables, listDashboardQueries, ONE_HOUR } from './dashboard-queries.ts';

const skip = skipWithout('prometheus');
const TIMEOUT_MS = 60_000;

const leads = { role: 'leader', inQuorum: true } as const;
const follows = { role: 'learner', inQuorum: true } as const;
const seeks = { role: 'looking', inQuorum: false, findings: ['no-quorum'] } as const;

/** The expiry time of an expired certificate. */
const ENDED = '2026-01-01T00:00:00.000Z';

type Shown = Omit<PodState, 'member'>;

/** Three-member ensembles whose states together trigger every alert. */
const ENSEMBLES: Readonly<Record<string, readonly Shown[]>> = {
  healthy: [leads, follows, follows],
  lost: [seeks, seeks, seeks],
  'one-out': [
    { ...leads, margin: 0 },
    follows,
    { ...seeks, findings: ['client-port-closed', 'peer-missing'] },
  ],
  full: [{ ...leads, writesBlocked: true, findings: ['server-rejects-work'] }, follows, follows],
  'two-leaders': [{ ...leads, primaryOf: 'cache' }, leads, follows],
  troubled: [
    {
      ...leads,
      stalled: 2,
      hasProxy: true,
      findings: [
        'accept-queue-backlog',
        'srvr-disagrees',
        'quorum-at-risk',
        'split-brain-risk',
        'data-diverged',
        'commits-stalled',
        'server-rejects-work',
        'server-login-rejected',
        'replication-broken',
      ],
    },
    { role: 'unknown', inQuorum: null, verdict: 'unknown', findings: ['service-mismatch'] },
    {
      role: 'looking',
      inQuorum: null,
      bootstrap: true,
      findings: ['mesh-loopback-delivery', 'certificate-expiring', 'partial-partition'],
      lastScanSecondsAgo: 500,
      certificate: { subject: 'CN=zk-2', notBefore: ENDED, notAfter: ENDED },
    },
  ],
  restless: [leads, follows, follows],
  down: [leads, follows, follows],
  '': [leads, follows, follows],
};

/** Serves the fake pods. One of them changes at every scrape. */
function createScrapeHandler(): (path: string) => Promise<string | null> {
  const nowSeconds = Math.floor(Date.now() / 1000);
  // Rendering all pods every second would exceed the scrape timeout on a busy machine.
  const rendered = new Map<string, Promise<string>>();
  let restlessScrapes = 0;
  return async (path) => {
    const [, ensemble = '', index = ''] = path.split('/');
    const shown = ENSEMBLES[ensemble]?.[Number(index)];
    const member = MEMBERS[Number(index)];
    if (shown === undefined || member === undefined || path === '/down/0') return null;
    const isRestless = path === '/restless/0';
    if (isRestless) restlessScrapes += 1;
    const count = isRestless ? restlessScrapes : 0;
    const growing: IncreasingMetricValues = {
      nowSeconds,
      cpuSeconds: 5,
      scans: 10 + count,
      scanErrors: count,
      logLinesDropped: count,
    };
    const key = `${path}/${count}`;
    const role = count % 2 === 0 && count > 0 ? follows : shown;
    const state = count % 3 === 0 ? role : { ...role, ready: false };
    const text = rendered.get(key) ?? renderPodMetrics({ member, ...state }, growing);
    rendered.set(key, text);
    return text;
  };
}

function buildScrapeConfig(port: number): unknown {
  return {
    job_name: DEFAULT_SETTINGS.job,
    static_configs: Object.keys(ENSEMBLES).flatMap((ensemble) =>
      MEMBERS.map((member, index) => ({
        targets: [`127.0.0.1:${port}`],
        labels: {
          __metrics_path__: `/${ensemble}/${index}`,
          cluster: 'test',
          namespace: 'data',
          ...(ensemble === '' ? {} : { ensemble }),
          pod: `${ensemble}-${member}`,
        },
      })),
    ),
  };
}

/** The rules about two writers wait through the offset of a range, and the others through `for`. */
function buildRulesWithoutDelays(): RuleFile {
  const { groups } = speedUpRules(buildRuleFile(DEFAULT_SETTINGS), Number.POSITIVE_INFINITY);
  return {
    groups: groups.map(({ name, rules }) => ({
      name,
      rules: rules.map((rule) => ({
        ...rule,
        expr: rule.expr.replaceAll(/(\[(\w+)\]) offset \2/g, '$1 offset 1s'),
      })),
    })),
  };
}

test("the alerts, recording rules and dashboards work on the sidecar's own output", {
  skip,
}, async (t) => {
  const targets = await serveTargets(createScrapeHandler());
  t.after(() => targets.close());
  const prometheus = await startPrometheus({
    global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
    rules: buildRulesWithoutDelays(),
    scrape_configs: [buildScrapeConfig(targets.port)],
  });
  t.after(() => prometheus.stop());

  await t.test('every alert fires, but none for the healthy ensemble', async () => {
    const expected = buildAlerts(DEFAULT_SETTINGS)
      .map(({ name }) => name)
      // These alerts fire only if targets are missing.
      .filter((name) => name !== 'QuorumProbeAbsent' && name !== 'QuorumProbeRemoved')
      // This alert reads kube-state-metrics.
      .filter((name) => name !== 'QuorumPodsOutdated');
    const deadline = Date.now() + TIMEOUT_MS;
    for (;;) {
      const alerts = await prometheus.alerts();
      const missing = expected.filter(
        (name) => !alerts.some(({ labels }) => labels['alertname'] === name),
      );
      if (missing.length === 0) {
        assert.deepEqual(
          alerts.filter(({ labels }) => labels['ensemble'] === 'healthy'),
          [],
        );
        return;
      }
      if (Date.now() > deadline) throw new TimingError(`${missing.join(', ')} do not fire`);
      await sleep(300);
    }
  });

  const atSeconds = Date.now() / 1000;
  // These records have a value only with missing targets, refused clients or kube-state-metrics.
  const {
    departed,
    refusing,
    desiredReplicas,
    readyReplicas,
    lostReplicas,
    inMaintenance,
    ...records
  } = buildRecordingRules(DEFAULT_SETTINGS);
  for (const { record } of Object.values(records)) {
    await t.test(`${record} is recorded`, async () => {
      assert.notDeepEqual(await prometheus.query(record, atSeconds), []);
    });
  }

  for (const query of listDashboardQueries()) {
    await t.test(`${query.at} has a result: ${query.expr}`, async () => {
      const results = await Promise.all(
        Object.keys(ENSEMBLES).map((ensemble) => {
          const variables = {
            cluster: 'test',
            namespace: 'data',
            ensemble,
            __rate_interval: '5s',
            ...ONE_HOUR,
          };
          return prometheus.query(expandVariables(query, variables), atSeconds);
        }),
      );
      // Annotations compare with the value of one minute earlier.
      assert.ok(results.flat().length > 0 || query.of === 'annotation', 'no series');
    });
  }
});
