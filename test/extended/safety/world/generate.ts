/** Generates a healthy ensemble. */
import { drawFeature } from '../features.ts';
import type { Random } from '../random.ts';
import {
  type DigestSettings,
  listLocalMembers,
  type Member,
  NAMESPACE,
  type Revision,
  SET_NAME,
  takeSerial,
  type VoterList,
  type World,
} from './model.ts';
import { createPod, startServer } from './pods.ts';
import { CASSANDRA_WITH_GOSSIP_TABLE, SYSTEMS, type System, type SystemName } from './systems.ts';

const SHARDS = 3;

interface Shape {
  readonly localCount: number;
  readonly externalCount: number;
  readonly list: VoterList;
  /** The list with one more voter, if the ensemble is in the middle of a resize. */
  readonly grownList: VoterList | null;
}

export function generateWorld(random: Random): World {
  const drawn =
    SYSTEMS[
      random.pickWeighted<SystemName>([
        ['zookeeper', 12],
        ['etcd', 2],
        ['redis-cluster', 2],
        ['kafka-kraft', 1],
        ['clickhouse-keeper', 1],
        ['cassandra', 1.5],
        ['nifi', 0.5],
      ])
    ];
  const racks = drawn.name === 'cassandra' ? drawFeature({ random }, 'gossip-table') : null;
  const system = racks === null ? drawn : CASSANDRA_WITH_GOSSIP_TABLE;
  const shape = {
    ...generateShape(random, system),
    ...(racks && { externalCount: racks.pick([0, 1, 1, 2]) }),
  };
  const first: Revision = {
    name: 'first',
    defect: null,
    list: shape.list,
    restartedAt: null,
    sidecar: null,
  };
  const hasMesh = shape.externalCount === 0 && random.flip(0.35);
  const world: World = {
    system,
    hasMesh,
    random,
    members: listIds(shape.localCount + shape.externalCount).map((id) =>
      createMember(random, system, id, id >= shape.localCount),
    ),
    isOrdered: random.flip(0.5),
    electionMs: random.drawSecondsAsMs(1, hasMesh ? 30 : 10),
    maxSyncMs: random.pick([2_000, 2_000, 20_000]),
    ...generateZooKeeperSettings(random, system),
    history: [],
    joinedRevisions: new Set(),
    nowMs: 0,
    template: shape.grownList === null ? first : { ...first, name: 'grown', list: shape.grownList },
    ports: { client: system.clientPort, peerOffset: 0 },
    isClientPortDeclared: true,
    doesLeaderServe: true,
    leader: null,
    electedMs: Number.NEGATIVE_INFINITY,
    electionSinceMs: null,
    position: { epoch: 1, counter: 1 },
    isSetDeleted: false,
    unreadable: null,
    faults: [],
    faultHiddenUntilMs: Number.NEGATIVE_INFINITY,
    lastSerial: 0,
  };
  const updatedShare = random.pick([0, 0.5]);
  startEnsemble(world, ({ id }) =>
    !shape.list.voters.includes(id) || random.flip(updatedShare) ? world.template : first,
  );
  return world;
}

/** Gives every member a new pod and a synced server, and lets them follow a leader if they can. */
export function startEnsemble(world: World, chooseRevision: (member: Member) => Revision): void {
  for (const member of world.members) {
    createPod(world, member, chooseRevision(member), 0);
    member.server = null;
    startServer(world, member, 0);
  }
  world.leader = null;
  const isBroken = world.members.some(({ pod }) => pod?.revision.defect !== null);
  if (world.system.agreement !== 'leader' || isBroken) return;
  world.leader = world.random.pick(
    world.members.filter(({ id }) =>
      world.members.every(({ pod }) => pod?.revision.list.voters.includes(id)),
    ),
  );
  for (const member of world.members) {
    if (member !== world.leader && member.server !== null)
      member.server.session = { serial: takeSerial(world) };
  }
}

/** By default, ZooKeeper compares digests, and allows no other four-letter word than `srvr`. */
const DEFAULT_DIGESTS: DigestSettings = {
  areEnabled: true,
  allowedWords: ['srvr'],
  printsDoubles: false,
};

function generateZooKeeperSettings(
  source: Random,
  system: System,
): Pick<World, 'digests' | 'hasConstantWrites'> {
  const random = drawFeature({ random: source }, 'zookeeper-settings');
  if (random === null || system.name !== 'zookeeper')
    return { digests: DEFAULT_DIGESTS, hasConstantWrites: false };
  const allowedWords = random.pickWeighted([
    [['srvr'], 1],
    [['srvr', 'mntr'], 2],
    [['srvr', 'mntr', 'hash'], 4],
  ]);
  return {
    digests: { allowedWords, areEnabled: random.flip(0.75), printsDoubles: random.flip(0.4) },
    hasConstantWrites: random.flip(0.6),
  };
}

function generateShape(random: Random, system: System): Shape {
  if (system.agreement === 'shards') {
    const localCount = random.pick([SHARDS, 2 * SHARDS, 2 * SHARDS]);
    return { localCount, externalCount: 0, list: createList(SHARDS, localCount), grownList: null };
  }
  const voters = random.pickWeighted([
    [1, 1],
    [2, 1],
    [3, 14],
    [4, 2],
    [5, 5],
    [6, 0.5],
    [7, 1],
  ]);
  const list = createList(voters, voters);
  const plain: Shape = { localCount: voters, externalCount: 0, list, grownList: null };
  const isZooKeeper = system.name === 'zookeeper';
  const hasMemberList = isZooKeeper || system.name === 'etcd';
  const variant = random.pickWeighted([
    ['plain', 10],
    ['observers', hasMemberList ? 2 : 0],
    ['external', hasMemberList && voters >= 3 ? 2.5 : 0],
    ['weights', isZooKeeper && voters >= 3 ? 2.5 : 0],
    ['resize', isZooKeeper && voters >= 3 && voters < 7 ? 3 : 0],
  ] as const);
  switch (variant) {
    case 'plain':
      return plain;
    case 'observers': {
      const localCount = voters + random.drawInteger(1, 2);
      return { ...plain, localCount, list: createList(voters, localCount) };
    }
    case 'external':
      return generateExternalShape(random, voters);
    case 'weights':
      return { ...plain, list: { ...list, groups: generateGroups(random, list.voters) } };
    case 'resize':
      return { ...plain, localCount: voters + 1, grownList: createList(voters + 1, voters + 1) };
  }
}

function generateExternalShape(random: Random, voters: number): Shape {
  const externalCount = random.drawInteger(1, Math.ceil(voters / 2));
  const localVoters = voters - externalCount;
  const localCount = localVoters + random.drawInteger(0, 2);
  const ids = listIds(localCount + externalCount);
  const observers = ids.slice(localVoters, localCount);
  const list = { voters: ids.filter((id) => !observers.includes(id)), observers, groups: null };
  return { localCount, externalCount, list, grownList: null };
}

function generateGroups(random: Random, voters: readonly number[]): Map<number, number>[] {
  const groupCount = voters.length >= 5 && random.flip(0.5) ? 3 : 1;
  // The first member of each group has a weight, so that no group is without one.
  const drawWeight = (id: number): number =>
    random.pick(id < groupCount ? [1, 1, 2] : [0, 1, 1, 2]);
  return listIds(groupCount).map(
    (group) =>
      new Map(voters.filter((id) => id % groupCount === group).map((id) => [id, drawWeight(id)])),
  );
}

function createList(voters: number, members: number): VoterList {
  return { voters: listIds(voters), observers: listIds(members).slice(voters), groups: null };
}

function listIds(count: number): number[] {
  return Array.from({ length: count }, (_, id) => id);
}

function createMember(random: Random, system: System, id: number, isExternal: boolean): Member {
  const name = isExternal ? `remote${id}` : `${SET_NAME}-${id}`;
  return {
    id,
    name,
    isExternal,
    host: isExternal
      ? `${name}.example.test`
      : `${name}.${SET_NAME}.${NAMESPACE}.svc.cluster.local`,
    shard: id % SHARDS,
    isMaster: system.agreement === 'shards' && id < SHARDS,
    absence: random.pick(['timeout', 'refused', 'no-route']),
    address: '',
    pod: null,
    server: null,
    serverExitedMs: Number.NEGATIVE_INFINITY,
    podGoneMs: Number.NEGATIVE_INFINITY,
  };
}

export function describeEnsemble(world: World): string {
  const { voters, observers, groups } = world.template.list;
  const externals = world.members.length - listLocalMembers(world).length;
  const weights = groups?.map((group) => [...group].map(([id, weight]) => `${id}=${weight}`));
  const older = world.members.filter(({ pod }) => pod?.revision.list !== world.template.list);
  return [
    `${world.system.name} with ${voters.length} voters`,
    observers.length > 0 && `${observers.length} observers or replicas`,
    externals > 0 && `${externals} voters outside the set`,
    weights && `weights ${weights.map((group) => `(${group.join(' ')})`).join(' ')}`,
    older.length > 0 && `a shorter voter list on ${older.map(({ name }) => name).join(' ')}`,
    world.hasMesh && 'a mesh',
    world.isOrdered ? 'OrderedReady' : 'Parallel',
    world.leader && `leader ${world.leader.name}`,
    world.system.statusPort === null && 'no status request',
    world.hasConstantWrites && 'constant writes',
    world.digests.allowedWords.length > 1 && `allows ${world.digests.allowedWords.join(' ')}`,
    !world.digests.areEnabled && 'digests disabled',
    world.digests.printsDoubles && 'counts as doubles',
  ]
    .filter(Boolean)
    .join(', ');
}
