import type { ServerSocketOwner, ServerSockets } from '../../common/model/link.ts';
import type { DnsAnswers } from '../../common/model/names.ts';
import type { Observation } from '../../common/model/observation.ts';
import type { Readiness } from '../../common/model/readiness.ts';
import type { Ensemble, EvaluationSettings } from '../../common/model/settings.ts';
import {
  type Address,
  formatOwner,
  isMeshProxySourceAddress,
  type SocketRetentionFilter,
} from '../../common/model/socket.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';
import { type ConditionAges, type TrackedConditionKey, updateConditionAges } from './conditions.ts';
import {
  isPeerConnectionUsable,
  isTrackedSocketStillPresent,
  listSocketTrackingKeys,
} from './connections/peer-connections.ts';
import { countConnectedPeers, listQuorumLinks } from './connections/peer-table.ts';
import { listEnsembleConditionKeys } from './ensemble/evaluate-ensemble.ts';
import type { Evaluation, KernelCounterSample, PeerNetworkHistory } from './evaluation.ts';
import { type Flag, flagIf } from './flags.ts';
import type { SocketQueueStates } from './input.ts';
import type { ConnectFailure } from './local/connect-failures.ts';
import { listCoordinatorHeartbeatConditions } from './local/coordinator-heartbeats.ts';
import { listPeerFaultTrackingKeys } from './local/faulty-peers.ts';
import { countVotersWithUnknownAddress } from './local/in-quorum.ts';
import { type OldAddress, usesTranslatedAddresses } from './local/old-addresses.ts';
import { isServerFaultTheOnlyProblem } from './local/quorum-status.ts';
import { hasLostLastPeer } from './local/rules/gossip.ts';
import { NO_SERVER_EXITS, type ServerExits } from './local/server-exits.ts';
import { hasServerAnswered } from './local/server-faults.ts';
import { listOutvotedPrimaryConditions } from './local/watched-primaries.ts';
import { listMemberAddresses, type Member, resolveMembers } from './members/resolve-members.ts';
import { NO_OUTAGES, type Outages } from './outages.ts';
import type { ReadinessState } from './readiness/evaluate-readiness.ts';
import { INITIAL_MISSING_POD_STATE } from './readiness/missing-pod.ts';
import { listUnreadyNameConditions, listUnreadyNameFlags } from './readiness/unready-names.ts';

/** Everything that the sidecar remembers from one scan of the pod's sockets to the next. */
export interface StateBetweenScans extends ReadinessState, PeerNetworkHistory {
  readonly conditions: ConditionAges;
  readonly flags: ReadonlySet<Flag>;
  readonly peerAddresses: ReadonlySet<Address | null>;
  readonly queues: SocketQueueStates;
  readonly connectFailures: readonly ConnectFailure[];
  readonly oldAddresses: readonly OldAddress[];
  readonly serverExits: ServerExits;
  /** True if a connection to another member has worked at any time since the sidecar started. */
  readonly everLinked: boolean;
  /**
   * True if peers were counted as voters although their IP addresses matched no member, as happens
   * behind NAT.
   */
  readonly hadUnmatchedVotes: boolean;
  /**
   * The member IP addresses that have been the source of an inbound connection. These members are
   * known not to be behind NAT.
   */
  readonly confirmedAddresses: ReadonlySet<Address>;
  /**
   * The users that the local server runs as, such as `uid 1000`. The list is empty until one user
   * is seen to own both the listening sockets and a peer connection.
   */
  readonly serverOwners: readonly string[];
  /**
   * The users that owned the peer connections when the member first became ready. They identify a
   * server that opens its ports as root and then switches to another user.
   */
  readonly trustedOwners: readonly string[];
  /**
   * The user or process that owns the service mesh proxy's sockets, such as `uid 1337`. Null if
   * there is no proxy or its owner is unknown.
   */
  readonly proxyOwner: string | null;
  /**
   * True if the mesh proxy has forwarded connections from 127.0.0.6, the source address that Istio
   * uses when it forwards to the pod's IP address.
   */
  readonly passthrough: boolean;
  readonly outages: Outages;
}

export const STATE_BEFORE_FIRST_SCAN: StateBetweenScans = {
  conditions: new Map(),
  flags: new Set(),
  peerAddresses: new Set(),
  peerSilences: new Map(),
  peerEndings: new Map(),
  largePacketLosses: new Map(),
  serverExits: NO_SERVER_EXITS,
  queues: new Map(),
  heartbeats: new Map(),
  traffic: new Map(),
  lastStableLinks: new Map(),
  connectFailures: [],
  oldAddresses: [],
  counterSamples: [],
  everInQuorum: false,
  bootstrap: { kind: 'waiting' },
  missingPods: INITIAL_MISSING_POD_STATE,
  everLinked: false,
  hadUnmatchedVotes: false,
  addressHistory: new Map(),
  confirmedAddresses: new Set(),
  serverOwners: [],
  trustedOwners: [],
  proxyOwner: null,
  passthrough: false,
  outages: NO_OUTAGES,
  readiness: { kind: 'out', sinceMs: 0 },
};

/**
 * Computes the state for the next scan. This is the only function that records how long each
 * tracked condition, such as a stalled socket, has lasted.
 */
export function buildStateForNextScan(
  before: StateBetweenScans,
  evaluation: Evaluation,
  tracked: { readonly conditions: readonly TrackedConditionKey[]; readonly flags: readonly Flag[] },
  outages: Outages,
): StateBetweenScans {
  const { observation, sockets, quorumStatus, history, members, readiness } = evaluation;
  const isIn = quorumStatus.inQuorum.kind === 'in';
  const { owner } = sockets;
  return {
    heartbeats: evaluation.heartbeats,
    traffic: evaluation.traffic,
    lastStableLinks: evaluation.lastStableLinks,
    connectFailures: evaluation.connectFailures,
    oldAddresses: evaluation.oldAddresses,
    addressHistory: evaluation.addressHistory,
    readiness,
    outages,
    bootstrap: evaluation.bootstrap,
    missingPods: evaluation.missingPods,
    conditions: updateConditionAges(history, [
      ...listActiveConditions(evaluation),
      ...tracked.conditions,
    ]),
    flags: new Set([...listFlags(evaluation), ...tracked.flags]),
    peerAddresses: new Set(listQuorumLinks(evaluation.peerTable).map(({ peer }) => peer)),
    peerSilences: evaluation.peerSilences,
    peerEndings: evaluation.peerEndings,
    largePacketLosses: evaluation.largePacketLosses,
    serverExits: evaluation.serverExits,
    queues: history.queues,
    counterSamples: updateCounterSamples(before.counterSamples, observation),
    hadUnmatchedVotes:
      countVotersWithUnknownAddress(quorumStatus) > 0 || (before.hadUnmatchedVotes && !isIn),
    confirmedAddresses: updateConfirmedAddresses(sockets, members, before.confirmedAddresses),
    proxyOwner: formatOwner(sockets.mesh.proxyOwner),
    // A member in a quorum may have no inbound connection. Outside a quorum its peers keep
    // connecting, so the sockets show whether the proxy still forwards in the same way.
    passthrough:
      sockets.mesh.inbound === 'passthrough' && evaluation.quorumStatus.inQuorum.kind !== 'out',
    serverOwners:
      owner.kind === 'known' && owner.by === 'link' ? [...owner.names] : before.serverOwners,
    trustedOwners: updateTrustedOwners(owner, before.trustedOwners, readiness),
    everInQuorum: before.everInQuorum || isIn,
    // A client's connection on a peer port also shows that the local server has joined the cluster,
    // because the server accepts clients only after joining.
    everLinked:
      before.everLinked || sockets.links.some((link) => isPeerConnectionUsable(link, history)),
  };
}

/**
 * Keeps the history of a vanished socket until a second scan confirms that the socket is gone. A
 * single scan can miss a socket by accident. Losing the history would restart the readiness delay
 * and the heartbeat tracking.
 */
export function retainSocketHistoryUntilRescan(
  before: StateBetweenScans,
  after: StateBetweenScans,
): StateBetweenScans {
  const { readiness, bootstrap } = before;
  function merge<Key extends string, Value>(
    previous: ReadonlyMap<Key, Value>,
    current: ReadonlyMap<Key, Value>,
  ): Map<Key, Value> {
    const missed = [...previous].filter(
      ([key]) => !isTrackedSocketStillPresent(after.conditions, key),
    );
    return new Map([...missed, ...current]);
  }
  return {
    ...after,
    readiness,
    bootstrap,
    missingPods: before.missingPods,
    outages: before.outages,
    peerEndings: before.peerEndings,
    serverExits: before.serverExits,
    conditions: merge(before.conditions, after.conditions),
    flags: new Set([...before.flags, ...after.flags]),
    peerAddresses: new Set([...before.peerAddresses, ...after.peerAddresses]),
    queues: merge(before.queues, after.queues),
    heartbeats: new Map([...before.heartbeats, ...after.heartbeats]),
  };
}

function listActiveConditions(evaluation: Evaluation): TrackedConditionKey[] {
  const { role, basis, inQuorum } = evaluation.quorumStatus;
  const active: TrackedConditionKey[] = [
    ...listSocketTrackingKeys(evaluation.allSockets),
    ...listUnreadyNameConditions(evaluation),
    ...listPeerFaultTrackingKeys(evaluation.observation),
    ...listEnsembleConditionKeys(evaluation),
    ...listCoordinatorHeartbeatConditions(evaluation),
    ...listOutvotedPrimaryConditions(evaluation.observation),
    `role ${role}`,
  ];
  if (role !== 'absent') active.push('server-running');
  if (role !== 'absent' && hasLostLastPeer(evaluation)) active.push('lost-peers');
  if (inQuorum.kind === 'in' || isServerFaultTheOnlyProblem(evaluation.quorumStatus))
    active.push(`in-quorum ${basis}`);
  return active;
}

function listFlags(evaluation: Evaluation): Flag[] {
  const { quorumStatus, history, peerTable } = evaluation;
  const isRunning = quorumStatus.role !== 'absent';
  const hadPeer = history.flags.has('had-peer') || countConnectedPeers(peerTable) > 0;
  return [
    ...flagIf(isRunning && hasServerAnswered(evaluation), 'server-answered'),
    ...listUnreadyNameFlags(evaluation),
    ...flagIf(isRunning && hadPeer, 'had-peer'),
    ...flagIf(listCoordinatorHeartbeatConditions(evaluation).length > 0, 'had-heartbeats'),
    ...flagIf(usesTranslatedAddresses(evaluation), 'translated-addresses'),
  ];
}

/**
 * Remembers which Unix users own the peer connections when the member first becomes ready. This
 * identifies a server that binds its ports as root and then switches to another user.
 */
function updateTrustedOwners(
  owner: ServerSocketOwner,
  before: readonly string[],
  { kind }: Readiness,
): readonly string[] {
  const isFirstReady = before.length === 0 && kind === 'ready';
  return isFirstReady && owner.kind === 'unproven' && owner.trusted ? [...owner.others] : before;
}

/**
 * Records the member addresses from which a connection has arrived. Such a member is not behind
 * NAT, so a connection from an unknown address should not be attributed to it later.
 */
function updateConfirmedAddresses(
  { links }: ServerSockets,
  members: readonly Member[],
  before: ReadonlySet<Address>,
): ReadonlySet<Address> {
  const arrived = links.filter(({ direction, state }) => direction === 'inbound' && state === 'up');
  const cameIn = new Set(arrived.map(({ peer }) => peer));
  const present = members.flatMap(({ self, addresses }) => (self ? [] : addresses));
  return new Set(present.filter((address) => cameIn.has(address) || before.has(address)));
}

const SAMPLE_RETENTION_MS = 120_000;
const SAMPLE_INTERVAL_MS = 2000;

function updateCounterSamples(
  samples: readonly KernelCounterSample[],
  { nowMs, counters }: Observation,
): KernelCounterSample[] {
  const recent = samples.filter((sample) => nowMs - sample.atMs <= SAMPLE_RETENTION_MS);
  const newest = recent.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLE_INTERVAL_MS) return recent;
  return [...recent, { atMs: nowMs, counters }];
}

/**
 * Builds the filter that selects which sockets to keep first if the socket table is too large to
 * keep in full. It prefers the sockets of the local server and its mesh proxy, and connections with
 * other members.
 */
export function buildSocketPriorityFilter(
  { ensemble, serverUids }: Pick<EvaluationSettings, 'ensemble' | 'serverUids'>,
  names: DnsAnswers,
  { serverOwners, proxyOwner }: Pick<StateBetweenScans, 'serverOwners' | 'proxyOwner'>,
): SocketRetentionFilter {
  const server = serverUids.length > 0 ? serverUids : serverOwners.flatMap(parseUid);
  const uids = new Set(server.length === 0 ? [] : [...server, ...parseUid(proxyOwner ?? '')]);
  const addresses = listAddressesIfAllResolved(ensemble, names);
  const isMember = (address: Address): boolean =>
    addresses?.has(address) === true || isMeshProxySourceAddress(address);
  return { uids, isMember: addresses === null ? null : isMember };
}

/**
 * Returns the members' addresses, or null until every member's name has resolved. A filter with an
 * incomplete list could drop the sockets of an unresolved member as unrelated.
 */
const listAddressesIfAllResolved = memoizeLast((ensemble: Ensemble, names: DnsAnswers) =>
  resolveMembers(ensemble, names, '', []).every(({ addresses }) => addresses.length > 0)
    ? listMemberAddresses(ensemble, names)
    : null,
);

function parseUid(owner: string): number[] {
  const digits = /^uid (\d{1,10})$/.exec(owner)?.[1];
  return digits === undefined ? [] : [Number(digits)];
}
