/** Serves three pods with Redis and Sentinel, and records each state in which a write could be lost. */
import type { TestContext } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { type FakeReply, serveRedis } from '../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { type FakeMember, writeProcFolder } from '../../cli/rollout/fake-rollout.ts';
import { ADDRESSES } from '../../cli/scan/captures.ts';

/** Replaces a reply. The command takes effect only if `execute` is called, and null closes the connection. */
export type Fault = (
  command: string,
  execute: () => FakeReply,
  ordinal: number,
) => FakeReply | null;

const HOSTS = ADDRESSES.slice(0, 3);
export const SENTINEL_CONTAINER = { name: 'sentinel', image: 'redis-sentinel:7' };

export async function serveSentinels(t: TestContext, fault: Fault = (_, execute) => execute()) {
  const state = { master: 0, isPaused: false, isDemoted: false, isHarmed: false };
  /** The commands that have changed a server. */
  const changes: string[] = [];

  function formatInfo(at: number): string {
    const isMaster = at === state.master || (at === 0 && !state.isDemoted);
    const replicas = HOSTS.filter((_, other) => other !== at).map(
      (host, index) => `slave${index}:ip=${host},state=online,offset=14`,
    );
    const role = isMaster
      ? ['role:master', ...replicas]
      : ['role:slave', 'master_link_status:up', 'slave_priority:100'];
    return [
      'redis_version:7.0.15',
      `run_id:r${at}`,
      ...role,
      'master_failover_state:no-failover',
      'master_replid:a',
      'master_repl_offset:14',
      'sentinel_tilt:0',
      '',
    ].join('\r\n');
  }

  function change(command: string, update: Partial<typeof state>): string {
    if (command !== 'CLIENT UNPAUSE' || state.isPaused) changes.push(command);
    Object.assign(state, update);
    state.isHarmed ||=
      state.master > 1 || (state.master !== 0 && !state.isDemoted && !state.isPaused);
    return '+OK';
  }

  function execute(command: string, at: number): FakeReply {
    if (command.startsWith('INFO')) return formatInfo(at);
    if (command.startsWith('ACL DRYRUN')) return '+OK';
    switch (command) {
      case 'ACL WHOAMI':
        return 'default';
      case 'CLIENT LIST TYPE pubsub':
        return 'id=4 name=sentinel-1-pubsub user=watcher';
      case 'SENTINEL MASTERS':
        return [
          `name main ip ${HOSTS[state.master]} port 6379 runid r${state.master} flags master num-other-sentinels 2 quorum 2 down-after-milliseconds 30000 failover-timeout 180000`.split(
            ' ',
          ),
        ];
      case 'SENTINEL REPLICAS main':
        return [1, 2].map((id) =>
          `runid r${id} flags slave master-link-status ok slave-priority 100`.split(' '),
        );
      case 'SENTINEL CKQUORUM main':
        return '+OK 3 usable Sentinels.';
      case 'SENTINEL GET-MASTER-ADDR-BY-NAME main':
        return [HOSTS[state.master] ?? '', '6379'];
      case 'SENTINEL FAILOVER main':
        return change(command, { master: state.master + 1 });
      case 'CLIENT PAUSE 20000 WRITE':
        return change(command, { isPaused: true });
      case 'CLIENT UNPAUSE':
        return change(command, { isPaused: false });
      case `REPLICAOF ${HOSTS[1]} 6379`:
        return change('REPLICAOF', { isDemoted: true });
      case 'REPLICAOF NO ONE':
      case 'SLAVEOF NO ONE':
        return change(command, { isHarmed: true });
      default:
        return /^CLIENT KILL|^CONFIG REWRITE/.test(command) ? change(command, {}) : '-ERR';
    }
  }

  const ports = await Promise.all(
    HOSTS.map((_, at) =>
      serveRedis(t, (command) => fault(command, () => execute(command, at), at)),
    ),
  );

  function createMember(port: number, at: number): FakeMember {
    const address = HOSTS[at] ?? '';
    const connections = HOSTS.filter((peer) => peer !== address).flatMap((peer) => [
      row(`${address}:26379`, `${peer}:40000`),
      row(`${address}:40000`, `${peer}:26379`),
    ]);
    const sockets = [listens('*:26379'), listens('*:6379'), ...connections];
    return {
      address,
      reads: [writeProcFolder(t, [fileText(sockets), fileText([])])],
      spec: { containers: [SENTINEL_CONTAINER] },
      forward: { 26379: { port }, 6379: { port } },
    };
  }

  return { state, changes, ports, createMembers: () => ports.map(createMember) };
}

/** Replaces text in the replies of one pod, or of all pods. */
export function editReplies(pattern: RegExp, replacement: string, ordinal?: number): Fault {
  const edit = (reply: FakeReply): FakeReply =>
    Array.isArray(reply) ? reply.map(edit) : reply.replace(pattern, replacement);
  return (_, execute, at) => (at === (ordinal ?? at) ? edit(execute()) : execute());
}

export function answerWith(pattern: RegExp, reply: FakeReply): Fault {
  return (command, execute) => (pattern.test(command) ? reply : execute());
}
