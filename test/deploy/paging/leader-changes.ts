/**
 * Ordinary changes of the writer, and the split brains that they resemble. Whether the rules tell them apart
 * depends on the moments of the scrapes, so each kind is repeated with random durations.
 */
import {
  defineHarmless,
  defineOutage,
  type History,
  IN,
  LEADER,
  type Member,
  OUT,
  type Phase,
  type Pod,
  PRIMARY,
  pods,
  STANDALONE,
  STOPPED,
  type State,
  WARM_UP_SECONDS,
} from './history.ts';
import { createRandom, type Random } from './random.ts';
import { PAGES } from './score.ts';

/** These pages compare the members. Each of the others reports the finding of one member, or waits for 15 minutes. */
export const COMPARING_PAGES = [...PAGES, 'QuorumNoLeader'];

const FOLLOWER: Member = { ...IN, role: 'learner' };
const LOOKING: Member = { ...OUT, role: 'looking' };
const ALONE: Member = { ...STANDALONE, findings: ['accepts-writes-alone'] };
/** The Sentinels monitor only this master's group. */
const MASTER: Member = { ...PRIMARY, primaryGroup: 7 };
/** If the Sentinels monitor several groups, only the group's gauge shows a master. */
const GROUP_MASTER: Member = { ...IN, primaryGroup: 7 };
const OTHER_GROUP_MASTER: Member = { ...IN, primaryGroup: 9 };

const WITH_LEADER = pods(FOLLOWER, FOLLOWER, LEADER);
const SPLIT_BRAIN_SECONDS = 420;

/** The last state of a harmless scenario lasts until the end of its history. */
type Scenario = (random: Random) => { readonly before: State; readonly phases: readonly Phase[] };

/** The target may leave service discovery before a scrape has failed, and the pod returns with a new address. */
function replacePod({ between, pick }: Random, place: (pod: Pod) => State): Phase[] {
  return [
    [pick(0, between(1, 30)), place('unreached')],
    [between(5, 40), place('gone')],
    [between(2, 10), place(LOOKING)],
  ];
}

/** After `SENTINEL FAILOVER`, the former master accepts writes until a Sentinel reconfigures it. */
function failOver(master: Member, third: Member, isReplaced: boolean): Scenario {
  return (random) => ({
    before: pods(third, IN, master),
    phases: [
      [random.between(10, 20), pods(third, master, master)],
      ...(isReplaced ? replacePod(random, (pod) => pods(third, master, pod)) : []),
      [1, pods(third, master, IN)],
    ],
  });
}

/** The Sentinels replace a master that is away. It returns as a primary, and they demote it seconds later. */
function returnAsPrimary(
  master: Member,
  third: Member,
  away: Pod,
  [minSeconds, maxSeconds]: readonly [number, number],
): Scenario {
  return ({ between }) => {
    const awaySeconds = between(minSeconds, maxSeconds);
    const failoverSeconds = between(5, Math.min(35, awaySeconds));
    return {
      before: pods(third, IN, master),
      phases: [
        [failoverSeconds, pods(third, IN, away)],
        [awaySeconds - failoverSeconds, pods(third, master, away)],
        [between(8, 20), pods(third, master, master)],
        [1, pods(third, master, IN)],
      ],
    };
  };
}

const RETURNING_MASTERS = {
  'a quick reboot of the master': returnAsPrimary(MASTER, IN, 'rebooting', [30, 60]),
  'a slow reboot of the master': returnAsPrimary(MASTER, IN, 'rebooting', [60, 300]),
  'a reboot of the master of one group of two': returnAsPrimary(
    GROUP_MASTER,
    OTHER_GROUP_MASTER,
    'rebooting',
    [30, 300],
  ),
  'a replaced master that starts as a primary': returnAsPrimary(MASTER, IN, 'gone', [30, 120]),
  // The sidecar survives, so only the failed scrapes show that the master was away.
  'a suspended master': returnAsPrimary(MASTER, IN, 'unreached', [120, 300]),
} as const satisfies Readonly<Record<string, Scenario>>;

const HARMLESS = {
  'a replaced leader': (random) => ({
    before: WITH_LEADER,
    phases: [
      [random.between(2, 10), pods(LOOKING, LOOKING, 'unreached')],
      ...replacePod(random, (pod) => pods(FOLLOWER, LEADER, pod)),
      [1, pods(FOLLOWER, LEADER, FOLLOWER)],
    ],
  }),
  'a rollout that replaces each leader': (random) => ({
    before: WITH_LEADER,
    phases: [2, 1, 0].flatMap((turn): Phase[] => {
      const place = (pod: Pod, successor: Pod = LEADER, third: Pod = FOLLOWER): State =>
        pods(...[0, 1, 2].map((index) => [pod, third, successor][(index + 3 - turn) % 3] ?? pod));
      return [
        [random.between(2, 10), place(STOPPED, LOOKING, LOOKING)],
        ...replacePod(random, place),
        [random.between(20, 60), place(FOLLOWER)],
      ];
    }),
  }),
  'a replaced follower beside a leader without a sidecar': (random) => ({
    before: pods(FOLLOWER, FOLLOWER),
    phases: [...replacePod(random, (pod) => pods(FOLLOWER, pod)), [1, pods(FOLLOWER, FOLLOWER)]],
  }),
  'an election beside a member that has long been out': ({ between }) => ({
    before: pods(LOOKING, FOLLOWER, LEADER),
    phases: [
      [between(10, 40), pods(LOOKING, LOOKING, LOOKING)],
      [1, pods(LOOKING, LEADER, FOLLOWER)],
    ],
  }),
  'a planned failover': failOver(MASTER, IN, false),
  'a planned failover before the master is replaced': failOver(MASTER, IN, true),
  'a planned failover of one group of two': failOver(GROUP_MASTER, OTHER_GROUP_MASTER, true),
  ...RETURNING_MASTERS,
} as const satisfies Readonly<Record<string, Scenario>>;

function split(before: State, state: State): Scenario {
  return () => ({ before, phases: [[SPLIT_BRAIN_SECONDS, state]] });
}

/** The master's host reboots, and nothing demotes it afterwards. The outage starts with its return. */
function defineSplitAfterReboot(seed: number): LeaderChange {
  const kind = 'a master that stays a primary after a reboot';
  const name = `${kind} ${seed}`;
  const before = pods(IN, IN, MASTER);
  const rebootSeconds = createRandom(`durations of ${name}`).between(30, 120);
  const phases: Phase[] = [
    [rebootSeconds, pods(IN, MASTER, 'rebooting')],
    [SPLIT_BRAIN_SECONDS, pods(IN, MASTER, MASTER)],
  ];
  const startSeconds = WARM_UP_SECONDS + rebootSeconds;
  return {
    kind,
    ...defineHarmless(name, phases, { before }),
    outage: { startSeconds, endSeconds: startSeconds + SPLIT_BRAIN_SECONDS },
    isSplitBrain: true,
  };
}

const SPLIT_BRAINS = {
  'a second leader': split(WITH_LEADER, pods(LEADER, FOLLOWER, LEADER)),
  'two standalone servers after the leader has left': split(WITH_LEADER, pods(ALONE, ALONE)),
  'a second master': split(pods(IN, IN, MASTER), pods(IN, MASTER, MASTER)),
  'a second master of one group of two': split(
    pods(OTHER_GROUP_MASTER, IN, GROUP_MASTER),
    pods(OTHER_GROUP_MASTER, GROUP_MASTER, GROUP_MASTER),
  ),
} as const satisfies Readonly<Record<string, Scenario>>;

export function isReturningMaster({ kind }: LeaderChange): boolean {
  return kind in RETURNING_MASTERS;
}

export interface LeaderChange extends History {
  readonly kind: string;
}

/** Lists `harmlessCount` histories of each harmless kind, and `splitBrainCount` of each split brain. */
export function listLeaderChanges(harmlessCount: number, splitBrainCount: number): LeaderChange[] {
  const generate = (scenarios: Readonly<Record<string, Scenario>>, count: number) =>
    Object.entries(scenarios).flatMap(([kind, scenario]) =>
      Array.from({ length: count }, (_, seed) => {
        const name = `${kind} ${seed}`;
        return { kind, name, ...scenario(createRandom(`durations of ${name}`)) };
      }),
    );
  return [
    ...generate(HARMLESS, harmlessCount).map(({ kind, name, before, phases }) => ({
      kind,
      ...defineHarmless(name, phases, { before, after: phases.at(-1)?.[1] ?? before }),
    })),
    ...generate(SPLIT_BRAINS, splitBrainCount).map(({ kind, name, before, phases }) => ({
      kind,
      ...defineOutage(name, phases, { before }),
      isSplitBrain: true,
    })),
    ...Array.from({ length: splitBrainCount }, (_, seed) => defineSplitAfterReboot(seed)),
  ];
}
