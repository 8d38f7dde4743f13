// Reads Redis servers and their files with redis-cli.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Shell } from '../../harness/shell.ts';
import { listMembers, locateOnNode, lookUpPod, readPassword } from '../lookups.ts';

export interface Server {
  readonly pod: string;
  readonly address: string;
  /** Runs redis-cli with these arguments. Throws if the server does not answer, or answers with an error. */
  send(args: string): Promise<string>;
}

/** One line of CLUSTER NODES or of nodes.conf. */
export interface ClusterNode {
  readonly id: string;
  readonly address: string;
  readonly flags: readonly string[];
  readonly masterId: string;
  readonly slots: readonly string[];
}

const REPLY_TIMEOUT_SECONDS = 10;

export async function listServers(shell: Shell): Promise<Server[]> {
  const pods = await listMembers(shell);
  const password = await readPassword(shell, pods[0] ?? assert.fail('there is no pod'));
  const cli = `REDISCLI_AUTH=${password} timeout ${REPLY_TIMEOUT_SECONDS} redis-cli -e`;
  return pods.flatMap(({ metadata, status: { podIP: address } }) =>
    address === undefined
      ? []
      : { pod: metadata.name, address, send: (args) => shell.run(`${cli} -h ${address} ${args}`) },
  );
}

export async function selectServers(shell: Shell, pods: readonly string[]): Promise<Server[]> {
  return (await listServers(shell)).filter(({ pod }) => pods.includes(pod));
}

function parseNodes(text: string): ClusterNode[] {
  return text.split('\n').flatMap((line) => {
    const [id = '', endpoint = '', flags = '', masterId = '', , , , link, ...slots] = line
      .trim()
      .split(' ');
    const [address = ''] = endpoint.split(':');
    return link === undefined ? [] : { id, address, flags: flags.split(','), masterId, slots };
  });
}

function findSelf(nodes: readonly ClusterNode[]): ClusterNode {
  return nodes.find(({ flags }) => flags.includes('myself')) ?? assert.fail('no node is "myself"');
}

export async function readNodes(server: Server): Promise<ClusterNode[]> {
  return parseNodes(await server.send('cluster nodes'));
}

export async function readOwnNode(server: Server): Promise<ClusterNode> {
  return findSelf(await readNodes(server));
}

export async function findDataFolder(shell: Shell, name: string): Promise<string> {
  const pod = await lookUpPod(shell, name);
  const { command, args } = pod.spec.containers[0];
  return locateOnNode(shell, pod, /--dir (\S+)/.exec([...command, ...args].join(' '))?.[1]);
}

/** Lists the running servers that hold the same slots as a stopped one, according to its nodes.conf. */
export async function listShardPeers(
  shell: Shell,
  pod: string,
): Promise<{ readonly server: Server; readonly isMaster: boolean }[]> {
  const stored = parseNodes(
    readFileSync(join(await findDataFolder(shell, pod), 'nodes.conf'), 'utf8'),
  );
  const self = findSelf(stored);
  const shardId = self.masterId === '-' ? self.id : self.masterId;
  const ids = stored.flatMap(({ id, masterId }) => ([id, masterId].includes(shardId) ? id : []));
  const peers = [];
  for (const server of await listServers(shell)) {
    const node = server.pod === pod ? null : await readOwnNode(server).catch(() => null);
    if (node !== null && ids.includes(node.id))
      peers.push({ server, isMaster: node.slots.length > 0 });
  }
  return peers;
}
