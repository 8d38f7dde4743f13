import type { Observation } from '../../common/model/observation.ts';
import { getQuorumPort } from '../../common/model/profile.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import type { SocketTable } from '../../common/model/socket.ts';
import { removeQuorumFromProfile } from '../../common/model/without-quorum.ts';
import { extractServerSockets } from '../connections/server-sockets.ts';
import { type ConditionTracker, isOneShotScan } from './conditions.ts';
import {
  findPeersMissingHeartbeats,
  type HeartbeatsByPeer,
  type PeerHeartbeatOutage,
  updateHeartbeats,
} from './connections/heartbeat.ts';
import {
  areMembersListedByServiceIp,
  replaceServiceIpsWithPodIps,
} from './connections/identify-peers.ts';
import { updateLargePacketLosses } from './connections/large-packets.ts';
import { updatePeerEndings } from './connections/peer-endings.ts';
import { updatePeerSilences } from './connections/peer-silence.ts';
import { buildPeerTable, type QuorumRuleInput } from './connections/peer-table.ts';
import { omitProxiedClients } from './connections/proxied-clients.ts';
import {
  detectHungServer,
  readSocketQueueLengths,
  updateSocketQueueStates,
} from './connections/queues.ts';
import { findSnapshotTransferConnections } from './connections/syncing.ts';
import {
  recordWhenPeersWereLastConnected,
  updatePeerTrafficTotals,
} from './connections/traffic.ts';
import { evaluateEnsemble } from './ensemble/evaluate-ensemble.ts';
import { type Evaluation, isReadyAndInQuorum } from './evaluation.ts';
import type { PeerConnectionHistory, QuorumEvaluationInput } from './input.ts';
import { findRequiredVotes } from './local/active-voters.ts';
import { updateConnectFailures } from './local/connect-failures.ts';
import { isDedicatedLeader } from './local/dedicated-leader.ts';
import { findFaultyPeers } from './local/faulty-peers.ts';
import { describeNeededPeers, evaluateConfiguredPeers } from './local/missing-peers.ts';
import { updateOldAddresses } from './local/old-addresses.ts';
import { evaluateQuorumStatus } from './local/quorum-status.ts';
import { keepsExiting, updateServerExits } from './local/server-exits.ts';
import { markSharedHost } from './local/shared-host.ts';
import { rejectClientAddresses } from './members/client-addresses.ts';
import { isAloneBesideOtherPods } from './members/neighbor-pod.ts';
import { listPodAddresses } from './members/pod-addresses.ts';
import {
  countVoters,
  getMajoritySize,
  listMemberAddresses,
  resolveMembers,
  updateAddressHistory,
} from './members/resolve-members.ts';
import { compareVoterLists, preferServerReportedMembers } from './members/server-voters.ts';
import { evaluateReadiness } from './readiness/evaluate-readiness.ts';
import type { StateBetweenScans } from './state.ts';

/** The server's sockets and the members that they are matched with. It does not say which connections work. */
type MatchedScan = Pick<
  QuorumEvaluationInput,
  'settings' | 'voterSource' | 'configuredEnsemble' | 'observation' | 'sockets' | 'members'
>;

/**
 * Decides whether the local member is in a quorum and whether its pod is ready, from the pod's
 * socket table and the state of the previous scan. This function has no side effects.
 */
export function evaluateQuorumAndReadiness(
  table: SocketTable,
  observation: Observation,
  previous: StateBetweenScans,
  configured: EvaluationSettings,
): Evaluation {
  const evaluation = evaluateScan(table, observation, previous, configured);
  const shared =
    evaluation.quorumStatus.inQuorum.kind === 'in' ? null : markSharedHost(evaluation, table);
  return shared === null ? evaluation : evaluateScan(shared.table, shared, previous, configured);
}

function evaluateScan(
  table: SocketTable,
  observation: Observation,
  previous: StateBetweenScans,
  configured: EvaluationSettings,
): Evaluation {
  // Which connections does the server have, and with which members?
  const scan = matchSocketsWithMembers(table, observation, previous, configured);

  // Which of those connections work, and how many votes does the member need?
  const heartbeats = updateHeartbeats(previous.heartbeats, scan);
  const silences = findPeersMissingHeartbeats(heartbeats, scan);
  const input = buildRuleInput(scan, previous, heartbeats, silences);

  // Is this member in a quorum, and what is the state of the other members?
  const quorumStatus = evaluateQuorumStatus(input);
  const peers = evaluateConfiguredPeers(input, quorumStatus);
  const addressHistory = updateAddressHistory(previous.addressHistory, scan.members);
  const ofMembers = omitProxiedClients(input, silences, addressHistory);
  const conclusions = {
    ...input,
    ...ofMembers,
    allSockets: scan.sockets,
    ...evaluateEnsemble(input, quorumStatus, peers),
    table,
    quorumStatus,
    heartbeats,
    counterSamples: previous.counterSamples,
    peers,
    voterListDifference: compareVoterLists(configured, scan.settings.ensemble, observation.names),
    addressHistory,
    traffic: updatePeerTrafficTotals(previous.traffic, { ...scan, sockets: ofMembers.sockets }),
    peerSilences: updatePeerSilences(previous.peerSilences, input),
    peerEndings: updatePeerEndings(
      previous.peerEndings,
      { ...input, ...ofMembers, table },
      describeNeededPeers(input, quorumStatus, peers),
    ),
    lastStableLinks: recordWhenPeersWereLastConnected(previous.lastStableLinks, input),
  };

  // Is the pod ready?
  const ready = evaluateReadiness(conclusions, previous);
  const isWorking = isReadyAndInQuorum({ quorumStatus, ...ready });
  const serverExits = updateServerExits(previous.serverExits, input, quorumStatus, isWorking);
  const isInOutage = previous.outages.reported.length > 0;
  return {
    ...conclusions,
    ...ready,
    largePacketLosses: updateLargePacketLosses(
      previous.largePacketLosses,
      conclusions,
      isWorking ? ready.readiness.sinceMs : null,
    ),
    serverExits,
    keepsExiting: keepsExiting(serverExits, observation.nowMs, isInOutage),
    connectFailures: updateConnectFailures(previous.connectFailures, conclusions),
    oldAddresses: updateOldAddresses(previous.oldAddresses, conclusions),
  };
}

function matchSocketsWithMembers(
  table: SocketTable,
  observation: Observation,
  previous: StateBetweenScans,
  configured: EvaluationSettings,
): MatchedScan {
  const settings = applyServerStatus(configured, table, observation, previous);
  const { ensemble, profile, podName, serverUids } = settings;
  const { names } = observation;
  const serverSockets = extractServerSockets(table, {
    profile,
    mesh: settings.mesh,
    podAddresses: listPodAddresses(table, observation, settings),
    wasPassthrough: previous.passthrough,
    envoy: observation.queryResults.envoy?.answer,
    memberAddresses: listMemberAddresses(ensemble, names),
    owner: { given: serverUids, learned: previous.serverOwners, trusted: previous.trustedOwners },
  });
  const members = resolveMembers(ensemble, names, podName, serverSockets.podAddresses);
  return {
    settings,
    configuredEnsemble: configured.ensemble,
    voterSource: ensemble === configured.ensemble ? 'configuration' : 'server',
    observation,
    sockets: replaceServiceIpsWithPodIps(serverSockets, members, profile),
    members,
  };
}

/** What the server says about its members, and about having no quorum at all, outranks the configuration. */
function applyServerStatus(
  configured: EvaluationSettings,
  table: SocketTable,
  observation: Observation,
  previous: StateBetweenScans,
): EvaluationSettings {
  const { ensemble, podName, profile } = configured;
  // The role ends as soon as the server closes its listeners or opens a peer port.
  const wasStandalone = previous.conditions.has('role standalone');
  const reported = isAloneBesideOtherPods(configured, observation)
    ? ensemble
    : preferServerReportedMembers(ensemble, podName, observation, wasStandalone);
  const usesQuorum = observation.queryResults.server?.status.noQuorum === undefined;
  return {
    ...configured,
    ensemble: rejectClientAddresses(reported, configured, table, observation),
    bootstrap: configured.bootstrap && !previous.flags.has('publishes-unready'),
    profile: usesQuorum ? profile : removeQuorumFromProfile(profile),
  };
}

function buildRuleInput(
  scan: MatchedScan,
  previous: StateBetweenScans,
  heartbeats: HeartbeatsByPeer,
  silences: readonly PeerHeartbeatOutage[],
): QuorumRuleInput {
  const { settings, members, sockets } = scan;
  const defaults: QuorumEvaluationInput = {
    ...scan,
    size: countVoters(settings.ensemble),
    majority: getMajoritySize(settings),
    history: buildLinkHistory(scan, previous, silences),
    hasServiceAddresses: areMembersListedByServiceIp(members, sockets),
    hadUnmatchedVotes: previous.hadUnmatchedVotes,
    confirmedAddresses: previous.confirmedAddresses,
  };
  const peerTable = buildPeerTable(defaults);
  // The connections can correct two defaults: that a leader serves clients, and that every listed voter votes.
  return {
    ...defaults,
    peerTable,
    settings: isDedicatedLeader(defaults, heartbeats)
      ? { ...settings, leaderServes: false }
      : settings,
    majority: findRequiredVotes({ ...defaults, peerTable }),
  };
}

function buildLinkHistory(
  scan: MatchedScan,
  previous: StateBetweenScans,
  silences: readonly PeerHeartbeatOutage[],
): PeerConnectionHistory {
  const { sockets } = scan;
  const { nowMs } = scan.observation;
  const { persistMs, profile } = scan.settings;
  const tracker: ConditionTracker = {
    nowMs,
    persistMs,
    conditions: previous.conditions,
  };
  const queues = updateSocketQueueStates(
    previous.queues,
    readSocketQueueLengths(sockets, persistMs),
    nowMs,
    persistMs,
  );
  return {
    ...tracker,
    flags: previous.flags,
    peerAddresses: previous.peerAddresses,
    syncingLinks: findSnapshotTransferConnections(scan),
    faultyPeers: findFaultyPeers(scan, tracker),
    queues,
    isServerHung: detectHungServer(sockets, profile, { queues, persistMs }),
    timedOutPeers: new Set(
      silences.flatMap(({ hasTimedOut, peers }) => (hasTimedOut ? peers : [])),
    ),
    quorumRole: getQuorumPort(profile)?.role ?? null,
    connectFailures: previous.connectFailures,
    everLinked: previous.everLinked || isOneShotScan(tracker),
  };
}
