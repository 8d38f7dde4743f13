import type { ServerSockets } from '../../common/model/link.ts';
import type { Readiness } from '../../common/model/readiness.ts';
import type { KernelTcpCounters } from '../../common/model/report.ts';
import type { SocketTable } from '../../common/model/socket.ts';
import type { HeartbeatsByPeer, PeerHeartbeatOutage } from './connections/heartbeat.ts';
import type { LargePacketLosses } from './connections/large-packets.ts';
import type { PeerEndings } from './connections/peer-endings.ts';
import type { PeerSilences } from './connections/peer-silence.ts';
import type { QuorumRuleInput } from './connections/peer-table.ts';
import type { LastConnectedTimeByMember, TrafficByPeer } from './connections/traffic.ts';
import type { EnsembleEvaluation } from './ensemble/evaluate-ensemble.ts';
import type { ConnectFailure } from './local/connect-failures.ts';
import type { ConfiguredPeer } from './local/missing-peers.ts';
import type { OldAddress } from './local/old-addresses.ts';
import type { QuorumStatus } from './local/quorum-status.ts';
import type { ServerExits } from './local/server-exits.ts';
import type { AddressHistory } from './members/resolve-members.ts';
import type { VoterListDifference } from './members/server-voters.ts';
import type { BootstrapReadinessState } from './readiness/evaluate-readiness.ts';
import type { MissingPodState } from './readiness/missing-pod.ts';

/**
 * The values of the kernel's network counters, such as failed TCP connection attempts, at one point
 * in time.
 */
export interface KernelCounterSample {
  readonly atMs: number;
  readonly counters: KernelTcpCounters;
}

/**
 * The history of the peers' addresses, heartbeats and traffic. Each scan updates it and passes it
 * on to the next scan.
 */
export interface PeerNetworkHistory {
  /** The current and former addresses of the members' DNS names. */
  readonly addressHistory: AddressHistory;
  readonly heartbeats: HeartbeatsByPeer;
  /** Samples of the kernel's network counters from the last two minutes, oldest first. */
  readonly counterSamples: readonly KernelCounterSample[];
  readonly peerSilences: PeerSilences;
  readonly peerEndings: PeerEndings;
  readonly largePacketLosses: LargePacketLosses;
  readonly traffic: TrafficByPeer;
  readonly lastStableLinks: LastConnectedTimeByMember;
}

/**
 * Everything that was concluded from one scan of the pod's sockets, including quorum membership and
 * readiness, together with the input. The report is built from this object and does not change
 * these conclusions.
 */
export interface Evaluation extends QuorumRuleInput, PeerNetworkHistory, EnsembleEvaluation {
  readonly voterListDifference: VoterListDifference | null;
  readonly table: SocketTable;
  /** Unlike `sockets`, these include the mesh proxy's known clients. One of them can still turn out to be a replaced pod. */
  readonly allSockets: ServerSockets;
  readonly quorumStatus: QuorumStatus;
  readonly peers: readonly ConfiguredPeer[];
  /** Peers whose heartbeats have stopped. */
  readonly silences: readonly PeerHeartbeatOutage[];
  readonly connectFailures: readonly ConnectFailure[];
  readonly oldAddresses: readonly OldAddress[];
  readonly serverExits: ServerExits;
  readonly keepsExiting: boolean;
  readonly readiness: Readiness;
  readonly bootstrap: BootstrapReadinessState;
  readonly missingPods: MissingPodState;
}

/** Being in the quorum is not enough, because a member that keeps joining and dropping out is in it for moments at a time. */
export function isReadyAndInQuorum({
  quorumStatus,
  readiness,
}: Pick<Evaluation, 'quorumStatus' | 'readiness'>): boolean {
  return quorumStatus.inQuorum.kind === 'in' && readiness.kind === 'ready';
}
