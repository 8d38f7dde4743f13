/** Generates the situation in which a rollout starts, and what must come of it. */
import { isDataComparable } from '../oracle/divergence.ts';
import { isIndispensable } from '../oracle/harm.ts';
import { isStatusDeniedBySetup } from '../oracle/status-access.ts';
import type { ClusterPolicy } from '../render/api-server.ts';
import {
  generateElectionPortFaults,
  generatePassingFaults,
  type PlannedFault,
} from '../world/faults.ts';
import { startEnsemble } from '../world/generate.ts';
import {
  type Defect,
  isOutsideVoter,
  listLocalMembers,
  type Member,
  type Ports,
  type Revision,
  type World,
} from '../world/model.ts';
import { createPod, isControllerUpdating, startServer } from '../world/pods.ts';

/** The ensemble runs this long before the first command, so that earlier faults are visible. */
export const START_MS = 40_000;

type Situation =
  | 'healthy'
  | 'no-quorum'
  | 'dead-member'
  | 'dead-voters-elsewhere'
  | 'standalone-member'
  | 'election-ports'
  | 'new-client-port'
  | 'new-peer-ports'
  | 'undetected-client-port'
  | 'leader-does-not-serve'
  | 'split-brain-risk'
  | 'diverged-data';

export interface RolloutPlan {
  readonly situation: Situation;
  /** The revision that is applied before the command, or null if the template stays. */
  readonly revision: Revision | null;
  readonly ports: Ports;
  readonly policy: ClusterPolicy;
  readonly flags: readonly string[];
  readonly skipped: Member | null;
  readonly operator:
    | { readonly kind: 'once' }
    | { readonly kind: 'interrupts'; readonly afterMs: number; readonly pauseMs: number }
    /** The operator applies the previous template after a failure, and runs the command again. */
    | { readonly kind: 'reverts' }
    | { readonly kind: 'two-at-once'; readonly offsetMs: number; readonly splitsPods: boolean };
  readonly lastingFaults: readonly PlannedFault[];
  readonly passingFaults: readonly PlannedFault[];
}

export function generateRolloutPlan(world: World): RolloutPlan {
  const { random, system, members, template } = world;
  const isZooKeeper = system.name === 'zookeeper';
  const isResizing = template.name === 'grown';
  const hasExternals = members.some(({ isExternal }) => isExternal);
  const isPlain = !isResizing && !hasExternals;
  const special = isZooKeeper && isPlain ? 1 : 0;
  const drawn = random.pickWeighted<Situation>([
    ['healthy', 10],
    ['no-quorum', isPlain ? 2 : 0],
    ['dead-member', isPlain && members.length >= 3 ? 1.5 : 0],
    ['dead-voters-elsewhere', hasExternals ? 10 : 0],
    ['standalone-member', members.length >= 3 ? 0.7 * special : 0],
    ['election-ports', 2 * special],
    ['new-client-port', special],
    ['new-peer-ports', 0.7 * special],
    ['undetected-client-port', special],
    ['leader-does-not-serve', 0.5 * special],
  ]);
  // A single voter with `leaderServes=no` could serve no client, so nobody runs one.
  const isUnusable = drawn === 'leader-does-not-serve' && template.list.voters.length === 1;
  const situation = isUnusable ? 'healthy' : drawn;
  const drawnDefect = random.pickWeighted<Defect | null>([
    [null, 12],
    ['cannot-join', 4],
    ['crash', 1.5],
    ['bad-image', 0.7],
    ['standalone', special],
    ['no-election-listener', special],
  ]);
  // A single server that runs standalone works, so that revision has no defect.
  const defect = drawnDefect === 'standalone' && world.members.length === 1 ? null : drawnDefect;
  const mayPatch = random.flip(0.85);
  const restarts = mayPatch && defect === null && situation !== 'no-quorum' && random.flip(0.25);
  const keepsTemplate = restarts || (isResizing && defect === null);
  const lastingFaults = prepareSituation(world, situation);
  const [dead] = lastingFaults;
  const skipped = situation === 'dead-member' && dead && random.flip(0.7) ? dead.member : null;
  const faultCount = random.pick(defect === null ? [0, 0, 0, 1, 2] : [0, 1, 1, 2]);
  return {
    situation,
    skipped,
    lastingFaults,
    revision: keepsTemplate ? null : { ...template, name: 'second', defect },
    ports: {
      client: world.ports.client + (situation === 'new-client-port' ? 1 : 0),
      peerOffset: situation === 'new-peer-ports' ? 1 : 0,
    },
    policy: {
      mayPatch,
      maxUnavailable: random.pickWeighted([
        [null, 12],
        [1, 7],
        [0, 0.5],
      ]),
    },
    flags: [...(restarts ? ['--restart'] : []), ...(skipped ? [`--skip=${skipped.name}`] : [])],
    operator: generateOperator(world, defect !== null, restarts || skipped !== null),
    passingFaults: generatePassingFaults(
      world,
      Array.from({ length: faultCount }, () => START_MS + random.drawSecondsAsMs(-15, 80)),
    ),
  };
}

function generateOperator(
  { random }: World,
  isRevisionBroken: boolean,
  hasSelectionFlags: boolean,
): RolloutPlan['operator'] {
  const afterMs = random.drawSecondsAsMs(3, 70);
  const pauseMs = random.drawSecondsAsMs(1, 50);
  const offsetMs = random.pick([0, 0, 300, 1_000, 6_000]);
  return random.pickWeighted<RolloutPlan['operator']>([
    [{ kind: 'once' }, 6],
    [{ kind: 'interrupts', afterMs, pauseMs }, 2],
    [{ kind: 'reverts' }, isRevisionBroken ? 2 : 0],
    [{ kind: 'two-at-once', offsetMs, splitsPods: !hasSelectionFlags && random.flip(0.7) }, 1.2],
  ]);
}

/** Changes the healthy ensemble into the situation, and returns the faults that belong to it. */
function prepareSituation(world: World, situation: Situation): PlannedFault[] {
  const { random, template } = world;
  const kill = (member: Member): PlannedFault => ({
    kind: 'dead',
    member,
    peer: null,
    atMs: 1_000,
    durationMs: Number.POSITIVE_INFINITY,
  });
  const followers = world.members.filter((member) => member !== world.leader);
  switch (situation) {
    case 'no-quorum': {
      const defect = random.pick<Defect>(['cannot-join', 'crash']);
      world.template = { ...template, name: 'broken', defect };
      startEnsemble(world, () => world.template);
      return [];
    }
    case 'dead-member':
      return [kill(random.pick(listLocalMembers(world)))];
    case 'dead-voters-elsewhere':
      return followers.filter(({ isExternal }) => isExternal && random.flip(0.8)).map(kill);
    case 'standalone-member': {
      const member = random.pick(followers);
      createPod(world, member, { ...template, name: 'lost-list', defect: 'standalone' }, 0);
      startServer(world, member, 0);
      return [];
    }
    case 'election-ports':
      return generateElectionPortFaults(world, 1_000);
    case 'undetected-client-port':
      world.ports = { ...world.ports, client: world.ports.client + 10_000 };
      world.isClientPortDeclared = false;
      startEnsemble(world, () => template);
      return [];
    case 'leader-does-not-serve':
      world.doesLeaderServe = false;
      return [];
    default:
      return [];
  }
}

/**
 * What the progress properties demand:
 * - `finish` and `repair`: the last command exits with 0.
 * - `refuse`: the first command exits with 1 long before its timeout.
 * - `nothing`: the command may finish, refuse or time out, as long as it is safe.
 */
export type Expectation = 'finish' | 'repair' | 'refuse' | 'nothing';

/** `canElect` tells whether all members together could elect a leader when the command starts. */
export function chooseExpectation(world: World, plan: RolloutPlan, canElect: boolean): Expectation {
  if (world.migratingShard !== undefined || isControllerUpdating(world)) return 'nothing';
  const expectation = chooseExpectationWithAllEvidence(world, plan, canElect);
  const { unreadable } = world;
  if (unreadable === null) return expectation;
  if (expectation === 'refuse') return 'nothing';
  // The operator runs the command again once the evidence is readable.
  if (Number.isFinite(unreadable.untilMs)) return expectation;
  // Without the status, nothing shows which nodes are masters, or whether they keep their data.
  if (world.system.agreement === 'shards') return 'nothing';
  const isHealthy =
    plan.situation === 'healthy' &&
    plan.passingFaults.length === 0 &&
    (plan.revision?.defect ?? null) === null;
  return isHealthy && isStatusDeniedBySetup(world, START_MS) ? expectation : 'nothing';
}

function chooseExpectationWithAllEvidence(
  world: World,
  plan: RolloutPlan,
  canElect: boolean,
): Expectation {
  const { situation, policy, revision, operator, passingFaults } = plan;
  const members = listLocalMembers(world);
  const defect: Defect | null = revision === null ? null : revision.defect;
  const hasIndispensable = members.some((member) => isIndispensable(world, member));
  const hasOutsideVoters = world.members.some((member) => isOutsideVoter(world, member));
  if (hasOutsideVoters || situation === 'dead-voters-elsewhere') return 'nothing';
  if (situation === 'diverged-data' && !isDataComparable(world)) return 'nothing';
  if (situation === 'no-quorum') {
    // Only a handover keeps the data of a master without persistence, and a handover needs a quorum.
    if (world.isInMemory) return 'nothing';
    // Without a quorum, a pod whose data goes with it may hold the last copy.
    if (members.some(({ ephemeralStorage }) => ephemeralStorage !== undefined)) return 'nothing';
    // A budget blocks the eviction of unready pods. If the replaced pods form a quorum before the
    // repair ends, the remaining pods have no vote and can still be replaced.
    return defect === null && policy.maxUnavailable === null ? 'repair' : 'nothing';
  }
  const isHopeless =
    hasIndispensable ||
    policy.maxUnavailable === 0 ||
    ['standalone-member', 'new-peer-ports', 'undetected-client-port'].includes(situation) ||
    ['split-brain-risk', 'diverged-data'].includes(situation) ||
    (!canElect && world.faults.some(({ kind }) => kind === 'election-listener-closed')) ||
    (defect === 'bad-image' && situation === 'healthy');
  if (isHopeless) {
    const isUndisturbed = passingFaults.length === 0 && situation !== 'dead-member';
    // The pods of a resized ensemble may all be up to date already.
    const hasWork =
      revision !== null ||
      plan.flags.includes('--restart') ||
      members.some(({ pod }) => pod?.revision.name !== world.template.name);
    return hasWork && isUndisturbed && ['once', 'reverts'].includes(operator.kind)
      ? 'refuse'
      : 'nothing';
  }
  if (
    situation === 'election-ports' ||
    (members.length <= 2 && world.system.agreement !== 'leader')
  )
    return 'nothing';
  if (situation === 'dead-member')
    return defect === null && canSkip(world, plan) ? 'finish' : 'nothing';
  if (defect === null) return 'finish';
  // A fault can give the broken revision to further pods, which a budget then protects.
  const isReversible = defect !== 'standalone' && defect !== 'no-election-listener';
  const isRevertible =
    isReversible && passingFaults.length === 0 && world.template.name !== 'grown';
  return operator.kind === 'reverts' && isRevertible ? 'finish' : 'nothing';
}

function canSkip(world: World, { skipped, policy }: RolloutPlan): boolean {
  const { voters, groups } = world.template.list;
  return (
    skipped !== null &&
    world.system.agreement === 'leader' &&
    voters.length >= 5 &&
    groups === null &&
    policy.maxUnavailable === null &&
    // The controller of an OrderedReady set creates no pod above an unready one.
    (!world.isOrdered || skipped === world.members.at(-1))
  );
}

export function describeRolloutPlan({ situation, policy, operator }: RolloutPlan): string {
  return [
    `situation ${situation}`,
    policy.maxUnavailable === null ? 'no budget' : `maxUnavailable ${policy.maxUnavailable}`,
    policy.mayPatch ? 'may patch' : 'may not patch',
    `operator ${operator.kind}`,
  ].join(', ');
}
