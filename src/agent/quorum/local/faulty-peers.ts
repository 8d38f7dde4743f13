import type { ServerSockets } from '../../../common/model/link.ts';
import type { Observation } from '../../../common/model/observation.ts';
import { needsMajority } from '../../../common/model/profile.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { ServerFault } from '../../../common/model/vocabulary.ts';
import { hasReceivedDataRecently } from '../../connections/stall.ts';
import {
  type ConditionTracker,
  hasConditionLasted,
  type TrackedConditionKey,
} from '../conditions.ts';
import { groupPortSocketsByPeer } from '../connections/peer-connections.ts';
import type { PeerConnectionHistory, QuorumEvaluationInput } from '../input.ts';
import { resolveReportedHosts } from './lagging-voters.ts';
import { getFreshServerStatus } from './server-faults.ts';

/**
 * How long a peer's sidecar must report a fault before that peer's vote is no longer counted.
 * Reports lag behind the server, so the brief fault during a normal election would otherwise remove
 * a valid vote.
 */
const MIN_FAULT_MS = 3_000;

function listReportedFaults({ queryResults }: Observation): (readonly [string, ServerFault])[] {
  return [...(queryResults.peers?.answer.answers ?? [])].flatMap(([name, response]) => {
    if (response.kind !== 'answered') return [];
    const { fault, schema } = response.report;
    return fault === undefined || schema !== 'same' ? [] : [[name, fault] as const];
  });
}

export function listPeerFaultTrackingKeys(observation: Observation): TrackedConditionKey[] {
  return listReportedFaults(observation).map(([name]): TrackedConditionKey => `peer-fault ${name}`);
}

/**
 * Finds the peers whose sidecars report a server fault, such as a hang, and those that the local
 * server reports as lagging or down. These peers do not count toward the quorum.
 *
 * A peer's `inQuorum` field is ignored, because two sidecars could otherwise keep each other's pods
 * unready forever.
 */
export function findFaultyPeers(
  {
    settings,
    observation,
    sockets,
    members,
  }: Pick<QuorumEvaluationInput, 'settings' | 'observation' | 'sockets' | 'members'>,
  tracker: ConditionTracker,
): PeerConnectionHistory['faultyPeers'] {
  const { quorum } = settings.profile;
  const faults = new Map(listReportedFaults(observation));
  const faulty = new Map<Address, 'syncing' | 'not-serving'>();
  const status = getFreshServerStatus(observation)?.status;
  for (const address of resolveReportedHosts(status?.laggingVoters ?? [], { observation, members }))
    faulty.set(address, 'syncing');
  const inactive = resolveReportedHosts(status?.inactivePeers ?? [], { observation, members });
  for (const address of [
    ...(status?.downPeers ?? []),
    ...inactive.filter((one) => lacksStream(sockets, one)),
  ])
    faulty.set(address, 'not-serving');
  if (faults.size === 0 || !('port' in quorum)) return faulty;
  // A peer can vote even if it does not serve clients. Incoming data proves that the peer votes if:
  // - only synced followers answer heartbeats (quorum rule `hub`), or
  // - the local server confirms that the quorum works.
  const trafficProvesVote = quorum.kind === 'hub' || status?.state === 'serving';
  const rowsByPeer = groupPortSocketsByPeer(sockets, quorum.port);
  for (const { name, addresses } of members) {
    const fault = faults.get(name);
    if (fault === undefined || !hasConditionLasted(tracker, `peer-fault ${name}`, MIN_FAULT_MS))
      continue;
    // With the rule `star`, a peer only repeats the leader's report that it is syncing. If the leader
    // believed the peer in turn, the fault would never end.
    if (fault === 'syncing' && quorum.kind === 'star') continue;
    // Without a majority, only a hang disqualifies a peer. A peer that is still joining has a closed
    // client port, which must not make the first member unready.
    if (!needsMajority(quorum) && fault !== 'hung') continue;
    const maySend = addresses
      .flatMap((address) => rowsByPeer.get(address) ?? [])
      .some((row) =>
        row.tcpInfo === undefined ? fault !== 'syncing' : hasReceivedDataRecently(row),
      );
    if (trafficProvesVote && maySend) continue;
    for (const address of addresses)
      faulty.set(address, fault === 'syncing' ? fault : 'not-serving');
  }
  return faulty;
}

/** Data that arrives this long after the last request is no reply to it. */
const MAX_REPLY_MS = 1_000;

/**
 * Returns true if the peer sends nothing but replies on the connections that the local server has opened. A server can
 * regard a working peer as inactive after one late failure of a request, so its word alone does not remove a vote.
 */
function lacksStream({ links }: ServerSockets, address: Address): boolean {
  return links
    .filter(
      ({ peer, direction, state }) =>
        peer === address && direction === 'outbound' && state === 'up',
    )
    .every(({ rows: [row] }) => {
      const { lastHeardMs = null, lastSentMs = null } = row?.tcpInfo ?? {};
      return lastHeardMs !== null && lastSentMs !== null && lastSentMs - lastHeardMs < MAX_REPLY_MS;
    });
}
