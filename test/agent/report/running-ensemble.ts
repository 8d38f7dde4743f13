/** Runs three sidecars' evaluations side by side. They read each other's reports in the format of the wire. */

import assert from 'node:assert/strict';
import { parsePeerReportResponse } from '../../../src/agent/evidence/peers/peer-report.ts';
import { serializePeerView } from '../../../src/agent/http/peer-view.ts';
import { computeClusterQuorumState } from '../../../src/agent/quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import {
  NO_QUERY_RESULTS,
  type PeerResponse,
  type QueryResults,
} from '../../../src/common/model/evidence.ts';
import { getQuorumPort, type Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { reportSchema } from '../../../src/common/model/report-schema.ts';
import {
  createServerStatus,
  type Failover,
  type ServerStatus,
  type WatchedPrimary,
} from '../../../src/common/model/server-status.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { decideIfServerMayStop } from '../../../src/hold/checks/hold-policy.ts';
import { collectStopEvidence } from '../../../src/hold/stop-evidence.ts';
import { listens, member, row } from '../connections/rows.ts';
import { peers } from '../quorum/asked-evidence.ts';
import { listByAddress, startScans } from '../quorum/scans.ts';

export const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;

export interface PodState {
  readonly status?: ServerStatus;
  readonly stalledMs?: number;
  /** Replaces the sockets of a member that is connected to all running peers. */
  readonly rows?: readonly Socket[];
  readonly moreRows?: readonly Socket[];
  readonly queryResults?: Partial<QueryResults>;
  readonly hasNoSidecar?: boolean;
}

/** Null stands for a pod that does not exist. */
export type Pods = readonly (PodState | null)[];

/** In a system with a leader's port, the first pod leads. */
function listSockets(profile: Profile, pods: Pods, self: number): Socket[] {
  const own = ADDRESSES[self] ?? '';
  const isHub = profile.quorum.kind === 'hub';
  const port = getQuorumPort(profile)?.ports[0];
  const connections = ADDRESSES.flatMap((address, peer) =>
    peer === self || pods[peer] === null
      ? []
      : [
          ...(!isHub || self === 0 ? [row(`${own}:${port}`, `${address}:40000`)] : []),
          ...(!isHub || peer === 0 ? [row(`${own}:40000`, `${address}:${port}`)] : []),
        ],
  );
  const listeners = isHub
    ? member(own, self === 0 ? 'leader' : 'other')
    : profile.ports.map(({ ports }) => listens(`*:${ports[0]}`));
  return [...listeners, ...connections];
}

export function startEnsemble(
  profile: Profile,
  {
    lists = [ADDRESSES] as (readonly string[])[],
    settings = {} as Partial<EvaluationSettings>,
  } = {},
) {
  const scans = ADDRESSES.map((podName, index) =>
    startScans({
      profile,
      podName,
      ensemble: listByAddress(...(lists[index] ?? ADDRESSES)),
      ...settings,
    }),
  );
  let nowMs = 0;
  let reports: (Report | null)[] = [];
  const queries: QueryResults[] = [];

  function ask(pod: PodState, self: number): QueryResults {
    const answers = ADDRESSES.map((address, index): [string, PeerResponse] => {
      const report = reports[index];
      return [
        address,
        report
          ? parsePeerReportResponse(String(serializePeerView(report)), 1)
          : { kind: 'refused', reason: 'refused' },
      ];
    }).toSpliced(self, 1);
    const { status, stalledMs = 0 } = pod;
    const server = status ? { status, atMs: nowMs, consecutive: 3, stalledMs } : null;
    return { ...NO_QUERY_RESULTS, ...peers([], new Map(answers)), server, ...pod.queryResults };
  }

  const getReport = (index: number): Report => reports[index] ?? assert.fail('no report');

  return {
    getReport,
    /** Keeps the pods in this state, and returns the last report of each running sidecar. */
    run(seconds: number, pods: Pods): Report[] {
      for (let second = 0; second < seconds; second += 1, nowMs += 1_000)
        reports = pods.map((pod, self) => {
          if (pod === null || pod.hasNoSidecar) return null;
          const queryResults = ask(pod, self);
          queries[self] = queryResults;
          const rows = [...(pod.rows ?? listSockets(profile, pods, self)), ...(pod.moreRows ?? [])];
          const podAddresses = [ADDRESSES[self] ?? ''];
          return scans[self]?.scan(nowMs, rows, { queryResults, podAddresses }) ?? null;
        });
      const running = reports.filter((report) => report !== null);
      for (const report of running) reportSchema.parse(report);
      return running;
    },
    decideStop(self: number, closedElectionPorts: readonly string[] = []) {
      const [own, queryResults = NO_QUERY_RESULTS] = [getReport(self), queries[self]];
      const answers = queryResults.peers?.answer.answers ?? null;
      const view = buildEnsembleView({ own, answers, profile, observers: new Set() });
      const reported = computeClusterQuorumState(view, profile.quorum);
      const ports = ADDRESSES.map((name) => [name, !closedElectionPorts.includes(name)] as const);
      const evidence = collectStopEvidence(
        { view, reported, own, profile, hasMembersFile: true },
        queryResults,
        {
          clientData: 'present',
          rejoined: [],
          missedByPeers: [],
          wasDiverged: false,
          openElectionPorts: profile.quorum.kind === 'hub' ? new Map(ports) : null,
          canTestMesh: true,
          isProxyConfigurationRecent: true,
        },
      );
      return decideIfServerMayStop({
        reported,
        evidence,
        name: own.member.name,
        configuredSize: null,
        outForMs: null,
        wasInQuorum: true,
        hadNoVoteRecently: false,
        stalledForMs: null,
        stopping: [],
        role: own.role,
        hasPeerReports: true,
        rounds: 2,
      });
    },
  };
}

export function serve(fields: Partial<ServerStatus> = {}): PodState {
  return { status: createServerStatus('serving', fields) };
}

/** A pod with a sentinel, which names the working primary unless `watched` says otherwise. */
export function serveSentinel(
  role: 'primary' | 'replica',
  watched: Partial<WatchedPrimary> = {},
  fields: Partial<ServerStatus> = {},
): PodState {
  const primary = { group: 'main', id: 'a', address: '10.0.0.1:6379', state: 'working' } as const;
  const activity = watched.state === 'lost' ? 'the master main is down' : null;
  return serve({
    replication: { role, problem: null, group: 'main' },
    failover: { activity, ports: [6379], primaries: [{ ...primary, ...watched }] },
    ...fields,
  });
}

export function serveFailover(fields: Partial<Failover>): PodState {
  return serve({ failover: { activity: null, ports: [6379], ...fields } });
}

export const [MASTER, REPLICA] = [serveSentinel('primary'), serveSentinel('replica')];
export const WATCHES_DEAD_MASTER = serveSentinel('replica', { id: '', state: 'lost' });
export const UNSYNCED_REPLICA = serveSentinel(
  'replica',
  {},
  { replication: { role: 'replica', problem: 'has not synced with its master' } },
);
