import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { buildRecordingRules } from '../../deploy/generate/prometheus/records.ts';
import {
  buildAlerts,
  buildRuleFile,
  type RuleFile,
} from '../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { buildDefaultKeepList } from '../../deploy/generate/scraping.ts';
import {
  createPodMetricsRenderer,
  type IncreasingMetricValues,
  MEMBERS,
  type PodState,
} from '../fleet/pods.ts';
import { serveTargets } from '../fleet/targets.ts';
import { type Prometheus, type Series, startPrometheus } from '../support/prometheus.ts';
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

/** The same pods are scraped twice: whole, and through the keep-list. */
const SCRAPES = ['whole', 'kept'] as const;

/** The fake pods. One of them changes at every scrape until the test freezes it. */
interface Pods {
  answer(path: string): Promise<string | null>;
  calm(): void;
  /** How often the changing pod was scraped after it was frozen, by path. */
  readonly calmScrapes: ReadonlyMap<string, number>;
}

function pods(): Pods {
  const nowSeconds = Math.floor(Date.now() / 1000);
  const write = createPodMetricsRenderer();
  // Rendering all pods every second would exceed the scrape timeout on a busy machine.
  const rendered = new Map<string, Promise<string>>();
  const scrapes = new Map<string, number>();
  const calmScrapes = new Map<string, number>();
  let isCalm = false;
  const countIn = (counts: Map<string, number>, path: string): number => {
    const count = (counts.get(path) ?? 0) + 1;
    counts.set(path, count);
    return count;
  };
  return {
    calmScrapes,
    calm() {
      isCalm = true;
    },
    async answer(path) {
      const [, , ensemble = '', index = ''] = path.split('/');
      const shown = ENSEMBLES[ensemble]?.[Number(index)];
      const member = MEMBERS[Number(index)];
      if (shown === undefined || member === undefined || path.endsWith('/down/0')) return null;
      const grown = ensemble === 'restless' && index === '0' ? countIn(scrapes, path) : 0;
      if (isCalm && grown > 0) countIn(calmScrapes, path);
      const count = isCalm && grown > 0 ? 1_001 : grown;
      const growing: IncreasingMetricValues = {
        nowSeconds,
        cpuSeconds: 5,
        scans: 10 + count,
        scanErrors: count,
        logLinesDropped: count,
      };
      const key = `${ensemble}/${index}/${count}`;
      const role = count % 2 === 0 && count > 0 ? follows : shown;
      const state = count % 3 === 0 ? role : { ...role, ready: false };
      const text = rendered.get(key) ?? write({ member, ...state }, growing);
      rendered.set(key, text);
      return text;
    },
  };
}

function scrapeConfigs(port: number): unknown[] {
  return SCRAPES.map((scrape) => ({
    job_name: scrape,
    static_configs: Object.keys(ENSEMBLES).flatMap((ensemble) =>
      MEMBERS.map((member, index) => ({
        targets: [`127.0.0.1:${port}`],
        labels: {
          __metrics_path__: `/${scrape}/${ensemble}/${index}`,
          job: DEFAULT_SETTINGS.job,
          cluster: scrape,
          namespace: 'data',
          ...(ensemble === '' ? {} : { ensemble }),
          pod: `${ensemble}-${member}`,
        },
      })),
    ),
    ...(scrape === 'kept' ? { metric_relabel_configs: buildDefaultKeepList() } : {}),
  }));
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

/** Sorts a query result and removes the label that distinguishes the two scrape jobs. */
function comparable(answer: readonly Series[], expression: string): string[] {
  // The jobs scrape at different moments, so their rates differ slightly.
  const isRate = /rate|increase|changes|offset|_over_time/.test(expression);
  return answer
    .map(({ labels: { cluster: _, ...labels }, value }) => {
      const shown = isRate ? 'a rate' : value;
      return `${JSON.stringify(Object.entries(labels).sort())} ${shown}`;
    })
    .sort();
}

/** Returns the alerts that fire for one scrape job, without time-dependent values in their text. */
async function firing(prometheus: Prometheus, cluster: string): Promise<string[]> {
  const alerts = await prometheus.alerts();
  return alerts
    .filter(({ labels }) => labels['cluster'] === cluster)
    .map(({ labels: { cluster: _, ...labels }, annotations }) => {
      const words = JSON.stringify(annotations).replaceAll(`${cluster}/`, '');
      return `${JSON.stringify(Object.entries(labels).sort())} ${words.replaceAll(/[\d.]+/g, 'n')}`;
    })
    .sort();
}

/** A scrape that times out in only one job makes the jobs differ, whatever the keep-list contains. */
async function assertAlike(
  prometheus: Prometheus,
  kept: unknown,
  whole: unknown,
  message?: string,
): Promise<void> {
  if (isDeepStrictEqual(kept, whole)) return;
  const late = await prometheus.query(
    'max_over_time(scrape_duration_seconds[1h]) >= 1',
    Date.now() / 1000,
  );
  if (late.length > 0)
    throw new TimingError(
      `the jobs differ, and the scrapes of ${late.length} targets have timed out`,
    );
  assert.deepEqual(kept, whole, message);
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + TIMEOUT_MS;
  while (!(await holds())) {
    assert.ok(Date.now() < deadline, what);
    await sleep(300);
  }
}

test('alerts, recording rules and dashboards show the same with the keep-list as without it', {
  skip,
}, async (t) => {
  const pretended = pods();
  const targets = await serveTargets(pretended.answer);
  t.after(() => targets.close());
  const prometheus = await startPrometheus({
    global: { scrape_interval: '1s', scrape_timeout: '1s', evaluation_interval: '1s' },
    rules: buildRulesWithoutDelays(),
    scrape_configs: scrapeConfigs(targets.port),
  });
  t.after(() => prometheus.stop());

  await t.test('every alert fires in both, with the same words', async () => {
    const expected = buildAlerts(DEFAULT_SETTINGS)
      .map(({ name }) => name)
      // These alerts fire only if targets are missing.
      .filter((name) => name !== 'QuorumProbeAbsent' && name !== 'QuorumProbeRemoved')
      // This alert reads kube-state-metrics, to which the keep-list does not apply.
      .filter((name) => name !== 'QuorumPodsOutdated');
    let missing: readonly string[] = expected;
    await until('these alerts fire in both', async () => {
      const fire = await Promise.all(SCRAPES.map((scrape) => firing(prometheus, scrape)));
      missing = expected.filter((name) =>
        fire.some((alerts) => !alerts.some((alert) => alert.includes(`"${name}"`))),
      );
      return missing.length === 0;
    }).catch((error: unknown) => {
      throw new Error(`${missing.join(', ')} do not fire`, { cause: error });
    });
    pretended.calm();
    const isCalm = (count: number): boolean => count >= 4;
    await until('both have been scraped since, and evaluated', async () => {
      const counts = [...pretended.calmScrapes.values()];
      return counts.length === SCRAPES.length && counts.every(isCalm);
    });
    const [whole, kept] = await Promise.all(SCRAPES.map((each) => firing(prometheus, each)));
    await assertAlike(prometheus, kept, whole);
  });

  const atSeconds = Date.now() / 1000;
  // These records have a value only with missing targets or kube-state-metrics.
  const { departed, desiredReplicas, readyReplicas, lostReplicas, inMaintenance, ...records } =
    buildRecordingRules(DEFAULT_SETTINGS);
  for (const { record } of Object.values(records)) {
    await t.test(`${record} is recorded alike`, async () => {
      const [whole = [], kept = []] = await Promise.all(
        SCRAPES.map((cluster) => prometheus.query(`${record}{cluster="${cluster}"}`, atSeconds)),
      );
      assert.ok(whole.length > 0);
      await assertAlike(prometheus, comparable(kept, record), comparable(whole, record));
    });
  }

  for (const query of listDashboardQueries()) {
    await t.test(`${query.at} shows the same: ${query.expr}`, async () => {
      let shown = 0;
      for (const ensemble of Object.keys(ENSEMBLES)) {
        const variables = {
          namespace: 'data',
          ensemble,
          __rate_interval: '5s',
          ...ONE_HOUR,
        };
        const [whole = [], kept = []] = await Promise.all(
          SCRAPES.map((cluster) => {
            const expression = expandVariables(query, { ...variables, cluster });
            return prometheus.query(expression, atSeconds);
          }),
        );
        shown += whole.length;
        await assertAlike(
          prometheus,
          comparable(kept, query.expr),
          comparable(whole, query.expr),
          ensemble,
        );
      }
      // Annotations compare with the value of one minute earlier.
      assert.ok(shown > 0 || query.of === 'annotation', 'no series');
    });
  }
});
