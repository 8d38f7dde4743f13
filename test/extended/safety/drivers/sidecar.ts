/** Assembles the real evaluator, pollers and stop coordinator as `serve` does, without its I/O. */

import { getBuiltInProfile } from '../../../../src/agent/config/profile-names.ts';
import {
  MESH_DETECTION_PORTS,
  MESH_REDIRECT_PORTS,
} from '../../../../src/agent/connections/mesh.ts';
import { parsePeerReportResponse } from '../../../../src/agent/evidence/peers/peer-report.ts';
import type { PeerTarget } from '../../../../src/agent/evidence/peers/peers.ts';
import { serializePeerView } from '../../../../src/agent/http/peer-view.ts';
import { listObservers, listOtherMembers } from '../../../../src/agent/loop/current-members.ts';
import { createElectionPortCheck } from '../../../../src/agent/loop/peers/election-check.ts';
import { pollPeers } from '../../../../src/agent/loop/peers/peer-poller.ts';
import { rememberLeaderMembers } from '../../../../src/agent/quorum/members/leader-members.ts';
import { STATE_BEFORE_FIRST_SCAN } from '../../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../../src/agent/report/assess.ts';
import { createProcNetTcpParser } from '../../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../../src/agent/sockets/table.ts';
import {
  NO_QUERY_RESULTS,
  type PeerResponse,
  type QueryResults,
} from '../../../../src/common/model/evidence.ts';
import type { DnsAnswer, DnsAnswers } from '../../../../src/common/model/names.ts';
import { listClientPorts, type Profile } from '../../../../src/common/model/profile.ts';
import type { Report, ShutdownRequestStatus } from '../../../../src/common/model/report.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import type { Socket, SocketTable } from '../../../../src/common/model/socket.ts';
import type { StopAnswer as ProductAnswer } from '../../../../src/common/model/stop-checks.ts';
import { formatStopAnswer } from '../../../../src/hold/stop-allowed.ts';
import { createPreStopCoordinator } from '../../../../src/hold/stop-requests.ts';
import { parseMembersFile } from '../../../../src/systems/zookeeper/members/parse-members-file.ts';
import { observe } from '../../../agent/quorum/observation.ts';
import { AGENT } from '../../../agent/quorum/scans.ts';
import {
  EPOCH_MS,
  type PeerReply,
  type Sidecar,
  type SidecarEnvironment,
  type StopAnswer,
} from '../product.ts';
import { formatProcNetTcp } from '../render/proc.ts';
import type { SocketRow } from '../render/sockets.ts';
import { createCache } from './cache.ts';
import { createServerPolling } from './server-polling.ts';

const PROBE_PORT = 4_888;

export function startSidecar(environment: SidecarEnvironment): Sidecar {
  const { podName, queries, leaderServes, readClockMs: clock } = environment;
  const profile = getBuiltInProfile(environment.system);
  const settings = {
    ...AGENT,
    profile,
    podName,
    leaderServes,
    ensemble: readEnsemble(environment),
  };
  const podAddresses = [environment.address];
  const awakeSinceMs = clock();
  const readTable = createTableReader(profile, environment.hasNetlink);
  const reportListeners: ((report: Report) => void)[] = [];
  const intervals = new Set<() => void>();
  let queryResults: QueryResults = NO_QUERY_RESULTS;
  let names: DnsAnswers = new Map();
  let state = STATE_BEFORE_FIRST_SCAN;
  let report = assessMemberHealth(
    { ...observe(readTable([]).table, { nowMs: clock(), podAddresses }), table: null },
    state,
    settings,
  ).report;

  const getContext = () => ({ queryResults, names, podAddresses, ensemble: settings.ensemble });
  const listOthers = () => listOtherMembers(podName, getContext());
  function publish(next: Report): void {
    report = next;
    for (const listener of reportListeners) listener(report);
  }

  const pollServer = createServerPolling(profile, environment, (results) => {
    queryResults = rememberLeaderMembers({ ...queryResults, ...results });
  });
  const electionDependencies = {
    clock,
    report: () => report,
    getQueryResults: () => queryResults,
    listOtherMembers: listOthers,
    probePort: async (address: string) => environment.probePort(address, 'election'),
    isBlocked: async (address: string) => environment.probePort(address, 'election') === 'silent',
  };
  const checksElections = profile.quorum.kind === 'hub' && queries.peers;
  const stopDependencies = {
    clock,
    profile,
    queries,
    hasMembersFile: environment.membersFile !== null,
    electionCheck: checksElections ? createElectionPortCheck(electionDependencies) : null,
    listOpenPorts: () => report.ports.flatMap(({ port, listener }) => (listener ? port : [])),
    refreshEnvoy: async () => {},
    report: () => report,
    onReport: (listener: (report: Report) => void) => reportListeners.push(listener),
    getQueryResults: () => queryResults,
    observers: () => listObservers(podName, getContext()),
    publish: (stopping: ShutdownRequestStatus) => publish({ ...report, stopping }),
    wallClock: () => new Date(EPOCH_MS + clock()),
    every(_ms: number, work: () => void) {
      intervals.add(work);
      return () => void intervals.delete(work);
    },
  };
  const stops = createPreStopCoordinator(stopDependencies);

  async function pollOtherSidecars(): Promise<void> {
    const dependencies = {
      clock,
      clientPorts: listClientPorts(profile),
      members: listOthers,
      isPortReachable: async (address: string) =>
        report.mesh.kind === 'none' && environment.probePort(address, 'client') !== 'silent',
    };
    const query = async (targets: readonly PeerTarget[]) =>
      new Map(
        targets.map(({ name, address }) => [
          name,
          toPeerResponse(environment.requestPeerView(address)),
        ]),
      );
    const answer = await pollPeers(
      dependencies,
      query,
      PROBE_PORT,
      queryResults.peers?.answer ?? null,
    );
    queryResults = rememberLeaderMembers({ ...queryResults, peers: { answer, atMs: clock() } });
  }

  return {
    async poll() {
      const { table, hasChanged } = readTable(environment.listSockets());
      names = resolveNames(environment);
      if (queries.server) await pollServer(hasChanged);
      if (queries.peers) await pollOtherSidecars();
      const overrides = { nowMs: clock(), names, podAddresses, queryResults, awakeSinceMs };
      const assessment = assessMemberHealth(observe(table, overrides), state, settings);
      state = assessment.state;
      publish({ ...assessment.report, stopping: report.stopping });
      for (const work of [...intervals]) work();
    },
    readPeerView: () => serializeOnce(report),
    decide: async () => summarizeAnswer(await stops.decide()),
    async decideAsJson() {
      const answer = await stops.decide();
      return { ...summarizeAnswer(answer), body: JSON.stringify(formatStopAnswer(answer)) };
    },
    hold: (waitMs, onAnswer) => void stops.hold(waitMs, (one) => onAnswer(summarizeAnswer(one))),
  };
}

function summarizeAnswer({ kind, reason, release }: ProductAnswer): StopAnswer {
  return { isApproved: kind === 'allowed', isSafe: kind === 'allowed' && release === null, reason };
}

function readEnsemble({ members, membersFile, podName }: SidecarEnvironment): Ensemble {
  if (membersFile === null) {
    return {
      kind: 'members',
      members: members.map(({ host, isObserver }) => ({
        name: host,
        literal: false,
        observer: isObserver,
      })),
    };
  }
  const file = parseMembersFile(membersFile, podName);
  if (file.kind === 'invalid') throw new Error(`the members file is invalid: ${file.problem}`);
  return file.ensemble;
}

function resolveNames({ listDnsRecords, readClockMs }: SidecarEnvironment): DnsAnswers {
  const atMs = readClockMs();
  return new Map(
    listDnsRecords().map(({ host, address, missingSinceMs: sinceMs }): [string, DnsAnswer] => [
      host,
      sinceMs === null
        ? { kind: 'published', addresses: [address], atMs }
        : { kind: 'unpublished', addresses: [address], atMs, sinceMs, deniedSinceMs: sinceMs },
    ]),
  );
}

/** Returns a function that parses sockets with the real parser, unless they have not changed. */
function createTableReader(profile: Profile, hasNetlink: boolean) {
  const watched = groupPortsByPurpose(profile, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS);
  let last: { readonly rows: readonly SocketRow[]; readonly table: SocketTable } | null = null;
  function parse(rows: readonly SocketRow[]): SocketTable {
    const parser = createProcNetTcpParser({ watched, rowCap: 4_096, littleEndian: true });
    parser.push(Buffer.from(formatProcNetTcp(rows)));
    parser.end();
    return parser.table();
  }
  return (rows: readonly SocketRow[]) => {
    const hasChanged = last?.rows.length !== rows.length;
    if (last === null || hasChanged || !last.rows.every((row, at) => printsAlike(row, rows[at])))
      last = { rows, table: parse(rows) };
    const { table } = last;
    if (!hasNetlink) return { table, hasChanged };
    const connections = table.connections.map((socket) => addTcpInfo(socket, rows));
    return { table: { ...table, connections }, hasChanged };
  };
}

function haveSameEndpoints(a: SocketRow, b: Pick<SocketRow, 'local' | 'remote'>): boolean {
  return (
    a.local.port === b.local.port &&
    a.remote.port === b.remote.port &&
    a.local.address === b.local.address &&
    a.remote.address === b.remote.address
  );
}

function printsAlike(a: SocketRow, b: SocketRow | undefined): boolean {
  return (
    b !== undefined &&
    haveSameEndpoints(a, b) &&
    a.state === b.state &&
    a.retransmits === b.retransmits &&
    a.unreadBytes === b.unreadBytes
  );
}

function addTcpInfo(socket: Socket, rows: readonly SocketRow[]): Socket {
  const row = rows.find((one) => haveSameEndpoints(one, socket));
  if (row?.state !== 'established') return socket;
  const { lastReceivedMs, lastSentMs, receivedBytes, sentBytes } = row.traffic;
  const tcpInfo = {
    lastHeardMs: lastReceivedMs,
    lastSentMs,
    receivedBytes,
    sentBytes,
    rttMs: 1,
    retransmittedBytes: null,
    pathMtuBytes: null,
    lastAckMs: null,
    sentSegments: null,
    retransmittedSegments: null,
    sackedSegments: null,
    segmentBytes: null,
    windowLimitedMs: null,
    bufferLimitedMs: null,
  };
  return { ...socket, tcpInfo };
}

const cachePeerResponse = createCache<PeerResponse>();
const peerViews = new WeakMap<Report, string>();

function serializeOnce(report: Report): string {
  const text = peerViews.get(report) ?? serializePeerView(report).toString();
  peerViews.set(report, text);
  return text;
}

function toPeerResponse(reply: PeerReply): PeerResponse {
  if (reply.kind === 'body')
    return cachePeerResponse(reply.text, () => parsePeerReportResponse(reply.text, 1));
  if (reply.kind === 'unauthorized')
    return { kind: 'http-error', status: 401, reason: 'HTTP status 401' };
  return { kind: reply.kind === 'no-route' ? 'not-asked' : reply.kind, reason: reply.kind };
}
