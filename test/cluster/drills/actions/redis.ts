import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { locateOnNode, lookUpPod } from '../lookups.ts';
import { type Action, matchSentence, moveToBackup } from './action.ts';
import {
  type ClusterNode,
  findDataFolder,
  hasNewerWrites,
  listServers,
  listShardPeers,
  readNodes,
  readOwnNode,
  type Server,
  selectServers,
} from './redis-nodes.ts';

const CLIENT_PORT = 6379;
const SLOT_COUNT = 16_384;

const REFUSAL_ACTIONS: readonly Action[] = [
  {
    name: 'raise-maxmemory',
    says: /raise maxmemory/,
    async run({ shell, pods }) {
      for (const server of await selectServers(shell, pods)) {
        const usedBytes = Number(/used_memory:(\d+)/.exec(await server.send('info memory'))?.[1]);
        await server.send(`config set maxmemory ${10 * usedBytes}`);
      }
    },
  },
  {
    name: 'correct-permissions',
    says: /free space on the volume or correct its permissions/,
    async run({ shell, pods }) {
      for (const pod of pods)
        await shell.run(`chmod ug+w '${await locateOnNode(shell, await lookUpPod(shell, pod))}'`);
    },
  },
  {
    name: 'restart-silent-replicas',
    says: /start or repair the replicas/,
    async run({ shell }) {
      for (const { pod, send } of await listServers(shell))
        await send('role').catch(() => shell.run(`kubectl delete pod ${pod}`));
    },
  },
];

const DAMAGED_FILE_ACTIONS: readonly Action[] = [
  {
    name: 'compare-append-only-files',
    says: matchSentence(/If PODS was a master, run redis-check-aof --fix on a copy.*stop here/),
    async run({ shell, pods }) {
      for (const pod of pods) {
        for (const { server } of await listShardPeers(shell, pod))
          if (await hasNewerWrites(shell, pod, server.pod)) return 'stop';
      }
      return 'continue';
    },
  },
  {
    name: 'promote-replica',
    says: matchSentence(
      /If PODS is still a master, promote its replica with CLUSTER FAILOVER (?<word>[A-Z]+)/,
    ),
    async run({ shell, pods: [pod = ''], word }) {
      const peers = await listShardPeers(shell, pod);
      if (!peers.some(({ isMaster }) => isMaster))
        await peers[0]?.server.send(`cluster failover ${word}`);
    },
  },
  {
    name: 'check-other-master',
    says: matchSentence(/Continue only if .*shows another running master.*?PODS/),
    async run({ shell, pods: [pod = ''] }) {
      const peers = await listShardPeers(shell, pod);
      return peers.some(({ isMaster }) => isMaster) ? 'continue' : 'diagnose-again';
    },
  },
  {
    name: 'move-append-only-files',
    empties: true,
    says: matchSentence(/Move (?:the|all) append-only files .*?PODS to a backup folder/),
    async run({ shell, pods }) {
      for (const pod of pods) moveToBackup(join(await findDataFolder(shell, pod), 'appendonlydir'));
    },
  },
];

async function meet(server: Server, others: readonly Server[]): Promise<void> {
  for (const { address } of others) await server.send(`cluster meet ${address} ${CLIENT_PORT}`);
}

const ADDRESS_ACTIONS: readonly Action[] = [
  {
    name: 'meet-moved-nodes',
    says: /CLUSTER MEET ADDRESS PORT on this server with the new address/,
    async run({ shell, pods }) {
      const servers = await listServers(shell);
      for (const server of servers.filter(({ pod }) => pods.includes(pod))) {
        const known = (await readNodes(server)).map(({ address }) => address);
        await meet(
          server,
          servers.filter((other) => other !== server && !known.includes(other.address)),
        );
      }
    },
  },
  {
    name: 'replicate-same-master',
    says: /Check that the master of this replica has your data.*CLUSTER REPLICATE MASTER-ID on this server/,
    async run({ shell, pods }) {
      for (const server of await selectServers(shell, pods)) {
        const { masterId } = await readOwnNode(server);
        const master = (await listShardPeers(shell, server.pod)).find(({ isMaster }) => isMaster);
        if (masterId === '-' || master === undefined) continue;
        if (await hasNewerWrites(shell, server.pod, master.server.pod)) return 'stop';
        await server.send(`cluster replicate ${masterId}`);
      }
      return 'continue';
    },
  },
];

/** Returns the first and the last slot of each range that no node owns. */
function listUnownedRanges(ownedRanges: readonly string[]): number[] {
  const owned = ownedRanges
    .map((range) => range.split('-').map(Number))
    .map(([first = 0, last = first]) => ({ first, last }))
    .sort((a, b) => a.first - b.first);
  return [...owned, { first: SLOT_COUNT, last: SLOT_COUNT }].flatMap(({ first }, index) => {
    const start = (owned[index - 1]?.last ?? -1) + 1;
    return start < first ? [start, first - 1] : [];
  });
}

async function selectServer(...args: Parameters<typeof selectServers>): Promise<Server> {
  const [server] = await selectServers(...args);
  return server ?? assert.fail(`${args[1]} has no address`);
}

function isFailedMaster({ flags, slots }: ClusterNode): boolean {
  return flags.includes('fail') && slots.length > 0;
}

const LOST_SHARD_ACTIONS: readonly Action[] = [
  {
    name: 'check-lost-shard',
    says: matchSentence(
      /Continue only if .*DBSIZE is 0 on PODS, and if CLUSTER NODES on OTHERS shows only one failed master/,
    ),
    async run({ shell, pods, others }) {
      for (const server of await selectServers(shell, pods))
        if (Number(await server.send('dbsize')) !== 0) return 'stop';
      const failed = (await readNodes(await selectServer(shell, others))).filter(isFailedMaster);
      return failed.length === 1 ? 'continue' : 'diagnose-again';
    },
  },
  {
    name: 'forget-failed-nodes',
    says: matchSentence(
      /On PODS, run CLUSTER FORGET with the IDs of that master and of its replicas/,
    ),
    async run({ shell, pods }) {
      const nodes = await readNodes(await selectServer(shell, pods));
      const master = nodes.find(isFailedMaster) ?? assert.fail('no master has failed');
      const shard = nodes.filter(({ id, masterId }) => [id, masterId].includes(master.id));
      for (const server of await selectServers(shell, pods))
        for (const { id } of shard) await server.send(`cluster forget ${id}`);
    },
  },
  {
    name: 'meet-empty-nodes',
    says: matchSentence(/On PODS, run CLUSTER MEET with the address and the client port of OTHERS/),
    async run({ shell, pods, others }) {
      await meet(await selectServer(shell, pods), await selectServers(shell, others));
    },
  },
  {
    name: 'assign-lost-slots',
    says: matchSentence(
      /On PODS, run CLUSTER ADDSLOTSRANGE with the slots that have no owner in CLUSTER NODES on OTHERS/,
    ),
    async run({ shell, pods, others }) {
      const nodes = await readNodes(await selectServer(shell, others));
      const ranges = listUnownedRanges(nodes.flatMap(({ slots }) => slots));
      await (await selectServer(shell, pods)).send(`cluster addslotsrange ${ranges.join(' ')}`);
    },
  },
  {
    name: 'replicate-new-master',
    says: matchSentence(/On PODS, wait until CLUSTER NODES lists OTHERS.* run CLUSTER REPLICATE/),
    async run({ shell, pods, others }) {
      const { id } = await readOwnNode(await selectServer(shell, others));
      for (const server of await selectServers(shell, pods)) {
        await eventually({
          what: `${server.pod} knows ${others}`,
          withinMs: 60_000,
          check: async () => (await readNodes(server)).find((node) => node.id === id) ?? null,
        });
        await server.send(`cluster replicate ${id}`);
      }
    },
  },
];

export const REDIS_ACTIONS: readonly Action[] = [
  ...REFUSAL_ACTIONS,
  ...DAMAGED_FILE_ACTIONS,
  ...ADDRESS_ACTIONS,
  ...LOST_SHARD_ACTIONS,
];
