/** The faults that the states of several systems share. */

import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { run } from '../../../../support/programs.ts';
import type { Member } from '../../harness/members.ts';
import { UIDS } from '../../harness/processes.ts';
import type { Lab } from '../types.ts';

/** Sets the soft limit of open files, as the server's own user. */
function limitFiles(pid: number, count: string): Promise<string> {
  const user = [`--reuid=${UIDS.application}`, `--regid=${UIDS.application}`, '--clear-groups'];
  return run('setpriv', [...user, 'prlimit', `--pid=${pid}`, `--nofile=${count}:`]);
}

/** The open descriptors stay valid, but the server can accept no further connection. */
export async function exhaustFiles(pid: number): Promise<void> {
  await limitFiles(pid, '3');
}

export async function restoreFiles(pid: number): Promise<void> {
  const limits = await readFile(`/proc/${pid}/limits`, 'utf8');
  await limitFiles(pid, /^Max open files\s+\S+\s+(\S+)/m.exec(limits)?.[1] ?? '1024');
}

export async function restartInTurn(lab: Lab, members: readonly Member[]): Promise<void> {
  for (const { server, agent } of members) {
    await server.stop('SIGTERM');
    await agent.stop('SIGTERM');
    await agent.start();
    await lab.recover();
  }
}

export async function removePods(members: readonly Member[]): Promise<void> {
  for (const { server, agent } of members)
    await Promise.all([server.stop('SIGKILL'), agent.stop('SIGKILL')]);
}

/** Runs iptables with these arguments in each pod. */
export async function filterInput(members: readonly Member[], rule: string): Promise<void> {
  for (const { pod } of members)
    await run('ip', ['netns', 'exec', pod.namespace, 'iptables', '-w', ...rule.split(' ')]);
}

/** Keeps opening connections, so that they take each place that another client frees. Returns a function that ends them. */
export function occupyConnections(members: readonly Member[], port: number): () => void {
  const sockets = new Set<Socket>();
  const timer = setInterval(() => {
    for (const { pod } of members) {
      const socket = connect(port, pod.address)
        .on('error', () => {})
        .resume();
      sockets.add(socket.on('close', () => sockets.delete(socket)));
    }
  }, 100);
  return () => {
    clearInterval(timer);
    for (const socket of sockets) socket.destroy();
  };
}
