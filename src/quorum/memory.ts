import type { Folded, ServerOwner } from '../model/link.ts';
import type { Names } from '../model/names.ts';
import type { Observation } from '../model/observation.ts';
import type { Readiness } from '../model/readiness.ts';
import type { JudgeSettings } from '../model/settings.ts';
import { type Address, isPassthroughSource, type Mattering, ownerName } from '../model/socket.ts';
import type { HeldConditions } from './held.ts';
import { isOfRowIn, isUsable } from './links.ts';
import { type Member, memberAddresses, resolveMembers } from './members.ts';
import { unmatchedVotes } from './membership.ts';
import type { UndrainedQueues } from './queues.ts';
import type { ReadinessMemory } from './readiness.ts';
import type { Carried, CounterSample, Scene } from './scene.ts';

/** What the judging must remember from one scan to the next; a plain value, kept by the caller. */
export interface Memory extends ReadinessMemory, Carried {
  readonly held: HeldConditions;
  /** Bytes and connections that were not seen to drain. */
  readonly queues: UndrainedQueues;
  /** True once a link with another member carried. */
  readonly everLinked: boolean;
  /** Whether peers came from other addresses than their names have. */
  readonly unmatched: boolean;
  /** Addresses of members that links came in from. */
  readonly placed: ReadonlySet<Address>;
  /** Who the server runs as, once its listeners' owner was seen on a connection with a peer port; empty before. */
  readonly serverOwners: readonly string[];
  /** Who a server that binds as root was taken to run as, while it was ready; empty before. */
  readonly trustedOwners: readonly string[];
  /** Whose the mesh proxy is; `null` where there is none, or none that names its owner. */
  readonly proxyOwner: string | null;
  /** Whether its mesh delivers from 127.0.0.6. */
  readonly passthrough: boolean;
}

export const EMPTY_MEMORY: Memory = {
  held: new Map(),
  queues: new Map(),
  hearing: new Map(),
  traffic: new Map(),
  lived: new Map(),
  samples: [],
  everInQuorum: false,
  bootstrap: { kind: 'waiting' },
  everLinked: false,
  unmatched: false,
  named: new Map(),
  placed: new Set(),
  serverOwners: [],
  trustedOwners: [],
  proxyOwner: null,
  passthrough: false,
  readiness: { kind: 'out', sinceMs: 0 },
};

/** What the next scan is judged with. */
export function remember(before: Memory, now: Scene): Memory {
  const { observation, folded, standing, persistence, members } = now;
  const { hearing, traffic, lived, named, readiness, bootstrap } = now;
  const isIn = standing.inQuorum.kind === 'in';
  const { owner } = folded;
  return {
    ...{ hearing, traffic, lived, named, readiness, bootstrap },
    held: persistence.held,
    queues: persistence.queues,
    samples: keepSamples(before.samples, observation),
    unmatched: unmatchedVotes(standing) > 0 || (before.unmatched && !isIn),
    placed: placedAddresses(folded, members, before.placed),
    proxyOwner: ownerName(folded.mesh.proxyOwner),
    passthrough: folded.mesh.inbound === 'passthrough',
    serverOwners:
      owner.kind === 'known' && owner.by === 'link' ? [...owner.names] : before.serverOwners,
    trustedOwners: trustedOwners(owner, before.trustedOwners, readiness),
    everInQuorum: before.everInQuorum || isIn,
    // One with a client of the port counts: a member takes clients once it has joined.
    everLinked: before.everLinked || folded.links.some((link) => isUsable(link, persistence)),
  };
}

/**
 * What to remember of a look that is not believed yet. A row that it missed is not gone before the next has missed it too:
 * forgotten at once, it would have to settle anew, and its peer to keep a heartbeat before its silence tells. Of the
 * rows that it saw it is right.
 */
export function withoutLosses(before: Memory, after: Memory): Memory {
  const { readiness, bootstrap } = before;
  const missed = <Kept>(known: ReadonlyMap<string, Kept>): [string, Kept][] =>
    [...known].filter(([what]) => !isOfRowIn(after.held, what));
  return {
    ...{ ...after, readiness, bootstrap },
    held: new Map([...missed(before.held), ...after.held]),
    queues: new Map([...missed(before.queues), ...after.queues]),
    hearing: new Map([...before.hearing, ...after.hearing]),
  };
}

/** The first owner of connections that readiness was rested on, where the listeners are root's. */
function trustedOwners(
  owner: ServerOwner,
  before: readonly string[],
  { kind }: Readiness,
): readonly string[] {
  const rests = before.length === 0 && kind === 'ready';
  return rests && owner.kind === 'unproven' && owner.trusted ? [...owner.others] : before;
}

/** The members' present addresses that links came in from, now or in an earlier scan: those names are right. */
function placedAddresses(
  { links }: Folded,
  members: readonly Member[],
  before: ReadonlySet<Address>,
): ReadonlySet<Address> {
  const arrived = links.filter(({ direction, state }) => direction === 'inbound' && state === 'up');
  const cameIn = new Set(arrived.map(({ peer }) => peer));
  const present = members.flatMap(({ self, addresses }) => (self ? [] : addresses));
  return new Set(present.filter((address) => cameIn.has(address) || before.has(address)));
}

const SAMPLES_FOR_MS = 120_000;
const SAMPLES_APART_MS = 2000;

function keepSamples(
  samples: readonly CounterSample[],
  { nowMs, counters }: Observation,
): CounterSample[] {
  const recent = samples.filter((sample) => nowMs - sample.atMs <= SAMPLES_FOR_MS);
  const newest = recent.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLES_APART_MS) return recent;
  return [...recent, { atMs: nowMs, counters }];
}

/**
 * Which rows of the next table matter: those of the server's and its proxy's owners, once they are known,
 * and those with members, where each member has an address.
 */
export function matteringRows(
  { ensemble, serverUids }: Pick<JudgeSettings, 'ensemble' | 'serverUids'>,
  names: Names,
  { serverOwners, proxyOwner }: Pick<Memory, 'serverOwners' | 'proxyOwner'>,
): Mattering {
  const server = serverUids.length > 0 ? serverUids : serverOwners.flatMap(uidOf);
  const uids = new Set(server.length === 0 ? [] : [...server, ...uidOf(proxyOwner ?? '')]);
  // Rows of a member that is known by no address yet could not be told from a stranger's.
  const isLocated = resolveMembers(ensemble, names, '', []).every(
    ({ addresses }) => addresses.length > 0,
  );
  const addresses = isLocated ? memberAddresses(ensemble, names) : null;
  const isMember = (address: Address): boolean =>
    addresses?.has(address) === true || isPassthroughSource(address);
  return { uids, isMember: addresses === null ? null : isMember };
}

function uidOf(owner: string): number[] {
  const digits = /^uid (\d{1,10})$/.exec(owner)?.[1];
  return digits === undefined ? [] : [Number(digits)];
}
