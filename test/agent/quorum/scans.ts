import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import {
  STATE_BEFORE_FIRST_SCAN,
  type StateBetweenScans,
} from '../../../src/agent/quorum/state.ts';
import {
  assessMemberHealth,
  type MemberHealthAssessment,
} from '../../../src/agent/report/assess.ts';
import { readKernelTcpCounters, readProcSocketTables } from '../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../src/agent/sockets/table.ts';
import { createCpuMeter } from '../../../src/agent/sockets/timing.ts';
import { UNKNOWN_POD } from '../../../src/common/model/names.ts';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Finding, Report } from '../../../src/common/model/report.ts';
import type { Ensemble, EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { PEERS, POD } from '../connections/rows.ts';
import { type ObservationOverrides, observe } from './observation.ts';

/** Lists members by address. A leading `*` marks an observer. */
export function listByAddress(...addresses: readonly string[]): Ensemble {
  return members(addresses, true);
}

/** Lists members by name. A leading `*` marks an observer. */
export function listByName(...names: readonly string[]): Ensemble {
  return members(names, false);
}

export function createSizedEnsemble(voters: number, observers = 0): Ensemble {
  return { kind: 'size', voters, observers };
}

function members(names: readonly string[], literal: boolean): Ensemble {
  return {
    kind: 'members',
    members: names.map((name) => ({
      name: name.replace('*', ''),
      literal,
      observer: name.startsWith('*'),
    })),
  };
}

/** The settings of a one-shot scan. */
export const ONE_SHOT: EvaluationSettings = {
  profile: zookeeper,
  ensemble: listByAddress(POD, ...PEERS),
  podName: 'pod',
  identity: UNKNOWN_POD,
  service: { from: 'none' },
  leaderServes: null,
  mesh: 'auto',
  settleMs: 0,
  persistMs: 0,
  bootstrap: false,
  serverUids: [],
};

/** The agent's default settings. */
export const AGENT: EvaluationSettings = { ...ONE_SHOT, settleMs: 5_000, persistMs: 10_000 };

/** Returns the report of a one-shot scan. */
export function scanOnce(
  rows: readonly Socket[] | SocketTable,
  changes: Partial<EvaluationSettings> = {},
  overrides: ObservationOverrides = {},
): Report {
  const settings = { ...ONE_SHOT, ...changes };
  return assessMemberHealth(
    observe(rows, overrides, settings.profile),
    STATE_BEFORE_FIRST_SCAN,
    settings,
  ).report;
}

export async function readCapturedTable(root: string, profile: Profile): Promise<SocketTable> {
  const { table } = await readProcSocketTables(
    root,
    ['tcp', 'tcp6'],
    {
      watched: groupPortsByPurpose(profile, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS),
      rowCap: 4096,
      littleEndian: true,
    },
    {
      sliceMs: 4,
      clock: () => performance.now(),
      pause: () => new Promise((resolve) => setImmediate(resolve)),
      meter: createCpuMeter(),
    },
  );
  return table;
}

/** Returns the report for a captured folder, as `scan --proc` would. */
export async function scanCapture(
  root: string,
  podAddress: string,
  changes: Partial<EvaluationSettings> = {},
  overrides: ObservationOverrides = {},
): Promise<Report> {
  const { profile } = { ...ONE_SHOT, ...changes };
  const table = await readCapturedTable(root, profile);
  return scanOnce(table, changes, {
    podAddresses: [podAddress],
    counters: readKernelTcpCounters(root),
    ...overrides,
  });
}

/** A series of scans that share the evaluator's state. */
export interface ScanSequence {
  /** Scans `rows` at `nowMs`. */
  scan(
    nowMs: number,
    rows: readonly Socket[] | SocketTable,
    overrides?: ObservationOverrides,
  ): Report;
  last(): MemberHealthAssessment;
  readonly profile: Profile;
}

export function startScans(changes: Partial<EvaluationSettings> = {}): ScanSequence {
  const settings = { ...AGENT, ...changes };
  let state: StateBetweenScans = STATE_BEFORE_FIRST_SCAN;
  let newest: MemberHealthAssessment | null = null;
  return {
    scan(nowMs, rows, overrides = {}) {
      newest = assessMemberHealth(
        observe(rows, { ...overrides, nowMs }, settings.profile),
        state,
        settings,
      );
      state = newest.state;
      return newest.report;
    },
    last() {
      if (newest === null) throw new Error('nothing was scanned yet');
      return newest;
    },
    profile: settings.profile,
  };
}

/** One scan of a run. */
export interface Step extends Omit<ObservationOverrides, 'nowMs'> {
  readonly rows: readonly Socket[];
  readonly atMs?: number;
}

/** Runs consecutive scans and returns all reports. */
export function runScans(
  steps: readonly Step[],
  changes: Partial<EvaluationSettings> = {},
): Report[] {
  const scans = startScans(changes);
  return steps.map(({ rows, atMs = 0, ...overrides }) => scans.scan(atMs, rows, overrides));
}

/** The report of the last scan. */
export function getLastReport(
  steps: readonly Step[],
  changes: Partial<EvaluationSettings> = {},
): Report {
  const last = runScans(steps, changes).at(-1);
  if (last === undefined) throw new Error('no scan was given');
  return last;
}

/** Creates one step per second with the same sockets, from 0 to `seconds`. */
export function repeatScan(
  rows: readonly Socket[],
  seconds: number,
  overrides: Partial<Step> = {},
): Step[] {
  return Array.from({ length: seconds + 1 }, (_, second) => ({
    rows,
    atMs: second * 1_000,
    ...overrides,
  }));
}

export function listCodes({ findings }: Report): string[] {
  return findings.map(({ code }) => code);
}

export function getFinding(report: Report, code: string): Finding {
  const one = report.findings.find((candidate) => candidate.code === code);
  if (one === undefined)
    throw new Error(`no ${code} among ${listCodes(report).join(', ') || 'none'}`);
  return one;
}

export function getCheckStatus(report: Report, check: string): string | undefined {
  return report.checks.find(({ name }) => name === check)?.status;
}
