/** Scenarios in which a server dies, hangs, runs out of a resource, or is idle or under load. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../../support/eventually.ts';
import { run } from '../../../../support/programs.ts';
import type { Member } from '../../harness/members.ts';
import { buildNamespaceArguments, UIDS } from '../../harness/processes.ts';
import { connectToMember, storeData } from '../../systems/zookeeper/client.ts';
import { encodeGetData, encodeSetData } from '../../systems/zookeeper/jute.ts';
import { HANG_CAUSES } from '../causes/grades.ts';
import type { Scenario } from '../types.ts';
import { findRoles, startZooKeeper } from './ensemble.ts';

const DEBUG_ADDRESS = '127.0.0.1:5005';

export const PROCESS_SCENARIOS: Readonly<Record<string, Scenario>> = {
  async election(lab) {
    const { members } = await startZooKeeper(lab, { sampleIntervalMs: 100 });
    for (let round = 0; round < 5; round++) {
      // The election must interrupt a stable quorum, not one that has just formed.
      await sleep(10_000);
      const { leader } = await findRoles(members);
      await lab.stopMember(leader);
      await lab.observe({ seconds: 10, victim: leader });
      await lab.recover();
    }
  },
  async idle(lab) {
    const { follower, members } = await startZooKeeper(lab);
    await lab.observe({ label: 'healthy', seconds: 45, idle: true });
    await lab.fabric.isolate(follower.pod);
    await lab.observe({ label: 'follower isolated', seconds: 24, idle: true, victim: follower });
    await lab.stopFirstAllowed(members);
    await lab.recover();
  },
  async 'read-load'(lab) {
    const { members } = await startZooKeeper(lab);
    // Pipelined reads keep `Outstanding` above 0 while the zxid stays the same.
    await startLoad(members, 100, (xid) => encodeGetData(xid, '/'));
    await lab.observe({ seconds: 30, idle: true });
  },
  async 'write-load'(lab) {
    const { members } = await startZooKeeper(lab);
    await startLoad(members, 3, (xid) => encodeSetData(xid, '/', '.'.repeat(2000)), 10);
    await lab.observe({ seconds: 30 });
  },
  async 'long-synclimit-pause'(lab) {
    const { leader } = await startZooKeeper(lab, { configuration: ['syncLimit=30'] });
    leader.server.signal('SIGSTOP');
    await lab.observe({ seconds: 30, victim: leader, causes: HANG_CAUSES });
    await lab.recover();
  },
  async 'commit-hang'(lab) {
    const { follower, members } = await startZooKeeper(lab, {
      jvm: [`-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=${DEBUG_ADDRESS}`],
    });
    await suspendCommitThread(follower);
    await lab.observe({ seconds: 35, victim: follower, causes: ['commits-stalled'] });
    await lab.stopFirstAllowed(members);
  },
  async 'read-only'(lab) {
    const { leader, follower, other } = await startZooKeeper(lab, {
      jvm: ['-Dreadonlymode.enabled=true'],
    });
    await Promise.all([leader, other].map(({ server }) => server.stop('SIGKILL')));
    await lab.observe({ seconds: 25, victim: follower, causes: ['peer-missing', 'no-quorum'] });
    await lab.recover();
  },
  async 'max-cnxns'(lab) {
    const { follower } = await startZooKeeper(lab, { configuration: ['maxClientCnxns=60'] });
    follower.writer.reconnects = true;
    await leakSessions(follower, 70);
    // The leak continues, so that it also takes any slot that a health check has just released.
    setInterval(() => leakSessions(follower, 1), 200);
    await lab.observe({
      seconds: 25,
      victim: follower,
      causes: ['client-connection-limit'],
      rejectsWork: true,
    });
  },
  async 'no-descriptors'(lab) {
    const { follower } = await startZooKeeper(lab);
    const { pid } = follower.server;
    const limit = (await readdir(`/proc/${pid}/fd`)).length + 10;
    const command = ['prlimit', `--pid=${pid}`, `--nofile=${limit}`];
    await run('ip', buildNamespaceArguments(follower.pod.namespace, UIDS.application, command));
    follower.writer.reconnects = true;
    await leakSessions(follower, 30);
    await lab.observe({ seconds: 30, victim: follower, causes: ['file-descriptors-exhausted'] });
  },
  async 'heap-leader'(lab) {
    const { leader, follower, other } = await startZooKeeper(lab, { jvm: ['-Xmx96m'] });
    for (const member of [follower, other]) {
      await member.server.stop('SIGKILL');
      member.jvm.push('-Xmx300m');
      await member.server.start();
      await lab.waitUntilServing();
    }
    await assert.rejects(storeData(leader, 95), 'the leader did not run out of memory');
    await lab.observe({
      seconds: 35,
      victim: leader,
      causes: [...HANG_CAUSES, 'client-port-closed', 'commits-stalled'],
    });
  },
};

/** Keeps `depth` requests in flight on every member. A failed request ends the scenario's process. */
async function startLoad(
  members: readonly Member[],
  depth: number,
  encode: (xid: number) => Buffer,
  pauseMs = 0,
): Promise<void> {
  for (const session of await Promise.all(members.map((member) => connectToMember(member)))) {
    const repeat = async (): Promise<never> => {
      for (;;) {
        assert.equal(await session.request(encode), 0);
        if (pauseMs > 0) await sleep(pauseMs);
      }
    };
    for (let index = 0; index < depth; index++) void repeat();
  }
}

/** Opens sessions and never closes them. The server is expected to reject some. */
async function leakSessions(member: Member, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    connectToMember(member, 60_000).catch(() => {});
    await sleep(30);
  }
}

/** Suspends one thread through the Java debugger, which imitates a deadlock. */
async function suspendCommitThread({ pod }: Member): Promise<void> {
  const command = ['jdb', '-J-Xmx32m', '-attach', DEBUG_ADDRESS];
  const jdb = spawn('ip', buildNamespaceArguments(pod.namespace, UIDS.application, command));
  let output = '';
  jdb.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  const thread = await eventually({
    what: 'jdb lists the CommitProcessor thread',
    withinMs: 60_000,
    check() {
      const id = /CommitProcessor\)(\w+)/.exec(output)?.[1];
      if (id === undefined && output.endsWith('> ')) jdb.stdin.write('threads\n');
      return id ?? null;
    },
  });
  jdb.stdin.write(`suspend ${thread}\n`);
}
