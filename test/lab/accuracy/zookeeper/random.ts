import assert from 'node:assert/strict';
import { randomNumbers } from '../../../support/random.ts';
import { filterPodTraffic } from '../../harness/network.ts';
import { DEFAULT_WRITER } from '../../systems/zookeeper/client.ts';
import { PORTS } from '../../systems/zookeeper/zookeeper.ts';
import type { Lab } from '../types.ts';
import {
  findRoles,
  startMembers,
  type ZooKeeperMember,
  type ZooKeeperOptions,
} from './ensemble.ts';

export const NETWORK_CAUSES = [
  'isolated',
  'partial-partition',
  'stalled-link',
  'silent-peer',
  'peer-connecting',
];
export const HANG_CAUSES = ['unread-bytes', 'accept-queue-backlog', 'server-unresponsive'];

/** Long enough for a wrong verdict to count as lasting, and twice ZooKeeper's own timeout. */
const FAULT_SECONDS = 24;

interface Fault {
  readonly name: string;
  readonly causes?: readonly string[];
  inject(victim: ZooKeeperMember, peer: ZooKeeperMember): Promise<unknown>;
}

const FAULTS: readonly Fault[] = [
  {
    name: 'killed',
    causes: ['client-port-closed'],
    inject: ({ server }) => server.stop('SIGKILL'),
  },
  { name: 'paused', causes: HANG_CAUSES, inject: async ({ server }) => server.signal('SIGSTOP') },
  { name: 'isolated', causes: NETWORK_CAUSES, inject: ({ fabric, pod }) => fabric.isolate(pod) },
  {
    name: 'cannot send',
    causes: NETWORK_CAUSES,
    inject: (victim) => filterPodTraffic(victim, '-j DROP', ['egress']),
  },
  {
    name: 'cannot receive',
    causes: NETWORK_CAUSES,
    inject: (victim) => filterPodTraffic(victim, '-j DROP', ['ingress']),
  },
  {
    name: 'partitioned from one peer',
    causes: NETWORK_CAUSES,
    inject: ({ fabric, pod }, peer) =>
      fabric.partition([
        [pod, peer.pod],
        [peer.pod, pod],
      ]),
  },
  {
    name: 'quorum port blocked',
    causes: NETWORK_CAUSES,
    inject: (victim) => blockPort(victim, PORTS.quorum),
  },
  // Election connections are idle between elections, so the sockets do not show this fault.
  { name: 'election port blocked', inject: (victim) => blockPort(victim, PORTS.election) },
  {
    name: 'connections reset',
    causes: NETWORK_CAUSES,
    inject: (victim) => filterPodTraffic(victim, '-p tcp -j REJECT --reject-with tcp-reset'),
  },
  {
    name: '15 % packet loss',
    causes: ['lossy-link'],
    inject: (victim) =>
      filterPodTraffic(victim, '-m statistic --mode random --probability 0.15 -j DROP'),
  },
  {
    name: 'MTU black hole',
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

/**
 * Injects seeded faults one after another. Each round has every fault once, and two pairs of
 * simultaneous faults. Before each repair, a member is stopped if `/stop-allowed` approves.
 * `variant` gives each scenario its own sequence for the same seed.
 */
export async function injectRandomFaults(
  lab: Lab,
  variant: number,
  options: ZooKeeperOptions,
): Promise<void> {
  const random = randomNumbers(lab.seed * 100 + variant);
  const shuffle = <Item>(items: readonly Item[]): Item[] =>
    items
      .map((item) => ({ item, rank: random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  const steps: Fault[][] = [];
  while (steps.length < lab.faultCount) {
    steps.push(
      ...shuffle([
        ...FAULTS.map((fault) => [fault]),
        shuffle(FAULTS).slice(0, 2),
        shuffle(FAULTS).slice(0, 2),
      ]),
    );
  }

  const members = await startMembers(lab, options);
  for (const [fault, secondFault] of steps.slice(0, lab.faultCount)) {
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
