import {
  type Agent,
  type AgentDependencies,
  createAgent,
  type PodEnvironmentSnapshot,
  type SocketScanOutcome,
} from '../../../src/agent/loop/loop.ts';
import { createMetricCounterRecorder } from '../../../src/agent/loop/totals.ts';
import { createProcSocketSource } from '../../../src/agent/sockets/source.ts';
import { NO_QUERY_RESULTS } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { EvaluationSettings, ScanSettings } from '../../../src/common/model/settings.ts';
import { POD } from '../connections/rows.ts';
import { AGENT } from '../quorum/scans.ts';
import type { FakeProcDirectory } from './pod.ts';

export const TEST_SCAN_SETTINGS: ScanSettings = {
  hintIntervalMs: 1_000,
  minIntervalMs: 1_000,
  maxIntervalMs: 5_000,
  intervalCapMs: 15_000,
  confirmDelayMs: 200,
  sliceMs: 4,
  busyShare: 0.02,
  idleShare: 0.005,
  rowCap: 4_096,
};

export interface AgentHarness {
  readonly agent: Agent;
  /** Every published report with its time. */
  readonly published: readonly { readonly atMs: number; readonly report: Report }[];
  /** When each scan began, and why. */
  readonly scans: readonly string[];
  /** The feedback that the agent gave the collectors after each scan. */
  readonly seen: readonly SocketScanOutcome[];
  nowMs(): number;
  /** Advances the clock and fires the agent's timers. */
  pass(ms: number): Promise<void>;
  /** Lets time pass until the next scan is done. */
  untilScan(): Promise<void>;
  /** Advances the clock without firing timers, as if the process were suspended. */
  freeze(ms: number): void;
  /** Sets the CPU cost of later scans. */
  costs(cpuMs: number): void;
}

/** Creates an agent with a fake /proc and a fake clock. */
export function createAgentHarness(
  pod: FakeProcDirectory,
  changes: Partial<AgentDependencies> & {
    readonly judge?: Partial<EvaluationSettings>;
    readonly around?: () => Partial<PodEnvironmentSnapshot>;
    readonly scan?: Partial<ScanSettings>;
  } = {},
): AgentHarness {
  const { judge, scan, around = () => ({}), ...overrides } = changes;
  const settings = { ...AGENT, ...judge };
  let nowMs = 0;
  let costMs = 1;
  let due: { readonly work: () => void; readonly atMs: number } | null = null;
  let rearmed: () => void = () => {};
  const published: { atMs: number; report: Report }[] = [];
  const scans: string[] = [];
  const seen: SocketScanOutcome[] = [];
  const scanning = { ...TEST_SCAN_SETTINGS, ...scan };
  const agent = createAgent(settings, scanning, {
    procRoot: pod.root,
    sockets: createProcSocketSource(pod.root),
    isLiveProc: true,
    clock: () => nowMs,
    wallClock: () => new Date(Date.UTC(2026, 0, 1) + nowMs),
    meter: () => ({ begin() {}, end() {}, spentMs: () => costMs }),
    pause: () => Promise.resolve(),
    kernel: 'linux',
    ownConnections: () => ({ dialed: 0, accepted: 0, open: 0 }),
    podContext: {
      now: () => ({
        ensemble: settings.ensemble,
        names: new Map(),
        podAddresses: [POD],
        interfaces: [],
        node: null,
        certificate: null,
        queryResults: NO_QUERY_RESULTS,
        ...around(),
      }),
      onScan: (one) => seen.push(one),
    },
    totals: createMetricCounterRecorder(settings.profile),
    onFault(error) {
      throw error;
    },
    schedule(work, afterMs) {
      due = { work, atMs: nowMs + afterMs };
      rearmed();
    },
    ...overrides,
  });
  let counted = { ...agent.totals().scans };
  agent.onReport((report) => published.push({ atMs: nowMs, report }));

  function recordScans(): void {
    const now = agent.totals().scans;
    for (const reason of ['start', 'change', 'max-age', 'confirm'] as const) {
      if (now[reason] > counted[reason]) scans.push(`${nowMs} ${reason}`);
    }
    counted = { ...now };
  }

  /** Runs the armed timer at its time, and waits until the next is armed. */
  async function fire(): Promise<void> {
    if (due === null) throw new Error('no timer is armed');
    const { work, atMs } = due;
    nowMs = Math.max(nowMs, atMs);
    const done = new Promise<void>((resolve) => {
      rearmed = resolve;
    });
    due = null;
    work();
    await done;
    recordScans();
  }

  return {
    agent: {
      ...agent,
      async start() {
        await agent.start();
        recordScans();
      },
    },
    published,
    scans,
    seen,
    nowMs: () => nowMs,
    async pass(ms) {
      const endMs = nowMs + ms;
      while (due !== null && due.atMs <= endMs) await fire();
      nowMs = endMs;
    },
    async untilScan() {
      const before = scans.length;
      while (scans.length === before) await fire();
    },
    freeze(ms) {
      nowMs += ms;
    },
    costs(cpuMs) {
      costMs = cpuMs;
    },
  };
}
