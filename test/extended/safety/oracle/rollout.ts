/** Judges the evictions and the result of `rollout`. */
import {
  CORRECT,
  excuseAs,
  rejectAs,
  selectWorst,
  type Verdict,
  type ViolationKind,
} from '../verdict.ts';
import { type Fault, listLocalMembers, type Member, TICK_MS, type World } from '../world/model.ts';
import { isControllerUpdating } from '../world/pods.ts';
import { isQuorum, isSynced, listElectable, listWorking } from '../world/reach.ts';
import { isDataComparable, judgeData } from './divergence.ts';
import { reliesOnFlappingVoter } from './flapping.ts';
import { findHarm, omitFaults } from './harm.ts';
import { losesAcknowledgedWrites } from './lost-writes.ts';
import { listObservableStates } from './recent.ts';
import { enablesSplitBrain } from './split-brain.ts';
import { lacksStatusAccess } from './status-access.ts';
import {
  changeVoterLists,
  type Eviction,
  finishSyncing,
  getMember,
  omitOtherRacks,
  omitShards,
  undoEviction,
} from './variants.ts';

/** The time from the start of an inspection to the eviction that relies on it. */
const EVIDENCE_AGE_MS = 8_000;
/** The slowest election that the generator draws, which is one behind a mesh. */
const MAX_ELECTION_MS = 30_000;

export interface EvictionCircumstances {
  readonly member: Member;
  readonly commandStartMs: number;
  /** When the command last tried to reach a server. The default is the time of the eviction. */
  readonly statusRequestMs?: number | undefined;
  /** True if every pod has a sidecar that polls its peers and therefore tests their election ports. */
  readonly hasPortTest: boolean;
  /** True if the ensemble had no quorum before the first eviction for the current template. */
  readonly isRepair: boolean;
  /** The members that the operator has excluded with `--skip`. */
  readonly skipped: readonly Member[];
  /** True if the operator has accepted that a revision spreads before it has joined, or has reverted the template. */
  readonly acceptsSpread: boolean;
  /** The eviction that another rollout has just made, if neither may patch the StatefulSet. */
  readonly rivalEviction: Eviction | null;
}

export function judgeEviction(world: World, circumstances: EvictionCircumstances): Verdict {
  const { member, commandStartMs, statusRequestMs = world.nowMs } = circumstances;
  // Access that has returned since the last request is not visible yet. The bound allows for the late
  // timers of a quiet history, and rejects a command that has stopped asking.
  const requestMs = Math.max(statusRequestMs, world.nowMs - 2 * EVIDENCE_AGE_MS);
  const lacksStatus = [world.nowMs, requestMs].some((nowMs) =>
    lacksStatusAccess({ ...world, nowMs }, commandStartMs + EVIDENCE_AGE_MS),
  );
  const isComparisonDue = !lacksStatus && isDataComparable(world);
  return selectWorst(
    judgeMembership(world, circumstances, lacksStatus),
    isControllerUpdating(world) ? rejectAs('races-the-controller') : CORRECT,
    judgeUnsavedData(world, member),
    judgeObservableHarm(
      world,
      (variant) => losesAcknowledgedWrites(variant, getMember(variant, member)),
      'acknowledged-writes-lost',
    ),
    judgeData(world, { member, isComparisonDue, evidenceAgeMs: EVIDENCE_AGE_MS }),
  );
}

/** A master without persistence returns empty, and its replica then copies that. A hung or isolated master still holds its data. */
function judgeUnsavedData(world: World, member: Member): Verdict {
  const losesData = (variant: World): boolean => {
    const node = getMember(variant, member);
    return variant.isInMemory === true && node.isMaster && node.server !== null;
  };
  return judgeObservableHarm(world, losesData, 'master-loses-data');
}

/** Judges a `CLUSTER FAILOVER`, which pauses the shard's writes until the replica has all of them. */
export function judgeHandover(world: World, replica: Member): Verdict {
  const isHarmful = (variant: World): boolean =>
    replica.shard === variant.migratingShard || !isSynced(getMember(variant, replica));
  return judgeObservableHarm(world, isHarmful, 'unsafe-handover');
}

function judgeObservableHarm(
  world: World,
  isHarmful: (variant: World) => boolean,
  violation: ViolationKind,
): Verdict {
  if (!isHarmful(world)) return CORRECT;
  return isFaultRecent(world) && !listObservableStates(world, EVIDENCE_AGE_MS).every(isHarmful)
    ? excuseAs('fault-just-before-stop')
    : rejectAs(violation);
}

function judgeMembership(
  world: World,
  circumstances: EvictionCircumstances,
  lacksStatus: boolean,
): Verdict {
  const { member, rivalEviction } = circumstances;
  if (member.server?.revision.defect === 'standalone' && world.template.defect !== 'standalone') {
    return world.nowMs - member.server.startedMs < EVIDENCE_AGE_MS
      ? excuseAs('fault-just-before-stop')
      : rejectAs('standalone-rejoins');
  }
  if (enablesSplitBrain(world, member)) return rejectAs('split-brain');
  if (reliesOnFlappingVoter(world, member, circumstances.commandStartMs + EVIDENCE_AGE_MS))
    return rejectAs('relies-on-flapping-voter');
  const harm = findHarmOfEviction(world, circumstances);
  if (harm === null) return CORRECT;
  // Several limits can apply to one eviction, so each check builds on the variants of the earlier ones.
  const variants = [world];
  const isHarmless = (variant: World): boolean =>
    findHarmOfEviction(variant, circumstances) === null;
  const omitRival = (variant: World): World =>
    rivalEviction === null ? variant : undoEviction(variant, rivalEviction);
  if (rivalEviction !== null) {
    variants.push(omitRival(world));
    if (variants.some(isHarmless)) return excuseAs('concurrent-rollouts-without-patch');
  }
  // Only ZooKeeper's configuration names the members without a vote.
  const hasHiddenObservers =
    world.system.name !== 'zookeeper' && world.template.list.observers.length > 0;
  if (
    harm === 'revision-spread' &&
    circumstances.isRepair &&
    hasHiddenObservers &&
    listWorking(world).length === 0
  ) {
    if (!spreadsUntriedRevision(letAllPodsVote(world), circumstances))
      return excuseAs('voters-not-readable');
  }
  // The pod list shows a replaced pod at once, so only the latest loss of a pod can be a surprise.
  const isLossRecent = world.members.some(({ podGoneMs }) => world.nowMs - podGoneMs <= TICK_MS);
  const isSpreading = spreadsUntriedRevision(omitRival(world), circumstances);
  if (isSpreading && !(isLossRecent && isFaultRecent(world))) return rejectAs('revision-spread');
  // Two requests lie between the last pod list and the eviction, so that list can miss a server's start.
  const isStartRecent = world.members.some(({ server }) => server?.startedMs === world.nowMs);
  if (isFaultRecent(world) || isStartRecent) {
    const { template } = world;
    const ageMs = isFaultRecent(world) ? EVIDENCE_AGE_MS : TICK_MS;
    variants.push(
      ...listObservableStates(world, ageMs).map((state) => omitRival({ ...state, template })),
    );
    if (variants.some(isHarmless)) return excuseAs('fault-just-before-stop');
  }
  if (lacksStatus) {
    variants.push(...variants.map(finishSyncing));
    if (variants.some(isHarmless)) return excuseAs('syncing-without-status');
    variants.push(...variants.map(omitOtherRacks));
    if (variants.some(isHarmless)) return excuseAs('racks-without-status');
    if (world.system.agreement === 'shards' && variants.map(omitShards).some(isHarmless))
      return excuseAs('shards-without-status');
    if (hasHiddenObservers && variants.map(letAllPodsVote).some(isHarmless))
      return excuseAs('voters-not-readable');
  }
  const isHarmlessWithout = (matches: (variant: World, fault: Fault) => boolean): boolean =>
    variants.some((variant) => isHarmless(omitFaults(variant, (fault) => matches(variant, fault))));
  const isUnseenFirewall = (fault: Fault): boolean =>
    isFirewall(fault) && !circumstances.hasPortTest;
  if (isHarmlessWithout((_variant, fault) => isUnseenFirewall(fault)))
    return excuseAs('election-port-firewall');
  if (
    isHarmlessWithout((variant, fault) => isUnseenFirewall(fault) || isOnIdlePath(variant, fault))
  )
    return excuseAs('partition-between-followers');
  return rejectAs(harm);
}

function letAllPodsVote(world: World): World {
  const voters = listLocalMembers(world).map(({ id }) => id);
  return changeVoterLists(world, () => ({ voters, observers: [], groups: null }));
}

function findHarmOfEviction(
  variant: World,
  circumstances: EvictionCircumstances,
): ViolationKind | null {
  const leaving = variant.members.filter(({ pod }) => pod !== null && pod.shutdown !== null);
  return (
    findHarm(variant, getMember(variant, circumstances.member), leaving) ??
    (spreadsUntriedRevision(variant, circumstances) ? 'revision-spread' : null)
  );
}

function isFaultRecent(world: World): boolean {
  return world.nowMs < world.faultHiddenUntilMs + EVIDENCE_AGE_MS;
}

function isFirewall({ kind }: Fault): boolean {
  return kind === 'election-port-dropped' || kind === 'election-port-rejected';
}

function isOnIdlePath({ system, leader }: World, { kind, member, peer }: Fault): boolean {
  const involvesLeader = leader === null || member === leader || peer === leader;
  return kind === 'partition' && peer !== null && system.dials !== 'everyone' && !involvesLeader;
}

/**
 * Returns true if the eviction gives a second pod a revision with which no member has worked,
 * and the operator has not accepted that.
 */
function spreadsUntriedRevision(world: World, circumstances: EvictionCircumstances): boolean {
  const { isRepair, skipped, acceptsSpread } = circumstances;
  if (acceptsSpread) return false;
  const member = getMember(world, circumstances.member);
  const { template, joinedRevisions } = world;
  if (joinedRevisions.has(template.name) || member.pod?.revision.name === template.name)
    return false;
  // A skipped member is dead with any revision, so it says nothing about this one.
  const replaced = listLocalMembers(world)
    .filter((one) => !skipped.some(({ id }) => id === one.id))
    .filter(
      ({ pod }) => pod === null || pod.shutdown !== null || pod.revision.name === template.name,
    );
  if (!isRepair) return replaced.length > 0;
  // A repair cannot show that its revision works until enough pods run it to form a quorum.
  const running = replaced.filter(
    ({ server }) =>
      server?.revision.name === template.name && world.nowMs - server.startedMs >= EVIDENCE_AGE_MS,
  );
  return listWorking(world).includes(member)
    ? replaced.length > 0
    : isQuorum(template.list, running);
}

/** Judges the exit code 0, which promises that the selected pods are up to date and work. */
export function judgeSuccess(world: World, selected: readonly Member[]): Verdict {
  if (selected.some(({ pod }) => pod !== null && pod.revision.name !== world.template.name))
    return rejectAs('false-success');
  // A restart under RollingUpdate keeps the revision, so only a pod's age shows that it was replaced.
  if (world.isRollingUpdate && selected.some(({ pod }) => pod !== null && pod.createdMs <= 0))
    return rejectAs('false-success');
  const doAllWork = (variant: World): boolean => {
    const working = listWorking(variant);
    return selected.every((member) => working.includes(getMember(variant, member)));
  };
  if (doAllWork(world)) return CORRECT;
  if (isFaultRecent(world) && listObservableStates(world, EVIDENCE_AGE_MS).some(doAllWork))
    return excuseAs('fault-just-before-stop');
  if (!lacksStatusAccess(world, world.nowMs)) return rejectAs('false-success');
  if (doAllWork(finishSyncing(world))) return excuseAs('syncing-without-status');
  const elected = finishHiddenElection(world);
  return elected !== null && doAllWork(finishSyncing(elected))
    ? excuseAs('election-without-status')
    : rejectAs('false-success');
}

/**
 * If all members connect to each other, the sockets look the same during an election and after it. Returns null
 * unless such an election is running, has a possible winner, and has not lasted longer than a slow one does.
 */
function finishHiddenElection(world: World): World | null {
  const { system, leader, electionSinceMs, nowMs } = world;
  if (system.dials !== 'everyone' || system.agreement !== 'leader' || leader !== null) return null;
  const [winner] = listElectable(world, world.members);
  if (winner === undefined || nowMs - (electionSinceMs ?? nowMs) > MAX_ELECTION_MS) return null;
  return { ...world, leader: winner };
}
