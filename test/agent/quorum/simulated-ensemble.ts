import assert from 'node:assert/strict';
import { parsePeerReportResponse } from '../../../src/agent/evidence/peers/peer-report.ts';
import {
  type ClusterQuorumState,
  computeClusterQuorumState,
} from '../../../src/agent/quorum/ensemble/quorum-model.ts';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import type { EnsembleView } from '../../../src/common/model/ensemble.ts';
import { NO_QUERY_RESULTS, type PeerResponse } from '../../../src/common/model/evidence.ts';
import { getQuorumPort, type Profile } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus, recordServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import type { DigestGap } from '../../../src/common/model/vocabulary.ts';
import type { StopEvidence } from '../../../src/hold/checks/stop-facts.ts';
import { collectStopEvidence } from '../../../src/hold/stop-evidence.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, member, row, unanswered } from '../connections/rows.ts';
import { peers } from './asked-evidence.ts';
import { listByAddress, scanOnce } from './scans.ts';

export const MEMBER_CONDITIONS = [
  'healthy',
  'dead',
  'looking',
  'not-serving',
  'commits-stalled',
] as const;

/** What a member's sidecar can lose. `not-asked` is a status request that is not configured. */
export const EVIDENCE_SOURCES = [
  'status',
  'not-asked',
  'stop-risk',
  'digest',
  'report',
  'port-test',
] as const;
type EvidenceSource = (typeof EVIDENCE_SOURCES)[number];

/** Describes an ensemble in which member 0 leads. Members are numbered from 0. */
export interface Scenario {
  readonly profile?: Profile;
  readonly conditions: readonly (typeof MEMBER_CONDITIONS)[number][];
  /** Each pair `[a, b]` means that member a's sockets to member b are stalled. */
  readonly stalls?: readonly (readonly [number, number])[];
  /** The members whose sidecars refuse requests. */
  readonly withoutProbe?: readonly number[];
  /** The length of each member's own voter list, if it differs from the number of members. */
  readonly listSizes?: readonly number[];
  /** The members whose digest differs from the leader's. */
  readonly diverged?: readonly number[];
  /** Why each member's digest check has no result. A member without an entry has one. */
  readonly digestGaps?: readonly (DigestGap | undefined)[];
  /** The members whose server sees a risk in its own stop, if the system has such risks. */
  readonly atRisk?: readonly number[];
  readonly closedElectionPorts?: readonly number[];
  /** The evidence that is missing, and the members about which it is missing. */
  readonly losses?: readonly (readonly [EvidenceSource, readonly number[]])[];
}

const SYNCED_REPLICA = {
  redundancy: 'replicated',
  replication: { role: 'replica', problem: null },
} as const;

export function toAddress(index: number): string {
  return `10.0.0.${index + 1}`;
}

function listSockets(
  { profile = zookeeper, conditions, stalls = [] }: Scenario,
  self: number,
): Socket[] {
  if (conditions[self] === 'dead') return [listens('*:4888')];
  const own = toAddress(self);
  const isConnected = (index: number): boolean =>
    conditions[index] !== 'dead' && conditions[index] !== 'looking';
  const isHub = profile.quorum.kind === 'hub';
  const port = getQuorumPort(profile)?.ports[0];
  const connections = conditions.flatMap((_, peer) => {
    if (peer === self || !isConnected(self) || !isConnected(peer)) return [];
    const rows = [
      ...(!isHub || self === 0 ? [row(`${own}:${port}`, `${toAddress(peer)}:40000`)] : []),
      ...(!isHub || peer === 0 ? [row(`${own}:40000`, `${toAddress(peer)}:${port}`)] : []),
    ];
    return stalls.some(([a, b]) => a === self && b === peer)
      ? rows.map((socket) => unanswered(socket, 5))
      : rows;
  });
  const listeners = isHub
    ? member(own, self === 0 && isConnected(0) ? 'leader' : 'other')
    : [listens(`*:${port}`)];
  return [...listeners, ...connections];
}

/** Evaluates every member twice: first alone, and then with the first reports of its peers. */
export function simulate(scenario: Scenario): (index: number) => {
  report: Report;
  model: ClusterQuorumState;
  evidence: StopEvidence;
  view: EnsembleView;
} {
  const { profile = zookeeper, conditions, withoutProbe = [], listSizes = [] } = scenario;
  const addresses = conditions.map((_, index) => toAddress(index));
  const { diverged = [], atRisk = [], closedElectionPorts = [], losses = [] } = scenario;
  const isLost = (source: EvidenceSource, index: number): boolean =>
    losses.some(([lost, indexes]) => lost === source && indexes.includes(index));
  const readStatus = (self: number) => {
    if (isLost('not-asked', self)) return null;
    if (isLost('status', self))
      return recordServerStatus(null, createServerStatus('unauthorized'), 0);
    const state = conditions[self] === 'not-serving' ? 'not-serving' : 'serving';
    const digestGap = isLost('digest', self) ? 'pending' : scenario.digestGaps?.[self];
    const digest = digestGap ? { digestGap } : { hasDigestMismatch: diverged.includes(self) };
    const risk = isLost('stop-risk', self)
      ? { unreadStopRisk: 'denied' }
      : {
          stopRisk: atRisk.includes(self) ? 'the last copy' : null,
          ...(profile !== redisSentinel && SYNCED_REPLICA),
        };
    const metrics = { ...digest, isLogWatched: digestGap !== 'unavailable' };
    const status = createServerStatus(state, profile === zookeeper ? metrics : risk);
    const stalledMs = conditions[self] === 'commits-stalled' ? 5_000 : 0;
    return { ...recordServerStatus(null, status, 0), stalledMs };
  };
  const openElectionPorts = new Map(
    addresses.flatMap((address, index) =>
      isLost('port-test', index) || profile !== zookeeper
        ? []
        : [[address, !closedElectionPorts.includes(index)] as const],
    ),
  );
  const scan = (self: number, answers: ReadonlyMap<string, PeerResponse>): Report => {
    return scanOnce(
      listSockets(scenario, self),
      {
        profile,
        podName: toAddress(self),
        ensemble: listByAddress(...addresses.slice(0, listSizes[self])),
        hasMembersFile: profile === zookeeper,
      },
      {
        podAddresses: [toAddress(self)],
        queryResults: {
          ...peers([], answers),
          server: readStatus(self),
        },
      },
    );
  };
  const responses = addresses.map((address, index): [string, PeerResponse] => [
    address,
    withoutProbe.includes(index) || isLost('report', index)
      ? { kind: 'refused', reason: 'refused' }
      : parsePeerReportResponse(JSON.stringify(scan(index, new Map())), 1),
  ]);
  return (self) => {
    assert.ok(self < conditions.length);
    const answers = new Map(
      responses.slice(0, listSizes[self]).filter((_, index) => index !== self),
    );
    const report = scan(self, answers);
    const view = buildEnsembleView({ own: report, answers, profile, observers: new Set() });
    const model = computeClusterQuorumState(view, profile.quorum);
    const evidence = collectStopEvidence(
      { view, reported: model, own: report, profile, hasMembersFile: true },
      { ...NO_QUERY_RESULTS, ...peers([], answers), server: readStatus(self) },
      {
        clientData: profile === redisSentinel ? 'absent' : 'present',
        rejoined: [],
        missedByPeers: [],
        wasDiverged: false,
        openElectionPorts,
      },
    );
    return { report, model, evidence, view };
  };
}
