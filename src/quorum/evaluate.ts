import { foldSockets } from '../links/fold.ts';
import { isStalling } from '../links/stall.ts';
import type { Observation } from '../model/observation.ts';
import { getQuorumPort } from '../model/profile.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import type { Address, SocketTable } from '../model/socket.ts';
import { beginLook, isOneShot } from './conditions.ts';
import type { Evaluation, ReadinessInput } from './evaluation.ts';
import {
  findSilentPeers,
  isFallingSilent,
  type PeerSilence,
  updateHeartbeats,
} from './heartbeat.ts';
import type { EvaluationInput, LinkHistory, Snapshot } from './input.ts';
import { getRowAge, holdRows, isLinkSeenTwice, listPeerRows } from './links.ts';
import {
  countVoters,
  findMemberByAddress,
  getMajoritySize,
  listMemberAddresses,
  needsSecondLookup,
  resolveMembers,
  updateAddressHistory,
} from './members.ts';
import { findQuorumPeers, type RuleInput } from './peers.ts';
import { detectHungServer, hasUndecidedQueue, readQueueLevels, updateQueues } from './queues.ts';
import { evaluateConfiguredPeers, evaluateQuorumStatus } from './quorum-status.ts';
import { evaluateReadiness } from './readiness.ts';
import type { EvaluatorState } from './state.ts';
import { updateLastStableLinks, updateTraffic } from './traffic.ts';

/** From the rows of a table to where this member stands, and whether clients may be sent to it. */
export function evaluate(
  table: SocketTable,
  observation: Observation,
  memory: EvaluatorState,
  settings: EvaluationSettings,
): Evaluation {
  const { ensemble, podName, serverUids } = settings;
  const { names, podAddresses } = observation;
  const sockets = foldSockets(table, {
    ...settings,
    podAddresses,
    wasPassthrough: memory.passthrough,
    memberAddresses: listMemberAddresses(ensemble, names),
    owner: { given: serverUids, learned: memory.serverOwners, trusted: memory.trustedOwners },
  });
  const members = resolveMembers(ensemble, names, podName, sockets.podAddresses);
  const [size, majority] = [countVoters(ensemble), getMajoritySize(settings)];
  const seen: Snapshot = { settings, observation, sockets, members, size, majority };
  const hearing = updateHeartbeats(memory.heartbeats, seen);
  const silences = findSilentPeers(hearing, seen);
  const input: EvaluationInput = {
    ...seen,
    history: persistenceOf(seen, memory, silences),
    hadUnmatchedVotes: memory.hadUnmatchedVotes,
    confirmedAddresses: memory.confirmedAddresses,
  };
  const withPeers: RuleInput = { ...input, quorumPeers: findQuorumPeers(input) };
  const quorumStatus = evaluateQuorumStatus(withPeers);
  const situation: ReadinessInput = {
    ...withPeers,
    ...{
      table,
      quorumStatus,
      heartbeats: hearing,
      silences,
      counterSamples: memory.counterSamples,
    },
    peers: evaluateConfiguredPeers(withPeers, quorumStatus),
    addressHistory: updateAddressHistory(memory.addressHistory, members),
    traffic: updateTraffic(memory.traffic, seen),
    lastStableLinks: updateLastStableLinks(memory.lastStableLinks, input),
  };
  return { ...situation, ...evaluateReadiness(situation, memory) };
}

/** What has lasted up to now. */
function persistenceOf(
  { sockets, observation: { nowMs }, settings: { persistMs, profile } }: Snapshot,
  memory: EvaluatorState,
  silences: readonly PeerSilence[],
): LinkHistory {
  const lasting = beginLook(memory.held, { nowMs, persistMs });
  holdRows(lasting, listPeerRows(sockets));
  const queues = updateQueues(memory.queues, readQueueLevels(sockets, persistMs), nowMs, persistMs);
  const broken = silences.filter(({ hasTimedOut: withdraws }) => withdraws);
  return {
    ...{ ...lasting, queues },
    isServerHung: detectHungServer(sockets, profile, { queues, persistMs }),
    timedOutPeers: new Set(broken.flatMap(({ peers }) => peers)),
    quorumRole: getQuorumPort(profile)?.role ?? null,
    everLinked: memory.everLinked || isOneShot(lasting),
  };
}

/** What a judged look leaves to do. */
export interface FollowUp {
  /**
   * Whether later looks tell more although nothing changes. `soon`: a row or a silence was seen for the first time, or a
   * peer has not answered for a time-out or two. `later`: a queue may stand, or readiness is on its way.
   */
  readonly rescan: 'soon' | 'later' | 'none';
  /** Addresses that no member is known by, for which the names are to be looked up again. */
  readonly unknownAddresses: readonly Address[];
  /** Whether a link with a peer ends, as far as is seen, at the local proxy, which is to be asked. */
  readonly unattributed: boolean;
  /** The application's present links, whose coming and going is counted: key to port. */
  readonly links: ReadonlyMap<string, number>;
}

export const NO_FOLLOW_UP: FollowUp = {
  rescan: 'none',
  unknownAddresses: [],
  unattributed: false,
  links: new Map(),
};

export function planFollowUp(evaluation: Evaluation): FollowUp {
  const { sockets, history } = evaluation;
  const settled = sockets.links.filter((link) => isLinkSeenTwice(link, history));
  return {
    rescan: moreToSee(evaluation),
    unknownAddresses: strangersOf(evaluation),
    unattributed: sockets.links.some(({ path }) => path === 'unattributed'),
    links: new Map(settled.map(({ key, port }) => [key, port])),
  };
}

function moreToSee({
  sockets,
  history,
  heartbeats: hearing,
  readiness,
}: Evaluation): FollowUp['rescan'] {
  const isNews = listPeerRows(sockets).some(
    (row) => getRowAge(history, row).readings === 1 || isStalling(row),
  );
  if (isNews || [...hearing.values()].some(isFallingSilent)) return 'soon';
  const isOnItsWay = readiness.kind === 'settling' || readiness.kind === 'awaiting-server';
  return isOnItsWay || hasUndecidedQueue(history.queues, history.persistMs) ? 'later' : 'none';
}

function strangersOf({
  sockets,
  members,
  addressHistory: earlier,
  history,
}: Evaluation): Address[] {
  const { nowMs } = history;
  const named = members.filter(({ literal, self }) => !literal && !self);
  if (named.length === 0) return [];
  const askedMs = Math.min(...named.map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY));
  const strangers = sockets.links.filter(({ peer, rows: [row] }) => {
    if (peer === null || findMemberByAddress(members, peer) !== undefined) return false;
    const appearedMs = row === undefined ? nowMs : getRowAge(history, row).sinceMs;
    return askedMs < appearedMs || needsSecondLookup(peer, earlier, { askedMs, nowMs });
  });
  return [...new Set(strangers.flatMap(({ peer }) => peer ?? []))];
}
