/**
 * Lets each fault last until a person would look at it. The servers know each other by their DNS names,
 * and in every third fault a pod starts while the fault lasts.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Member } from '../../harness/members.ts';
import { HAPROXY } from '../../harness/mesh.ts';
import { getPodDnsName } from '../../harness/resolver.ts';
import { DEFAULT_WRITER } from '../../systems/zookeeper/client.ts';
import type { AccuracySystem, Lab } from '../types.ts';
import { findRoles, startMembers, type ZooKeeperMember } from '../zookeeper/ensemble.ts';
import { createDice, FAULTS, type Fault, listRandomSteps } from '../zookeeper/random.ts';
import { ZOOKEEPER } from '../zookeeper/scenarios.ts';

const FAULT_SECONDS = 120;
const REPLACEMENT_DELAY_MS = 20_000;
/** The kubelet doubles its delay after each exit. The server is down at the end of the fault. */
const BACK_OFFS_SECONDS = [10, 20, 40];
const UPTIME_SECONDS = 8;

interface Incident {
  readonly label: string;
  /** The faults, each with the member that it hits and a peer of that member. */
  readonly hits: readonly (readonly [LongFault, ZooKeeperMember, ZooKeeperMember])[];
  readonly replacesPod: boolean;
}

interface LongFault extends Fault {
  /** Runs while the fault is observed, and ends before the fault does. */
  sustain?(victim: Member): Promise<void>;
}

const CRASH_LOOP: LongFault = {
  name: 'keeps exiting',
  kind: 'exit',
  inject: ({ server }) => server.stop('SIGKILL'),
  async sustain({ server }) {
    for (const seconds of BACK_OFFS_SECONDS) {
      await sleep(seconds * 1000);
      await server.start();
      await sleep(UPTIME_SECONDS * 1000);
      await server.stop('SIGKILL');
    }
  },
};

function listContainers({ proxy, server, agent }: Member) {
  return [proxy, server, agent].filter((container) => container !== null);
}

async function stopPod(member: Member): Promise<void> {
  await Promise.all(listContainers(member).map((container) => container.stop('SIGKILL')));
}

/** The new pod has the address of the old one, so a network fault still applies to it. */
async function replacePod(member: Member): Promise<void> {
  await stopPod(member);
  for (const container of listContainers(member)) await container.start();
}

/**
 * Undoes everything but the packet filters and the stopped servers, which `Lab.recover` repairs. After a long
 * partition, TCP waits up to two minutes for its next retransmission, so new pods end the wait.
 */
async function repair(lab: Lab, members: readonly ZooKeeperMember[]): Promise<void> {
  await lab.resolver.publish(lab.fabric.pods);
  for (const member of members) {
    member.writer.bytes = DEFAULT_WRITER.bytes;
    if (member.agent.pid === null) await replacePod(member);
  }
  await lab.recover({ revive: () => Promise.all(members.map(replacePod)) });
}

async function stageIncident(
  lab: Lab,
  members: readonly ZooKeeperMember[],
  { label, hits, replacesPod }: Incident,
): Promise<void> {
  // A restart would repair a server that has exited or hangs.
  const isRepairedByRestart = (member: Member) =>
    hits.some(([{ kind }, hit]) => hit === member && (kind === 'exit' || kind === 'hang'));
  const victims = hits.map(([, victim]) => victim);
  const replaced = [...victims, ...members].find((member) => !isRepairedByRestart(member));
  assert.ok(victims[0] && replaced);
  for (const [fault, victim, peer] of hits) await fault.inject(victim, peer);
  await Promise.all([
    lab.observe({
      label: replacesPod ? `${label}, new pod ${replaced.pod.name}` : label,
      seconds: FAULT_SECONDS,
      victim: victims[0],
      staged: { kinds: hits.map(([{ kind }]) => kind), hasNewPod: replacesPod },
    }),
    ...hits.map(([fault, victim]) => fault.sustain?.(victim)),
    replacesPod && sleep(REPLACEMENT_DELAY_MS).then(() => replacePod(replaced)),
  ]);
  await repair(lab, members);
}

function startNamedMembers(lab: Lab, isMeshed: boolean): Promise<ZooKeeperMember[]> {
  return startMembers(lab, {
    ...(isMeshed && { mesh: HAPROXY }),
    getHosts: (pod) => [getPodDnsName(pod)],
    sampleIntervalMs: 1000,
  });
}

/** An idle election port shows no fault, so the benchmark expects no cause for it. */
function isVisible({ causes }: Fault): boolean {
  return causes !== undefined;
}

/** Injects the same kinds of faults as `zookeeper/random`, most of which leave a quorum. */
async function stageRandomFaults(lab: Lab, variant: number, isMeshed: boolean): Promise<void> {
  const dice = createDice(lab, variant);
  const steps = listRandomSteps(dice, lab.faultCount, FAULTS.filter(isVisible));
  const members = await startNamedMembers(lab, isMeshed);
  for (const [index, faults] of steps.entries()) {
    const { leader, follower } = await findRoles(members);
    const [one, another] = dice.shuffle([leader, follower]);
    assert.ok(one && another);
    const hits = faults.map((fault, at) =>
      at === 0 ? ([fault, one, another] as const) : ([fault, another, one] as const),
    );
    const label = hits
      .map(([{ name }, victim]) => `${victim === leader ? 'leader' : 'follower'}: ${name}`)
      .join(', ');
    await stageIncident(lab, members, { label, hits, replacesPod: index % 3 === 1 });
  }
}

type Outage = (
  lab: Lab,
  members: readonly ZooKeeperMember[],
  replacesPod: boolean,
) => Promise<void>;

function hitMajority(fault: LongFault): Outage {
  return async (lab, members, replacesPod) => {
    const { leader, follower } = await findRoles(members);
    const hits = [
      [fault, leader, follower],
      [fault, follower, leader],
    ] as const;
    await stageIncident(lab, members, { label: `two members: ${fault.name}`, hits, replacesPod });
  };
}

const removeMajority: Outage = async (lab, members, replacesPod) => {
  const { leader, follower, other } = await findRoles(members);
  for (const member of [leader, follower]) {
    await stopPod(member);
    await lab.fabric.isolate(member.pod);
  }
  await lab.resolver.publish([other.pod]);
  if (replacesPod) await replacePod(other);
  await lab.observe({
    label: `two pods are absent${replacesPod ? `, new pod ${other.pod.name}` : ''}`,
    seconds: FAULT_SECONDS,
    victim: other,
    staged: { kinds: ['absent-pod'], hasNewPod: replacesPod },
  });
  await repair(lab, members);
};

/** Running servers keep their connections, so the fault shows only when the pods are replaced. */
const hideNames: Outage = async (lab, members) => {
  const { leader } = await findRoles(members);
  await lab.resolver.publish([]);
  await Promise.all(members.map(replacePod));
  await lab.observe({
    label: 'DNS publishes no pod, and all pods are new',
    seconds: FAULT_SECONDS,
    victim: leader,
    staged: { kinds: ['dns'], hasNewPod: true },
  });
  await repair(lab, members);
};

const OUTAGES: readonly Outage[] = [
  ...FAULTS.filter(({ keepsQuorum }) => !keepsQuorum).map(hitMajority),
  hitMajority(CRASH_LOOP),
  removeMajority,
  hideNames,
];

/** Injects faults that stop all writes, and therefore page. Each round has every one of them once. */
async function stageOutages(lab: Lab, variant: number, isMeshed: boolean): Promise<void> {
  // The meshed scenario starts at the other end of the same order, so that a short run of both covers most outages.
  const shuffled = createDice(lab, variant).shuffle(OUTAGES);
  const order = isMeshed ? shuffled.toReversed() : shuffled;
  const members = await startNamedMembers(lab, isMeshed);
  for (let index = 0; index < lab.faultCount; index++)
    await order[index % order.length]?.(lab, members, index % 3 === 1);
}

export const CAUSES: AccuracySystem = {
  name: 'causes',
  requirements: ZOOKEEPER.requirements,
  scenarios: {
    random: (lab) => stageRandomFaults(lab, 0, false),
    'random-mesh': (lab) => stageRandomFaults(lab, 1, true),
    'random-outages': (lab) => stageOutages(lab, 2, false),
    'random-outages-mesh': (lab) => stageOutages(lab, 2, true),
  },
};
