import { type DnsAnswer, isOwnName, type PodIdentity } from '../model/names.ts';
import { isPeerPort } from '../model/profile.ts';
import { getReadinessOverride, type Readiness } from '../model/readiness.ts';
import { noteHeld } from './conditions.ts';
import type { Bootstrap, ReadinessInput } from './evaluation.ts';
import { doesLeaderServeClients, listRequiredPorts, type Member } from './members.ts';
import { isListening } from './membership.ts';
import { evaluateReachability, getFreshServerResponse } from './reachability.ts';

/** What readiness is remembered by. */
export interface ReadinessState {
  /** What the last scan made of the member's readiness. */
  readonly readiness: Readiness;
  readonly bootstrap: Bootstrap;
  /** True once this member was seen in a quorum. */
  readonly everInQuorum: boolean;
}

/** A readiness before it is known since when it holds. */
type ReadinessResult = Readiness extends infer Kind
  ? Kind extends Readiness
    ? Omit<Kind, 'sinceMs'>
    : never
  : never;

/**
 * Whether clients may be sent to this member: by its quorum, and where that says no, for what can only come while it is
 * ready.
 */
export function evaluateReadiness(
  situation: ReadinessInput,
  before: ReadinessState,
): Pick<ReadinessState, 'readiness' | 'bootstrap'> {
  const { settings, sockets, members, observation } = situation;
  const { nowMs } = observation;
  const required = listRequiredPorts(settings.profile, members);
  const portsListen = required.every(({ role }) => isListening(sockets, role));
  const fromQuorum = evaluateQuorumReadiness(situation, before.readiness);
  const bootstrap = updateBootstrap(situation, before, fromQuorum.kind === 'ready', portsListen);
  const result =
    fromQuorum.kind === 'ready'
      ? fromQuorum
      : applyStartupRules(situation, fromQuorum, bootstrap, portsListen);
  const isSame = result.kind === before.readiness.kind;
  const sinceMs = isSame ? before.readiness.sinceMs : nowMs;
  return { readiness: { ...result, sinceMs }, bootstrap };
}

/**
 * Ready once the quorum has held for the settling time, or the server says that it serves; not while it
 * says that it does not. Kept as long as the quorum holds, and lost at once with it.
 */
function evaluateQuorumReadiness(situation: ReadinessInput, before: Readiness): ReadinessResult {
  const { quorumStatus, history, observation, settings } = situation;
  const { nowMs } = observation;
  if (quorumStatus.inQuorum.kind === 'unknown') return { kind: 'unknown' };
  if (quorumStatus.inQuorum.kind === 'out') return { kind: 'out' };
  // Joining anew begins it again.
  const joined = noteHeld(history, `in quorum as ${quorumStatus.basis}`);
  if (quorumStatus.serving === 'not-seen') return { kind: 'unknown' };
  const fresh = getFreshServerResponse(observation);
  // A leader that does not serve clients says so for as long as it leads.
  const mayBeMute = quorumStatus.role === 'leader' && !doesLeaderServeClients(settings);
  if (fresh?.answer.kind === 'not-serving' && !mayBeMute) return { kind: 'awaiting-server' };
  if (before.kind === 'ready' && getReadinessOverride(before) === null && joined.readings > 1)
    return before;
  // An answer from before the member joined speaks of another time.
  const serves = fresh?.answer.kind === 'serving' && fresh.atMs >= joined.sinceMs;
  if (serves) return { kind: 'ready', by: 'server' };
  const untilMs = joined.sinceMs + settings.settleMs;
  return nowMs >= untilMs ? { kind: 'ready', by: 'settled' } : { kind: 'settling', untilMs };
}

/** Ready all the same, for the sake of peers that can only be found, or created, while this member is. */
function applyStartupRules(
  situation: ReadinessInput,
  fromQuorum: ReadinessResult,
  { kind }: Bootstrap,
  portsListen: boolean,
): ReadinessResult {
  if (kind === 'given' && portsListen) return { kind: 'ready', by: 'bootstrap' };
  // With the bootstrap rule a name without an address may be that of a pod which is only not ready.
  if (situation.settings.bootstrap || fromQuorum.kind === 'unknown') return fromQuorum;
  const pod = findAwaitedPod(situation);
  return pod === null ? fromQuorum : { kind: 'ready', by: 'missing-pod', pod };
}

/** How long this member's own name must have stayed unpublished before waiting counts as a deadlock. */
const UNPUBLISHED_MS = 30_000;
/** How long readiness is given without a quorum at the most. */
const MAX_BOOTSTRAP_MS = 600_000;

/**
 * The bootstrap rule: where peers are found by names that are published for ready pods only, a member
 * that has never seen a quorum must be called ready for the others to find it. Being ready publishes the
 * name, so what began the rule must not end it: once given, readiness stays until the quorum carries it,
 * or for ten minutes.
 */
function updateBootstrap(
  { settings, members, quorumStatus, observation: { nowMs } }: ReadinessInput,
  { bootstrap: before, everInQuorum }: ReadinessState,
  isReadyAnyway: boolean,
  portsListen: boolean,
): Bootstrap {
  const isIn = quorumStatus.inQuorum.kind === 'in';
  const isLost = everInQuorum && !isIn;
  if (!settings.bootstrap || before.kind === 'ended' || isReadyAnyway || isLost) {
    return { kind: 'ended' };
  }
  if (before.kind === 'given') {
    return nowMs - before.sinceMs >= MAX_BOOTSTRAP_MS ? { kind: 'ended' } : before;
  }
  const answer = findUnpublishedSelf(members, settings.identity)?.answer;
  const isDeadlock = answer?.kind === 'unpublished' && nowMs - answer.sinceMs >= UNPUBLISHED_MS;
  return !isIn && portsListen && isDeadlock ? { kind: 'given', sinceMs: nowMs } : before;
}

/**
 * This member, where its own name is not published. A name that is not the pod's own, as from a wrong
 * `--service`, is never published and says nothing; where the pod cannot know its own, the configured
 * name is all there is.
 */
export function findUnpublishedSelf(
  members: readonly Member[],
  identity: PodIdentity,
): Member | null {
  const self = members.find((member) => member.self);
  if (self?.answer?.kind !== 'unpublished') return null;
  return identity.kind === 'unknown' || isOwnName(self.name, identity) ? self : null;
}

/** Another member of the ensemble, as its pod stands. */
export interface OtherMember {
  readonly name: string;
  readonly hasVote: boolean;
  /**
   * Since when its pod, one of this member's own StatefulSet, is known not to exist, on a steady clock;
   * `null` where it may be there.
   */
  readonly goneSinceMs: number | null;
}

/** How long any pod that has gone is waited for, although the others could do without this member. */
const AWAITED_MS = 120_000;

/**
 * The pod for which a member that is in no quorum counts as ready all the same; `null` where there is none. An
 * OrderedReady StatefulSet creates a missing pod only while all lower ones are ready, and takes none for an update
 * while one is missing: readiness lets it create, and cannot let it take. So this member is ready
 *
 * - while a pod of its own set does not exist, and the others that do are no majority without it;
 * - for two minutes after any pod of the set has gone, so that it comes back although this member is cut off.
 *
 * `majority` is that of all voters; `null` where it is not known.
 */
export function selectAwaitedPod(
  others: readonly OtherMember[],
  majority: number | null,
  nowMs: number,
): string | null {
  const there = others.filter(({ hasVote, goneSinceMs }) => hasVote && goneSinceMs === null);
  const isNeeded = majority !== null && there.length < majority;
  const awaited = others.find(
    ({ goneSinceMs }) => goneSinceMs !== null && (isNeeded || nowMs - goneSinceMs < AWAITED_MS),
  );
  return awaited?.name ?? null;
}

/**
 * Two looks that are so far apart count as two: a name may be denied for a moment while its pod starts. A cache of the cluster
 * may keep a denial for up to 30 s: until then the controller waits for the new pod, and for `minReadySeconds`.
 */
const DENIED_MS = 2_000;
/** What DNS said longer ago says nothing of now. */
const DENIAL_LASTS_MS = 10_000;

/** Since when a pod is known not to exist by what DNS said of its name; `null` where it may be there. */
export function getMissingSinceMs(answer: DnsAnswer | null, nowMs: number): number | null {
  if (answer?.kind !== 'unpublished' || answer.deniedSinceMs === null) return null;
  const { atMs, deniedSinceMs } = answer;
  const isTwice = atMs - deniedSinceMs >= DENIED_MS;
  return isTwice && nowMs - atMs <= DENIAL_LASTS_MS ? deniedSinceMs : null;
}

/**
 * The pod that a member waits for which is in no settled quorum, where the ports listen on which the others look for it. A pod
 * has gone where DNS denied its name in two looks, while it knows this pod's own; whoever answers is there.
 */
function findAwaitedPod(situation: ReadinessInput): string | null {
  const { settings, sockets, members, quorumStatus, observation, majority } = situation;
  const { nowMs } = observation;
  const dialled = listRequiredPorts(settings.profile, members).filter(isPeerPort);
  if (quorumStatus.role === 'absent' || !dialled.every(({ role }) => isListening(sockets, role))) {
    return null;
  }
  const isPublished = members.some(({ self, answer }) => self && answer?.kind === 'published');
  const others = members
    .filter(({ self }) => !self)
    .map((member): OtherMember => {
      const mayBeGone = isPublished && evaluateReachability(situation, member) !== 'answered';
      const goneSinceMs = mayBeGone ? getMissingSinceMs(member.answer, nowMs) : null;
      return { name: member.name, hasVote: !member.observer, goneSinceMs };
    });
  return selectAwaitedPod(others, majority, nowMs);
}
