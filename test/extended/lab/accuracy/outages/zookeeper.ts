import assert from 'node:assert/strict';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { crash } from '../../harness/faults.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { waitUntil } from '../../harness/system.ts';
import { connectToMember, sendCommand } from '../../systems/zookeeper/client.ts';
import { encodeGetData } from '../../systems/zookeeper/jute.ts';
import type { Lab } from '../types.ts';
import {
  type Roles,
  startMembers,
  startZooKeeper,
  type ZooKeeperMember,
} from '../zookeeper/ensemble.ts';
import {
  resumeDisk,
  stallDisk,
  startWithSmallDisks,
  startWithStallableDisks,
  useUpDisk,
} from '../zookeeper/storage.ts';
import { exhaustFiles, filterInput, removePods, restartInTurn } from './faults.ts';
import { defineStates, restartSidecars } from './states.ts';

type Ensemble = Roles & { readonly lab: Lab };

const KEEP_ALIVE_MS = 10_000;

let slowDisks: NodeJS.Timeout | undefined;

/** The writer opens a session for each write, so that it notices faults that affect only new clients. */
async function start(lab: Lab, jvm: readonly string[] = []): Promise<Ensemble> {
  const roles = await startZooKeeper(lab, { jvm: ['-Dreadonlymode.enabled=true', ...jvm] });
  for (const { writer } of roles.members) writer.reconnects = true;
  return { ...roles, lab };
}

async function reconfigure(members: readonly Member[], lines: string): Promise<void> {
  await crash(members);
  for (const { directory, server } of members) {
    await appendFile(join(directory, 'zoo.cfg'), `${lines}\n`);
    await server.start();
  }
}

function occupySessions(members: readonly Member[]): void {
  // The sessions take each place that the writer frees.
  setInterval(() => {
    for (const member of members) holdSession(member).catch(() => null);
  }, 200);
}

/** An idle session would expire, and the writer could then take its place. */
async function holdSession(member: Member): Promise<never> {
  const session = await connectToMember(member);
  for (;;) {
    await sleep(KEEP_ALIVE_MS);
    await session.request((xid) => encodeGetData(xid, '/'));
  }
}

function filterClients({ members }: Roles, action: '-A' | '-D'): Promise<void> {
  return filterInput(members, `${action} INPUT ! -i lo -p tcp --dport 2181 -j REJECT`);
}

export const ZOOKEEPER_STATES = {
  zookeeper: defineStates<Ensemble>(
    start,
    {
      name: 'a rolling restart',
      never: ['server-rejects-connections', 'accepts-writes-alone', 'split-brain-risk'],
      writes: 'commit',
      inject: ({ lab, members }) => restartInTurn(lab, members),
    },
    {
      name: 'a firewall before the client port',
      writes: 'fail',
      inject: (ensemble) => filterClients(ensemble, '-A'),
      repair: (ensemble) => filterClients(ensemble, '-D'),
    },
    {
      name: 'the only pod with a sidecar starts its server late',
      isInstallation: true,
      writes: 'some-fail',
      async inject({ follower, leader, other }) {
        await follower.server.stop();
        await Promise.all([leader.agent.stop(), other.agent.stop()]);
      },
    },
    {
      name: 'two pods are gone, and the third is read-only',
      writes: 'fail',
      pages: ['quorum-lost'],
      inject: ({ leader, other }) => removePods([leader, other]),
    },
  ),
  'zookeeper-client-limit': defineStates<Ensemble>(start, {
    name: "the writer's address is at maxClientCnxns",
    writes: 'fail',
    async inject({ lab, members }) {
      await reconfigure(members, 'maxClientCnxns=5');
      await lab.waitUntilServing();
      occupySessions(members);
    },
  }),
  'zookeeper-connection-limit': defineStates<Ensemble>(
    (lab) => start(lab, ['-Dzookeeper.maxCnxns=12']),
    {
      name: 'all servers are at maxCnxns, and the sidecars restart',
      writes: 'fail',
      pages: ['connections-refused'],
      isOnlyPage: true,
      async inject({ lab, members }) {
        occupySessions(members);
        for (const member of members)
          await waitUntil(
            'the server is full',
            async () => (await sendCommand(member, 'srvr').catch(() => '')) === '',
          );
        await restartSidecars(lab);
      },
    },
  ),
  'zookeeper-descriptors': defineStates<Ensemble>(start, {
    name: 'no server has a free file descriptor',
    writes: 'fail',
    pages: ['connections-refused'],
    isOnlyPage: true,
    // A server that accepts no connection looks hung to its own sidecar.
    pagesWithoutPeers: ['quorum-lost'],
    finding: 'file-descriptors-exhausted',
    inject: ({ members }) =>
      Promise.all(
        members.map(({ server }) =>
          exhaustFiles(server.pid ?? assert.fail('the server has stopped')),
        ),
      ),
  }),
  'zookeeper-loopback': defineStates(
    (lab) => startMembers(lab, { startsBroken: true, clientAddress: '127.0.0.1' }),
    {
      name: 'the client port is on loopback',
      writes: 'fail',
      pages: ['connections-refused'],
      finding: 'client-port-loopback',
      inject: async () => {},
    },
  ),
  'zookeeper-split-brain': defineStates(
    (lab) => startMembers(lab, { standalone: true, startsBroken: true }),
    {
      name: 'three standalone servers',
      writes: 'commit',
      pages: ['split-brain'],
      finding: 'multiple-writers',
      inject: async () => {},
    },
  ),
  'zookeeper-standalone': defineStates((lab) => startMembers(lab, { size: 1, standalone: true }), {
    name: 'one standalone server',
    writes: 'commit',
    inject: async () => {},
  }),
  'zookeeper-observer': defineStates<ZooKeeperMember[]>(
    (lab) => startMembers(lab, { size: 4, observers: [3] }),
    {
      name: 'the observer is down',
      writes: 'commit',
      inject: (members) => removePods([getMember({ members }, 3)]),
    },
  ),
  'zookeeper-full-disks': defineStates<Roles>(startWithSmallDisks, {
    name: 'two full disks',
    writes: 'fail',
    pages: ['quorum-lost', 'leader-stalled'],
    inject: ({ follower, other }) => Promise.all([follower, other].map(useUpDisk)),
  }),
  'zookeeper-slow-disks': defineStates<Roles>(
    startWithStallableDisks,
    {
      name: 'each fsync takes up to 4 s',
      writes: 'commit',
      async inject({ members }) {
        const toggle = async (): Promise<void> => {
          await Promise.all(members.map(resumeDisk));
          await sleep(300);
          if (slowDisks !== undefined) await Promise.all(members.map(stallDisk));
        };
        await Promise.all(members.map(stallDisk));
        slowDisks = setInterval(() => toggle().catch(() => null), 4_000);
      },
      async repair({ members }) {
        clearInterval(slowDisks);
        slowDisks = undefined;
        await Promise.allSettled(members.map(resumeDisk));
      },
    },
    {
      name: 'all disks stall under writes',
      writes: 'fail',
      pages: ['leader-stalled', 'quorum-lost'],
      inject: ({ members }) => Promise.all(members.map(stallDisk)),
    },
  ),
};
