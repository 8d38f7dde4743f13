import type { ServerOwner, ServerSockets } from '../model/link.ts';
import type { DnsAnswers } from '../model/names.ts';
import type { Observation } from '../model/observation.ts';
import type { Readiness } from '../model/readiness.ts';
import type { EvaluationSettings } from '../model/settings.ts';
import { type Address, formatOwner, isPassthroughSource, type RowFilter } from '../model/socket.ts';
import type { HeldConditions } from './conditions.ts';
import type { CounterSample, Evaluation, PeerRecords } from './evaluation.ts';
import { isOfRowIn, isUsable } from './links.ts';
import { listMemberAddresses, type Member, resolveMembers } from './members.ts';
import { countUnmatchedVotes } from './membership.ts';
import type { QueueStates } from './queues.ts';
import type { ReadinessState } from './readiness.ts';

/** What the judging must remember from one scan to the next; a plain value, kept by the caller. */
export interface EvaluatorState extends ReadinessState, PeerRecords {
  readonly held: HeldConditions;
  /** Bytes and connections that were not seen to drain. */
  readonly queues: QueueStates;
  /** True once a link with another member carried. */
  readonly everLinked: boolean;
  /** Whether peers came from other addresses than their names have. */
  readonly hadUnmatchedVotes: boolean;
  /** Addresses of members that links came in from. */
  readonly confirmedAddresses: ReadonlySet<Address>;
  /** Who the server runs as, once its listeners' owner was seen on a connection with a peer port; empty before. */
  readonly serverOwners: readonly string[];
  /** Who a server that binds as root was taken to run as, while it was ready; empty before. */
  readonly trustedOwners: readonly string[];
  /** Whose the mesh proxy is; `null` where there is none, or none that names its owner. */
  readonly proxyOwner: string | null;
  /** Whether its mesh delivers from 127.0.0.6. */
  readonly passthrough: boolean;
}

export const INITIAL_STATE: EvaluatorState = {
  held: new Map(),
  queues: new Map(),
  heartbeats: new Map(),
  traffic: new Map(),
  lastStableLinks: new Map(),
  counterSamples: [],
  everInQuorum: false,
  bootstrap: { kind: 'waiting' },
  everLinked: false,
  hadUnmatchedVotes: false,
  addressHistory: new Map(),
  confirmedAddresses: new Set(),
  serverOwners: [],
  trustedOwners: [],
  proxyOwner: null,
  passthrough: false,
  readiness: { kind: 'out', sinceMs: 0 },
};

/** What the next scan is judged with. */
export function buildNextState(before: EvaluatorState, now: Evaluation): EvaluatorState {
  const { observation, sockets, quorumStatus, history, members } = now;
  const {
    heartbeats: hearing,
    traffic,
    lastStableLinks: lived,
    addressHistory: named,
    readiness,
    bootstrap,
  } = now;
  const isIn = quorumStatus.inQuorum.kind === 'in';
  const { owner } = sockets;
  return {
    ...{
      heartbeats: hearing,
      traffic,
      lastStableLinks: lived,
      addressHistory: named,
      readiness,
      bootstrap,
    },
    held: history.held,
    queues: history.queues,
    counterSamples: updateCounterSamples(before.counterSamples, observation),
    hadUnmatchedVotes: countUnmatchedVotes(quorumStatus) > 0 || (before.hadUnmatchedVotes && !isIn),
    confirmedAddresses: updateConfirmedAddresses(sockets, members, before.confirmedAddresses),
    proxyOwner: formatOwner(sockets.mesh.proxyOwner),
    passthrough: sockets.mesh.inbound === 'passthrough',
    serverOwners:
      owner.kind === 'known' && owner.by === 'link' ? [...owner.names] : before.serverOwners,
    trustedOwners: updateTrustedOwners(owner, before.trustedOwners, readiness),
    everInQuorum: before.everInQuorum || isIn,
    // One with a client of the port counts: a member takes clients once it has joined.
    everLinked: before.everLinked || sockets.links.some((link) => isUsable(link, history)),
  };
}

/**
 * What to remember of a look that is not believed yet. A row that it missed is not gone before the next has missed it too:
 * forgotten at once, it would have to settle anew, and its peer to keep a heartbeat before its silence tells. Of the
 * rows that it saw it is right.
 */
export function mergeUnconfirmedState(
  before: EvaluatorState,
  after: EvaluatorState,
): EvaluatorState {
  const { readiness, bootstrap } = before;
  const missed = <Kept>(known: ReadonlyMap<string, Kept>): [string, Kept][] =>
    [...known].filter(([what]) => !isOfRowIn(after.held, what));
  return {
    ...{ ...after, readiness, bootstrap },
    held: new Map([...missed(before.held), ...after.held]),
    queues: new Map([...missed(before.queues), ...after.queues]),
    heartbeats: new Map([...before.heartbeats, ...after.heartbeats]),
  };
}

/** The first owner of connections that readiness was rested on, where the listeners are root's. */
function updateTrustedOwners(
  owner: ServerOwner,
  before: readonly string[],
  { kind }: Readiness,
): readonly string[] {
  const rests = before.length === 0 && kind === 'ready';
  return rests && owner.kind === 'unproven' && owner.trusted ? [...owner.others] : before;
}

/** The members' present addresses that links came in from, now or in an earlier scan: those names are right. */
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
  samples: readonly CounterSample[],
  { nowMs, counters }: Observation,
): CounterSample[] {
  const recent = samples.filter((sample) => nowMs - sample.atMs <= SAMPLE_RETENTION_MS);
  const newest = recent.at(-1);
  if (newest !== undefined && nowMs - newest.atMs < SAMPLE_INTERVAL_MS) return recent;
  return [...recent, { atMs: nowMs, counters }];
}

/**
 * Which rows of the next table matter: those of the server's and its proxy's owners, once they are known,
 * and those with members, where each member has an address.
 */
export function buildRowFilter(
  { ensemble, serverUids }: Pick<EvaluationSettings, 'ensemble' | 'serverUids'>,
  names: DnsAnswers,
  { serverOwners, proxyOwner }: Pick<EvaluatorState, 'serverOwners' | 'proxyOwner'>,
): RowFilter {
  const server = serverUids.length > 0 ? serverUids : serverOwners.flatMap(parseUid);
  const uids = new Set(server.length === 0 ? [] : [...server, ...parseUid(proxyOwner ?? '')]);
  // Rows of a member that is known by no address yet could not be told from a stranger's.
  const isLocated = resolveMembers(ensemble, names, '', []).every(
    ({ addresses }) => addresses.length > 0,
  );
  const addresses = isLocated ? listMemberAddresses(ensemble, names) : null;
  const isMember = (address: Address): boolean =>
    addresses?.has(address) === true || isPassthroughSource(address);
  return { uids, isMember: addresses === null ? null : isMember };
}

function parseUid(owner: string): number[] {
  const digits = /^uid (\d{1,10})$/.exec(owner)?.[1];
  return digits === undefined ? [] : [Number(digits)];
}
