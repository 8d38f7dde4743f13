import { appendFileSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../../src/common/model/report.ts';
import { AGENT_PORT } from '../harness/agent.ts';
import { CHECK_TIMEOUT_MS, createHttpClient, WRITE_TIMEOUT_MS } from '../harness/client.ts';
import type { Member } from '../harness/members.ts';
import type { MemberScrapes, Scrape } from './alerts/recording.ts';
import type { MemberHistory, Sample } from './score.ts';
import { type EnsembleSpec, PROBES, type ProbeName } from './types.ts';

export const PROBE_PORTS = {
  gated: AGENT_PORT,
  default: AGENT_PORT + 1,
  other: AGENT_PORT + 2,
} as const;
export type SidecarName = keyof typeof PROBE_PORTS;

/** Either verdict is defensible for a member whose writes are slower than this. */
const SLOW_WRITE_MS = 2000;
const CHECK_INTERVAL_MS = 2000;
/** Reports are expensive, and detection times are only summarized for the gated probe. */
const REPORT_INTERVALS_MS = { gated: 1000, default: 4000 };
const SCRAPE_INTERVAL_MS = 5000;
/** This is Prometheus' default `scrape_timeout`. */
const SCRAPE_TIMEOUT_MS = 10_000;

/** Records one member's writes, checks, reports and metrics until the process exits. */
export interface Sampler extends MemberHistory {
  readonly member: Member;
  readonly reports: Readonly<Record<ProbeName, readonly Sample<Report>[]>>;
  readonly scrapes: MemberScrapes;
  /** The scrapes of the sidecar without settings. */
  readonly defaultScrapes: MemberScrapes['sidecar'];
  /** Suspends the writer. The result of the first write afterwards also stands for the pause. */
  pauseWrites(durationMs: number): Promise<void>;
}

const keepAlive = new Agent({ keepAlive: true });

export function queryProbe(
  { pod }: Member,
  probe: SidecarName,
  path: string,
): Promise<{ ok: boolean; body: string }> {
  return new Promise((resolve, reject) => {
    const request = get(
      {
        host: pod.address,
        port: PROBE_PORTS[probe],
        path,
        agent: keepAlive,
        timeout: CHECK_TIMEOUT_MS,
      },
      (response) =>
        text(response).then((body) => resolve({ ok: response.statusCode === 200, body }), reject),
    );
    request.on('timeout', () => request.destroy(new Error(`${path} timed out`)));
    request.on('error', reject);
  });
}

export function startSampler(member: Member, spec: EnsembleSpec, hasOtherBuild: boolean): Sampler {
  const { sampleIntervalMs: intervalMs = 500, metricsPort } = spec;
  const client = spec.createClient(member);
  const checks: Record<string, Sample[]> = {};
  for (const probe of hasOtherBuild ? [...PROBES, 'other' as const] : PROBES) {
    checks[probe] = sample(intervalMs, () =>
      queryProbe(member, probe, '/readyz').then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  }
  for (const [name, check] of Object.entries(client.checks)) {
    checks[name] = sample(CHECK_INTERVAL_MS, () => attempt(check(), CHECK_TIMEOUT_MS));
  }

  let pause: Promise<void> | null = null;
  const writes = sample(intervalMs, async () => {
    if (pause !== null) await Promise.all([client.disconnect?.(), pause]);
    const startMs = Date.now();
    if (!(await attempt(client.write(), WRITE_TIMEOUT_MS))) return false;
    return Date.now() - startMs <= SLOW_WRITE_MS ? true : null;
  });

  return {
    member,
    writes,
    checks,
    reports: { default: sampleReports(member, 'default'), gated: sampleReports(member, 'gated') },
    scrapes: sampleMetrics(member, metricsPort),
    defaultScrapes: sampleSidecar(member, 'default'),
    async pauseWrites(durationMs) {
      pause = sleep(durationMs);
      await pause;
      pause = null;
      const count = writes.length;
      while (writes.length === count) await sleep(intervalMs);
    },
  };
}

function sampleReports(member: Member, probe: ProbeName): Sample<Report>[] {
  return sample(REPORT_INTERVALS_MS[probe], async () => {
    const response = await queryProbe(member, probe, '/api/v1/report').catch(() => null);
    if (!response?.ok) return undefined;
    const report: Report = JSON.parse(response.body);
    appendFileSync(join(member.directory, `${probe}-reports.jsonl`), `${JSON.stringify(report)}\n`);
    return report;
  });
}

/**
 * A PodMonitor discovers the sidecars, so their targets disappear with their pods. The servers are
 * static targets, because their projects' rules rely on `up == 0` for a lost member.
 */
function sampleMetrics(member: Member, serverPort: number | undefined): MemberScrapes {
  return {
    sidecar: sampleSidecar(member, 'gated'),
    server:
      serverPort === undefined ? [] : sample(SCRAPE_INTERVAL_MS, () => scrape(member, serverPort)),
  };
}

function sampleSidecar(member: Member, probe: ProbeName): Sample<Scrape>[] {
  return sample<Scrape>(SCRAPE_INTERVAL_MS, async () =>
    member.agent.pid === null ? { state: 'absent' } : scrape(member, PROBE_PORTS[probe]),
  );
}

async function scrape(member: Member, port: number): Promise<Scrape> {
  const request = createHttpClient(port);
  const response = await request(member, '/metrics', { timeoutMs: SCRAPE_TIMEOUT_MS }).catch(
    () => null,
  );
  return response?.ok ? { state: 'up', body: response.text } : { state: 'down' };
}

/** Returns a list that grows with every measurement. A sample has the time at which it started. */
function sample<Value>(
  intervalMs: number,
  measure: () => Promise<Value | undefined>,
): Sample<Value>[] {
  const samples: Sample<Value>[] = [];
  const repeat = async (): Promise<void> => {
    const atMs = Date.now();
    const value = await measure();
    if (value !== undefined) samples.push({ atMs, value });
    setTimeout(repeat, Math.max(0, atMs + intervalMs - Date.now()));
  };
  void repeat();
  return samples;
}

function attempt(result: Promise<boolean>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timeoutMs, false);
    result.then(resolve, () => resolve(false)).finally(() => clearTimeout(timer));
  });
}
