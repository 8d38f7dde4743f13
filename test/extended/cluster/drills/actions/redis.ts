import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import type { Shell } from '../../harness/shell.ts';
import { findClaim, locateOnNode, lookUpAnyMember, lookUpPod, readPassword } from '../lookups.ts';
import { type Action, type ActionInput, moveToBackup } from './action.ts';
import { copyMembers, findCompleteCopy, installCompleteCopy, runComparison } from './copies.ts';
import {
  type ClusterNode,
  findDataFolder,
  listServers,
  listShardPeers,
  readNodes,
  readOwnNode,
  type Server,
  selectServers,
} from './redis-nodes.ts';

const CLIENT_PORT = 6379;
const SENTINEL_PORT = 26_379;
const SLOT_COUNT = 16_384;

const REFUSAL_ACTIONS: readonly Action[] = [
  {
    name: 'raise-maxmemory',
    type: 'advise',
    says: [
      "To get memory for new writes, raise maxmemory if the container's memory limit leaves room. Otherwise the application must reduce its data.",
    ],
    async run({ shell, pods }) {
      for (const server of await selectServers(shell, pods)) {
        const usedBytes = Number(/used_memory:(\d+)/.exec(await server.send('info memory'))?.[1]);
        await server.send(`config set maxmemory ${10 * usedBytes}`);
      }
    },
  },
  {
    name: 'correct-permissions',
    type: 'advise',
    says: ['To let the master save again, free space on the volume or correct its permissions.'],
    async run({ shell, pods }) {
      for (const pod of pods)
        await shell.run(`chmod ug+w '${await locateOnNode(shell, await lookUpPod(shell, pod))}'`);
    },
  },
  {
    name: 'restart-silent-replicas',
    type: 'advise',
    says: ['To satisfy min-replicas-to-write, start or repair the replicas.'],
    async run({ shell }) {
      for (const { pod, send } of await listServers(shell))
        await send('role').catch(() => shell.run(`kubectl delete pod ${pod}`));
    },
  },
];

/** The exit code is ignored, because the end of the server also ends `kubectl exec`. */
async function runWithLogin({ shell, commands }: ActionInput): Promise<string> {
  const login = `--no-auth-warning -a ${await readPassword(shell, await lookUpAnyMember(shell))}`;
  const script = commands.join('\n').replaceAll(' redis-cli ', ` redis-cli ${login} `);
  return (await shell.attempt(script)).output;
}

const SCRIPT_ACTIONS: readonly Action[] = [
  {
    name: 'kill-script',
    type: 'configure',
    says: [
      'Stop the client that runs the script, and end it. Use FUNCTION KILL for a function, and give redis-cli your login. Continue only if the reply is UNKILLABLE, which means that the script has written.',
    ],
    runsCommands: true,
    run: async (input) =>
      (await runWithLogin(input)).includes('UNKILLABLE') ? 'continue' : 'diagnose-again',
  },
  {
    name: 'check-append-only',
    type: 'check',
    says: [
      "Continue only if the configuration of {pods} has appendonly yes, and its data directory is on a volume. Otherwise stop here, because a restart would erase the replicas too: back them up, and follow Redis' guide to persistence ({any}).",
    ],
    async run({ shell, pods: [name = ''] }) {
      const pod = await lookUpPod(shell, name);
      const { command, args } = pod.spec.containers[0];
      const settings = ['--appendonly yes', `--dir ${findClaim(pod).mountPath}`];
      return settings.every((one) => [...command, ...args].join(' ').includes(one))
        ? 'continue'
        : 'stop';
    },
  },
  {
    name: 'shut-down-without-saving',
    type: 'discard-data',
    says: [
      'Run SHUTDOWN NOSAVE on {pods}. It restarts from its append-only file, and loses only the writes of the unfinished script.',
    ],
    runsCommands: true,
    run: (input) => runWithLogin(input).then(() => 'continue'),
  },
];

const COMPARE_REPLICAS = `Copy those of every undamaged replica to intact/POD, or only those of the new master if a failover has happened. Run these commands in one shell beside those folders. Continue only if their last line is "continue". Otherwise stop here, and read the reason that they print. Promote and empty no member, keep the copies, and follow Redis' own procedure ({any}). Its option --fix discards every write after the damage.`;

async function findAppendOnlyFolder(shell: Shell, pod: string): Promise<string> {
  return join(await findDataFolder(shell, pod), 'appendonlydir');
}

async function compareAppendOnlyFiles(input: ActionInput, intact?: readonly string[]) {
  await copyMembers(input, async (pod) => [await findAppendOnlyFolder(input.shell, pod)], intact);
  return runComparison(input);
}

/** Returns the pod that the first Sentinel names as the master. */
async function findSentinelMaster(shell: Shell): Promise<string> {
  const [server = assert.fail('no pod runs')] = await listServers(shell);
  const masters = await server.send(`-p ${SENTINEL_PORT} sentinel masters`);
  return /^ip\n([^.]+)/m.exec(masters)?.[1] ?? assert.fail(masters);
}

const DAMAGED_FILE_ACTIONS: readonly Action[] = [
  {
    name: 'compare-append-only-files',
    type: 'compare',
    says: [
      `If {pods} was a master, copy its append-only files (the content of appendonlydir) to a local folder damaged/POD. ${COMPARE_REPLICAS}`,
    ],
    runsCommands: true,
    async run(input) {
      const peers = await listShardPeers(input.shell, input.pods[0] ?? '');
      const masters = peers.filter(({ isMaster }) => isMaster);
      return compareAppendOnlyFiles(
        input,
        (masters.length > 0 ? masters : peers).map(({ server }) => server.pod),
      );
    },
  },
  {
    name: 'compare-append-only-files',
    type: 'compare',
    says: [
      `If the master is among the damaged members, copy the append-only files (the content of appendonlydir) of {pods} to a local folder damaged/POD for each pod. ${COMPARE_REPLICAS}`,
    ],
    runsCommands: true,
    async run(input) {
      const master = await findSentinelMaster(input.shell);
      return compareAppendOnlyFiles(input, input.pods.includes(master) ? undefined : [master]);
    },
  },
  {
    name: 'restore-master-files',
    type: 'discard-data',
    says: [
      'If SENTINEL MASTER still names a damaged member, do not wait, because Sentinels that have restarted without their master cannot fail over. Copy the folder that has every write beside the appendonlydir of that member. In one command, rename appendonlydir to a backup and the copy to appendonlydir, because the master must never start empty. Then restart that pod, skip the next steps, and run diagnose again.',
    ],
    async run(input) {
      const master = await findSentinelMaster(input.shell);
      if (!input.pods.includes(master)) return 'continue';
      await installCompleteCopy(input, await findAppendOnlyFolder(input.shell, master));
      await input.shell.run(`kubectl delete pod ${master}`);
      return 'diagnose-again';
    },
  },
  {
    name: 'promote-replica',
    type: 'force',
    says: [
      'If {pods} is still a master, run CLUSTER FAILOVER {word} on the replica that has every write.',
    ],
    async run(input) {
      const peers = await listShardPeers(input.shell, input.pods[0] ?? '');
      if (peers.some(({ isMaster }) => isMaster)) return;
      const replica = await selectServer(input.shell, [findCompleteCopy(input)]);
      await replica.send(`cluster failover ${input.word}`);
    },
  },
  {
    name: 'check-other-master',
    type: 'check',
    says: [
      'Continue only if CLUSTER NODES or SENTINEL MASTER shows another running master of the data of {pods}, because an emptied master erases its replicas.',
    ],
    async run({ shell, pods: [pod = ''] }) {
      const isCluster = existsSync(join(await findDataFolder(shell, pod), 'nodes.conf'));
      const hasOtherMaster = isCluster
        ? (await listShardPeers(shell, pod)).some(({ isMaster }) => isMaster)
        : (await findSentinelMaster(shell)) !== pod;
      return hasOtherMaster ? 'continue' : 'diagnose-again';
    },
  },
  {
    name: 'move-append-only-files',
    type: 'discard-data',
    empties: true,
    says: ['Move the append-only files of {pods} to a backup folder.'],
    async run({ shell, pods }) {
      for (const pod of pods) moveToBackup(await findAppendOnlyFolder(shell, pod));
    },
  },
];

async function meet(server: Server, others: readonly Server[]): Promise<void> {
  for (const { address } of others) await server.send(`cluster meet ${address} ${CLIENT_PORT}`);
}

const ADDRESS_ACTIONS: readonly Action[] = [
  {
    name: 'meet-moved-nodes',
    type: 'configure',
    says: [
      'Run redis-cli CLUSTER MEET ADDRESS PORT on this server with the new address and the client port of each node that has moved. A restart does not help, because Redis keeps the old addresses in nodes.conf.',
    ],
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
  // The step leaves it to the reader to judge the data. If the master lacks writes, the drill finds them missing.
  {
    name: 'replicate-same-master',
    type: 'force',
    says: [
      'Check that the master of this replica has your data, because the replica will copy it. Then run redis-cli CLUSTER REPLICATE MASTER-ID on this server, with the ID of that same master from CLUSTER NODES.',
    ],
    async run({ shell, pods }) {
      for (const server of await selectServers(shell, pods)) {
        const { masterId } = await readOwnNode(server);
        if (masterId !== '-') await server.send(`cluster replicate ${masterId}`);
      }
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
    type: 'compare',
    says: [
      'Continue only if you accept the loss of all keys of this shard, if DBSIZE is 0 on {pods}, and if CLUSTER NODES on {others} shows only one failed master with slots.',
    ],
    async run({ shell, pods, others }) {
      for (const server of await selectServers(shell, pods))
        if (Number(await server.send('dbsize')) !== 0) return 'stop';
      const failed = (await readNodes(await selectServer(shell, others))).filter(isFailedMaster);
      return failed.length === 1 ? 'continue' : 'diagnose-again';
    },
  },
  {
    name: 'forget-failed-nodes',
    type: 'force',
    says: [
      'On {pods}, run CLUSTER FORGET with the IDs of that master and of its replicas. Finish within a minute, or the nodes learn those IDs from each other again.',
    ],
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
    type: 'configure',
    says: ['On {pods}, run CLUSTER MEET with the address and the client port of {others}.'],
    async run({ shell, pods, others }) {
      await meet(await selectServer(shell, pods), await selectServers(shell, others));
    },
  },
  {
    name: 'assign-lost-slots',
    type: 'force',
    says: [
      'On {pods}, run CLUSTER ADDSLOTSRANGE with the slots that have no owner in CLUSTER NODES on {others}. Before Redis 7, use CLUSTER ADDSLOTS.',
    ],
    async run({ shell, pods, others }) {
      const nodes = await readNodes(await selectServer(shell, others));
      const ranges = listUnownedRanges(nodes.flatMap(({ slots }) => slots));
      await (await selectServer(shell, pods)).send(`cluster addslotsrange ${ranges.join(' ')}`);
    },
  },
  {
    name: 'replicate-new-master',
    type: 'force',
    says: [
      'On {pods}, wait until CLUSTER NODES lists {others}, and then run CLUSTER REPLICATE with the ID of {names}.',
    ],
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
  ...SCRIPT_ACTIONS,
  ...DAMAGED_FILE_ACTIONS,
  ...ADDRESS_ACTIONS,
  ...LOST_SHARD_ACTIONS,
];
