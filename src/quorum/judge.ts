import { fold } from '../links/fold.ts';
import { isStalling } from '../links/stall.ts';
import type { Observation } from '../model/observation.ts';
import { quorumPort } from '../model/profile.ts';
import type { JudgeSettings } from '../model/settings.ts';
import type { Address, SocketTable } from '../model/socket.ts';
import { carryHearing, isFallingSilent, type Silence, silencesOf } from './heartbeat.ts';
import { beginLook, isOnlyLook } from './held.ts';
import { heldOfRow, holdRows, isLinkSeenTwice, rowsIn } from './links.ts';
import {
  carryAddresses,
  majorityOf,
  memberAddresses,
  memberAt,
  needsSecondLookup,
  resolveMembers,
  voterCount,
} from './members.ts';
import type { Memory } from './memory.ts';
import { type LookWithPeers, peersOf } from './peers.ts';
import { carryQueues, hangs, mayStand, queueLevels } from './queues.ts';
import { judgeReadiness } from './readiness.ts';
import type { Scene, Situation } from './scene.ts';
import type { Look, Persistence, Snapshot } from './stages.ts';
import { reportPeers, standingOf } from './standing.ts';
import { carryLived, carryTraffic } from './traffic.ts';

/** From the rows of a table to where this member stands, and whether clients may be sent to it. */
export function judge(
  table: SocketTable,
  observation: Observation,
  memory: Memory,
  settings: JudgeSettings,
): Scene {
  const { ensemble, podName, serverUids } = settings;
  const { names, podAddresses } = observation;
  const folded = fold(table, {
    ...settings,
    podAddresses,
    wasPassthrough: memory.passthrough,
    memberAddresses: memberAddresses(ensemble, names),
    owner: { given: serverUids, learned: memory.serverOwners, trusted: memory.trustedOwners },
  });
  const members = resolveMembers(ensemble, names, podName, folded.podAddresses);
  const [size, majority] = [voterCount(ensemble), majorityOf(settings)];
  const seen: Snapshot = { settings, observation, folded, members, size, majority };
  const hearing = carryHearing(memory.hearing, seen);
  const silences = silencesOf(hearing, seen);
  const look: Look = {
    ...seen,
    persistence: persistenceOf(seen, memory, silences),
    unmatchedBefore: memory.unmatched,
    placedBefore: memory.placed,
  };
  const withPeers: LookWithPeers = { ...look, quorumPeers: peersOf(look) };
  const standing = standingOf(withPeers);
  const situation: Situation = {
    ...withPeers,
    ...{ table, standing, hearing, silences, samples: memory.samples },
    peers: reportPeers(withPeers, standing),
    named: carryAddresses(memory.named, members),
    traffic: carryTraffic(memory.traffic, seen),
    lived: carryLived(memory.lived, look),
  };
  return { ...situation, ...judgeReadiness(situation, memory) };
}

/** What has lasted up to now. */
function persistenceOf(
  { folded, observation: { nowMs }, settings: { persistMs, profile } }: Snapshot,
  memory: Memory,
  silences: readonly Silence[],
): Persistence {
  const lasting = beginLook(memory.held, { nowMs, persistMs });
  holdRows(lasting, rowsIn(folded));
  const queues = carryQueues(memory.queues, queueLevels(folded, persistMs), nowMs, persistMs);
  const broken = silences.filter(({ withdraws }) => withdraws);
  return {
    ...{ ...lasting, queues },
    hangs: hangs(folded, profile, { queues, persistMs }),
    mute: new Set(broken.flatMap(({ peers }) => peers)),
    quorumRole: quorumPort(profile)?.role ?? null,
    everLinked: memory.everLinked || isOnlyLook(lasting),
  };
}

/** What a judged look leaves to do. */
export interface FollowUp {
  /**
   * Whether later looks tell more although nothing changes. `soon`: a row or a silence was seen for the first time, or a
   * peer has not answered for a time-out or two. `later`: a queue may stand, or readiness is on its way.
   */
  readonly more: 'soon' | 'later' | 'none';
  /** Addresses that no member is known by, for which the names are to be looked up again. */
  readonly strangers: readonly Address[];
  /** Whether a link with a peer ends, as far as is seen, at the local proxy, which is to be asked. */
  readonly unattributed: boolean;
  /** The application's present links, whose coming and going is counted: key to port. */
  readonly links: ReadonlyMap<string, number>;
}

export const NOTHING_TO_DO: FollowUp = {
  more: 'none',
  strangers: [],
  unattributed: false,
  links: new Map(),
};

export function followUpOf(scene: Scene): FollowUp {
  const { folded, persistence } = scene;
  const settled = folded.links.filter((link) => isLinkSeenTwice(link, persistence));
  return {
    more: moreToSee(scene),
    strangers: strangersOf(scene),
    unattributed: folded.links.some(({ path }) => path === 'unattributed'),
    links: new Map(settled.map(({ key, port }) => [key, port])),
  };
}

function moreToSee({ folded, persistence, hearing, readiness }: Scene): FollowUp['more'] {
  const isNews = rowsIn(folded).some(
    (row) => heldOfRow(persistence, row).readings === 1 || isStalling(row),
  );
  if (isNews || [...hearing.values()].some(isFallingSilent)) return 'soon';
  const isOnItsWay = readiness.kind === 'settling' || readiness.kind === 'awaiting-server';
  return isOnItsWay || mayStand(persistence.queues, persistence.persistMs) ? 'later' : 'none';
}

function strangersOf({ folded, members, named: earlier, persistence }: Scene): Address[] {
  const { nowMs } = persistence;
  const named = members.filter(({ literal, self }) => !literal && !self);
  if (named.length === 0) return [];
  const askedMs = Math.min(...named.map(({ answer }) => answer?.atMs ?? Number.NEGATIVE_INFINITY));
  const strangers = folded.links.filter(({ peer, rows: [row] }) => {
    if (peer === null || memberAt(members, peer) !== undefined) return false;
    const appearedMs = row === undefined ? nowMs : heldOfRow(persistence, row).sinceMs;
    return askedMs < appearedMs || needsSecondLookup(peer, earlier, { askedMs, nowMs });
  });
  return [...new Set(strangers.flatMap(({ peer }) => peer ?? []))];
}
