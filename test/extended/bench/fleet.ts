import { setTimeout as sleep } from 'node:timers/promises';
import { buildRuleFile } from '../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../deploy/generate/prometheus/settings.ts';
import { type LocalPrometheus, startPrometheus } from '../../support/prometheus.ts';
import { createFakeFleet, type Fleet } from '../fleet/fleet.ts';
import { serveTargets } from '../fleet/targets.ts';
import { readCpuMs } from './cost.ts';
import { statusMiB } from './memory.ts';
import { formatMeasurement, markdown, median } from './table.ts';

/** The size of a fleet and its scrape settings. */
export interface FleetPlan {
  readonly pods: number;
  readonly intervalSeconds: number;
  /** The number of scrapes of each pod, first with a quorum and then again without one. */
  readonly rounds: number;
}

/** The resources that Prometheus uses for a fleet in one state. */
export interface FleetCost {
  readonly series: number;
  readonly residentMiB: number;
  /** The time to evaluate all rule groups once. */
  readonly ruleSeconds: number;
  /** CPU time of the whole Prometheus from one scrape of all pods to the next. */
  readonly cpuSeconds: number;
  readonly firing: number;
}

/**
 * The first scrapes are not measured, because Prometheus is still creating series and pending
 * alerts.
 */
const UNMEASURED = 2;
const DISCOVERY_MS = 30_000;

/** Measures a real Prometheus that scrapes fake fleets, and returns a Markdown table. */
export async function benchFleet(plans: readonly FleetPlan[]): Promise<string> {
  const rows: string[][] = [];
  for (const plan of plans) {
    const { healthy, lost } = await measureFleet(plan);
    rows.push([
      `${plan.pods} pods each ${plan.intervalSeconds} s`,
      `${healthy.series}`,
      formatMeasurement(healthy.residentMiB),
      formatMeasurement(lost.residentMiB),
      formatMeasurement(healthy.ruleSeconds),
      formatMeasurement(lost.ruleSeconds),
      formatMeasurement(healthy.cpuSeconds),
      formatMeasurement(lost.cpuSeconds),
      `${lost.firing}`,
    ]);
  }
  return markdown(
    [
      '',
      'series',
      'resident MiB, healthy',
      'all lost',
      'rules, s, healthy',
      'all lost',
      'CPU s an interval, healthy',
      'all lost',
      'alerts that fire then',
    ],
    rows,
  );
}

/** Measures Prometheus while it scrapes one fleet, first with a quorum and then without one. */
export async function measureFleet(
  plan: FleetPlan,
): Promise<{ readonly healthy: FleetCost; readonly lost: FleetCost }> {
  const fleet = await createFakeFleet(plan.pods);
  const targets = await serveTargets(fleet.answer);
  try {
    const prometheus = await startPrometheus({
      global: everySeconds(plan.intervalSeconds),
      rules: buildRuleFile(DEFAULT_SETTINGS),
      scrape_configs: [scrapeConfig(fleet, targets.port)],
    });
    try {
      await allScraped(prometheus, plan);
      const healthy = await cost(prometheus, plan);
      fleet.lose();
      return { healthy, lost: await cost(prometheus, plan) };
    } finally {
      await prometheus.stop();
    }
  } finally {
    targets.close();
  }
}

function everySeconds(seconds: number): Record<string, string> {
  const interval = `${seconds}s`;
  return {
    scrape_interval: interval,
    scrape_timeout: `${Math.min(10, seconds)}s`,
    evaluation_interval: interval,
  };
}

function scrapeConfig(fleet: Fleet, port: number): unknown {
  return {
    job_name: DEFAULT_SETTINGS.job,
    static_configs: fleet.pods.map(({ path, labels }) => ({
      targets: [`127.0.0.1:${port}`],
      labels: { ...labels, __metrics_path__: path },
    })),
  };
}

/** Throws if a pod is not scraped within three intervals after target discovery. */
async function allScraped(prometheus: LocalPrometheus, plan: FleetPlan): Promise<void> {
  await prometheus.until(
    `sum(up{job="${DEFAULT_SETTINGS.job}"})`,
    plan.intervalSeconds * 3_000 + DISCOVERY_MS,
    ([up]) => Number(up?.value) === plan.pods,
  );
}

async function cost(prometheus: LocalPrometheus, plan: FleetPlan): Promise<FleetCost> {
  const seconds: number[] = [];
  let residentMiB = 0;
  let cpuBeforeMs = 0;
  for (let round = 0; round < plan.rounds; round++) {
    await sleep(plan.intervalSeconds * 1000);
    residentMiB = Math.max(residentMiB, statusMiB(prometheus.pid, 'VmRSS'));
    if (round === UNMEASURED - 1) cpuBeforeMs = readCpuMs(prometheus.pid);
    if (round < UNMEASURED) continue;
    const groups = await prometheus.groups();
    seconds.push(groups.reduce((sum, { evaluationTime }) => sum + evaluationTime, 0));
  }
  const cpuMs = (readCpuMs(prometheus.pid) - cpuBeforeMs) / (plan.rounds - UNMEASURED);
  const alerts = await prometheus.alerts();
  return {
    series: await prometheus.headSeries(),
    residentMiB,
    ruleSeconds: median(seconds),
    cpuSeconds: cpuMs / 1_000,
    firing: alerts.length,
  };
}
