import assert from 'node:assert/strict';
import { randomNumbers } from '../../../../support/random.ts';
import { filterPodTraffic } from '../../harness/network.ts';
import { DEFAULT_WRITER } from '../../systems/zookeeper/client.ts';
import { PORTS } from '../../systems/zookeeper/zookeeper.ts';
import { type FaultKind, HANG_CAUSES, NETWORK_CAUSES } from '../causes/grades.ts';
import type { Lab } from '../types.ts';
import {
  findRoles,
  startMembers,
  type ZooKeeperMember,
  type ZooKeeperOptions,
} from './ensemble.ts';

/** Long enough for a wrong verdict to count as lasting, and twice ZooKeeper's own timeout. */
const FAULT_SECONDS = 24;

export interface Fault {
  readonly name: string;
  readonly kind: FaultKind;
  /** The ensemble keeps its quorum even if two of three members have this fault. */
  readonly keepsQuorum?: true;
  readonly causes?: readonly string[];
  inject(victim: ZooKeeperMember, peer: ZooKeeperMember): Promise<unknown>;
}

export const FAULTS: readonly Fault[] = [
  {
    name: 'killed',
    kind: 'exit',
    causes: ['client-port-closed'],
    inject: ({ server }) => server.stop('SIGKILL'),
  },
  {
    name: 'paused',
    kind: 'hang',
    causes: HANG_CAUSES,
    inject: async ({ server }) => server.signal('SIGSTOP'),
  },
  {
    name: 'isolated',
    kind: 'network',
    causes: NETWORK_CAUSES,
    inject: ({ fabric, pod }) => fabric.isolate(pod),
  },
  {
    name: 'cannot send',
    kind: 'network',
    causes: NETWORK_CAUSES,
    inject: (victim) => filterPodTraffic(victim, '-j DROP', ['egress']),
  },
  {
    name: 'cannot receive',
    kind: 'network',
    causes: NETWORK_CAUSES,
    inject: (victim) => filterPodTraffic(victim, '-j DROP', ['ingress']),
  },
  {
    name: 'partitioned from one peer',
    kind: 'network',
    keepsQuorum: true,
    causes: NETWORK_CAUSES,
    inject: ({ fabric, pod }, peer) =>
      fabric.partition([
        [pod, peer.pod],
        [peer.pod, pod],
      ]),
  },
  {
    name: 'quorum port blocked',
    kind: 'network',
    causes: NETWORK_CAUSES,
    inject: (victim) => blockPort(victim, PORTS.quorum),
  },
  // Election connections are idle between elections, so the sockets do not show this fault.
  {
    name: 'election port blocked',
    kind: 'network',
    keepsQuorum: true,
    inject: (victim) => blockPort(victim, PORTS.election),
  },
  {
    name: 'connections reset',
    kind: 'rejection',
    causes: ['peers-refuse-connections', ...NETWORK_CAUSES],
    inject: (victim) => filterPodTraffic(victim, '-p tcp -j REJECT --reject-with tcp-reset'),
  },
  {
    name: '15 % packet loss',
    kind: 'packet-loss',
    keepsQuorum: true,
    causes: ['lossy-link'],
    inject: (victim) =>
      filterPodTraffic(victim, '-m statistic --mode random --probability 0.15 -j DROP'),
  },
  {
    name: 'MTU black hole',
    kind: 'mtu',
    causes: ['mtu-black-hole'],
    inject(victim) {
      victim.writer.bytes = 4000;
      return filterPodTraffic(victim, '-m length --length 1300:65535 -j DROP');
    },
  },
];

export async function blockPort(victim: ZooKeeperMember, port: number): Promise<void> {
  for (const side of ['--sport', '--dport'])
    await filterPodTraffic(victim, `-p tcp ${side} ${port} -j DROP`);
}

/** `variant` gives each scenario its own sequence for the same seed. */
export function createDice({ seed }: Lab, variant: number) {
  const random = randomNumbers(seed * 100 + variant);
  const shuffle = <Item>(items: readonly Item[]): Item[] =>
    items
      .map((item) => ({ item, rank: random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  return { random, shuffle };
}

/** Each round has every fault once, and two pairs of simultaneous faults. */
export function listRandomSteps(
  { shuffle }: ReturnType<typeof createDice>,
  count: number,
  faults: readonly Fault[],
): Fault[][] {
  const steps: Fault[][] = [];
  while (steps.length < count) {
    steps.push(
      ...shuffle([
        ...faults.map((fault) => [fault]),
        shuffle(faults).slice(0, 2),
        shuffle(faults).slice(0, 2),
      ]),
    );
  }
  return steps.slice(0, count);
}

/** Injects seeded faults one after another. Before each repair, a member is stopped if `/stop-allowed` approves. */
export async function injectRandomFaults(
  lab: Lab,
  variant: number,
  options: ZooKeeperOptions,
): Promise<void> {
  const dice = createDice(lab, variant);
  const { random, shuffle } = dice;
  const steps = listRandomSteps(dice, lab.faultCount, FAULTS);
  const members = await startMembers(lab, options);
  for (const [fault, secondFault] of steps) {
    const { leader, follower, other } = await findRoles(members);
    const [victim, peer] = shuffle([leader, random() < 0.5 ? follower : other]);
    assert.ok(fault && victim && peer);
    const describe = (member: ZooKeeperMember, { name }: Fault): string =>
      `${member === leader ? 'leader' : 'follower'}: ${name}`;
    await fault.inject(victim, peer);
    await secondFault?.inject(peer, victim);
    await lab.observe({
      label: describe(victim, fault) + (secondFault ? `, ${describe(peer, secondFault)}` : ''),
      seconds: FAULT_SECONDS,
      victim,
      causes: fault.causes,
    });
    await lab.stopFirstAllowed(shuffle([leader, follower, other]));
    for (const { writer } of members) writer.bytes = DEFAULT_WRITER.bytes;
    await lab.recover();
  }
}
