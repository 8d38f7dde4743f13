/** The conditions under which a failover by Sentinel finishes without harm (https://valkey.io/topics/sentinel). */

import { formatRefusalRemedy } from '../../../common/problems/refusal-remedies.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import type { HandoverObstacle } from '../../shared/failover.ts';
import {
  type Answer,
  askEach,
  checkPermission,
  checkWritability,
  INVALID_ARGUMENT,
  isAllowed,
  REPLICAS_FIRST,
} from '../../shared/redis/failover/preconditions.ts';
import {
  CATCH_UP_MS,
  explainReply,
  type Link,
  type Reply,
  type Session,
  waitFor,
} from '../../shared/redis/failover/session.ts';
import { countSyncedReplicas } from '../../shared/redis/status/replication.ts';
import {
  getRedisErrorCode,
  isUnknownCommand,
  readInfoField,
  readMapValue,
} from '../../shared/redis/status/resp.ts';
import { MIN_DOWN_AFTER_MS } from './timeouts.ts';

export const MIN_TIMEOUTS = [
  {
    setting: 'down-after-milliseconds',
    minMs: MIN_DOWN_AFTER_MS,
    effect: 'would start a second failover during the pause, which loses writes',
  },
  // A sentinel learns of the promotion from INFO, which it sends once a second.
  {
    setting: 'failover-timeout',
    minMs: 2_000,
    effect: 'could abort the failover after the promotion, which leaves two masters',
  },
];

/** A sentinel sends these commands in one transaction (`sentinelSendSlaveOf`), so the rejection of one discards all. */
export const PROMOTION_COMMANDS = [
  ['SLAVEOF', 'NO', 'ONE'],
  ['CONFIG', 'REWRITE'],
  ['CLIENT', 'KILL', 'TYPE', 'normal'],
  ['EXEC'],
] as const;
/** The sentinels of this release add a command to the transaction (valkey-io/valkey#2779). */
export const FAILOVER_ABORT = { valkeyVersion: '9.0.0', command: ['FAILOVER', 'ABORT'] } as const;

export interface SentinelContext extends Session {
  /** The name and the address under which the partner monitors the master. */
  readonly name: string;
  readonly address: readonly string[];
  readonly masterInfo: Reply;
  readonly replicaInfos: readonly Answer[];
  /** Each sentinel's entry for the master. */
  readonly entries: readonly Answer[];
}

export const SENTINEL_PRECONDITIONS = {
  'commands-allowed': checkCommands,
  'no-other-failover': checkOtherFailovers,
  'sentinel-not-in-tilt': checkTiltMode,
  'timeouts-long-enough': checkTimeouts,
  'replica-has-priority': checkPriorities,
  'candidates-replicate': checkCandidates,
  'promotion-allowed': checkPromotion,
  'successor-writable': (context: SentinelContext) =>
    checkWritability(context.master, listSuccessors(context)),
  'replicas-caught-up': checkLag,
};

/** The run ID identifies the master under any address. */
export async function readSentinelContext(
  session: Session,
): Promise<SentinelContext | HandoverObstacle[]> {
  const { master, partner, replicas, voters } = session;
  const [masterInfo, replicaInfos, lists] = await Promise.all([
    master.send('INFO'),
    askEach(replicas, 'INFO', 'replication'),
    askEach([...new Set([partner, ...voters])], 'SENTINEL', 'MASTERS'),
  ]);
  const runId = readInfoField(masterInfo, 'run_id');
  const unread = [
    ...(runId === undefined ? [explainReply(master, 'INFO', masterInfo)] : []),
    ...replicaInfos.flatMap(({ link, reply }) =>
      typeof reply === 'string' ? [] : explainReply(link, 'INFO', reply),
    ),
    ...lists.flatMap(({ link, reply }) =>
      Array.isArray(reply) ? [] : explainReply(link, 'SENTINEL MASTERS', reply),
    ),
  ];
  if (unread.length > 0) return unread;
  const entries = lists.map(({ link, reply }) => ({
    link,
    reply: findEntry(reply, 'runid', runId),
  }));
  const name = readMapValue(entries[0]?.reply, 'name');
  if (name === undefined || readInfoField(masterInfo, 'role') !== 'master')
    return [describeDisagreement(partner, master)];
  const address = await partner.send('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', name);
  if (!Array.isArray(address))
    return [explainReply(partner, 'SENTINEL GET-MASTER-ADDR-BY-NAME', address)];
  // The pods can also run the replicas of another master.
  const ownReplicas = replicaInfos.filter(
    ({ reply }) =>
      readInfoField(reply, 'master_replid') === readInfoField(masterInfo, 'master_replid'),
  );
  return {
    ...session,
    name,
    address: address.map(String),
    masterInfo,
    replicaInfos: ownReplicas,
    entries,
  };
}

export function findEntry(list: Reply, key: string, value: string | undefined): Reply {
  return Array.isArray(list) ? list.find((one) => readMapValue(one, key) === value) : undefined;
}

function describeDisagreement(sentinel: Link, master: Link): HandoverObstacle {
  return {
    kind: 'temporary',
    reason: `the sentinel of ${sentinel.pod} does not regard ${master.pod} as a working master`,
  };
}

async function checkCommands({
  master,
  partner,
  masterInfo,
}: SentinelContext): Promise<HandoverObstacle[]> {
  if (/^(?:[1-5]|6\.0)\./.test(readInfoField(masterInfo, 'redis_version') ?? ''))
    return [
      {
        kind: 'procedure',
        reason: `${master.pod} needs Redis 6.2 or later to pause only its writers`,
      },
    ];
  return [
    ...(await checkPermission(master, 'REPLICAOF', INVALID_ARGUMENT, INVALID_ARGUMENT)),
    ...(await checkPermission(master, 'CLIENT PAUSE', INVALID_ARGUMENT, 'WRITE')),
    ...(await checkPermission(master, 'CLIENT UNPAUSE')),
    ...(await checkPermission(partner, 'SENTINEL FAILOVER', INVALID_ARGUMENT)),
  ];
}

/** `SENTINEL FAILOVER` asks no other sentinel, and a master rejects `REPLICAOF` during its own `FAILOVER`. */
function checkOtherFailovers({ master, masterInfo, entries }: SentinelContext): HandoverObstacle[] {
  if ((readInfoField(masterInfo, 'master_failover_state') ?? 'no-failover') !== 'no-failover')
    return [{ kind: 'temporary', reason: `${master.pod} is running a FAILOVER command` }];
  return entries
    .filter(({ reply }) => readMapValue(reply, 'flags') !== 'master')
    .map(({ link }) => describeDisagreement(link, master));
}

/** A sentinel in TILT mode accepts the request, but promotes a replica up to 30 s later, when the pause has ended. */
async function checkTiltMode({ partner }: SentinelContext): Promise<HandoverObstacle[]> {
  const info = await partner.send('INFO', 'sentinel');
  const tilt = readInfoField(info, 'sentinel_tilt');
  if (tilt === undefined) return [explainReply(partner, 'INFO', info)];
  return tilt === '0'
    ? []
    : [{ kind: 'temporary', reason: `the sentinel of ${partner.pod} is in TILT mode` }];
}

function checkTimeouts({ name, entries }: SentinelContext): HandoverObstacle[] {
  return MIN_TIMEOUTS.flatMap(({ setting, minMs, effect }): HandoverObstacle[] => {
    const pods = entries
      .filter(
        ({ reply }) => reply !== undefined && Number(readMapValue(reply, setting) ?? 0) < minMs,
      )
      .map(({ link }) => link.pod);
    const command = `SENTINEL SET ${quoteShellArgument(sanitizeLine(name))} ${setting} ${minMs}`;
    const reason = `Sentinel on ${joinWithAnd(pods)} ${effect}; set ${setting} to at least ${minMs} in the configuration of new pods, and run \`${command}\` on every sentinel`;
    return pods.length === 0 ? [] : [{ kind: 'procedure', reason }];
  });
}

/** A sentinel prefers the lowest priority other than 0, so it does not choose the other replicas. */
function listSuccessors({ replicaInfos }: SentinelContext): Link[] {
  const priorities = replicaInfos.map(({ reply }) =>
    Number(readInfoField(reply, 'slave_priority')),
  );
  const best = Math.min(...priorities.filter((priority) => priority > 0));
  return replicaInfos.filter((_, index) => priorities[index] === best).map(({ link }) => link);
}

function checkPriorities(context: SentinelContext): HandoverObstacle[] {
  const { master, masterInfo, replicas, replicaInfos } = context;
  const areAllRead =
    replicaInfos.length >= Math.max(1, replicas.length, countSyncedReplicas(String(masterInfo)));
  const reason = `every replica of ${master.pod} has replica-priority 0, which forbids its promotion; give one of them a positive priority. ${REPLICAS_FIRST}`;
  return areAllRead && listSuccessors(context).length === 0 ? [{ kind: 'servers', reason }] : [];
}

/**
 * `sentinelSelectSlave` also accepts a replica that has lost its master, and ranks the priority above the offset.
 * The master does not list such a replica, so the comparison of the offsets would miss it.
 */
async function checkCandidates({
  master,
  partner,
  name,
  masterInfo,
  replicaInfos,
}: SentinelContext): Promise<HandoverObstacle[]> {
  const list = await partner.send('SENTINEL', 'REPLICAS', name);
  if (getRedisErrorCode(list) === 'NOPERM')
    return [
      {
        kind: 'unchecked',
        reason: 'the login needs SENTINEL REPLICAS to see which replicas a sentinel may promote',
      },
    ];
  if (!Array.isArray(list)) return [explainReply(partner, 'SENTINEL REPLICAS', list)];
  const candidates = list.filter(
    (entry) =>
      readMapValue(entry, 'flags') === 'slave' && readMapValue(entry, 'slave-priority') !== '0',
  );
  const hasUnlisted = replicaInfos.some(
    ({ reply }) => readInfoField(reply, 'replica_announced') === '0',
  );
  const subject = `the sentinel of ${partner.pod}`;
  if (candidates.length === 0 && !hasUnlisted)
    return [
      {
        kind: 'temporary',
        reason: `${subject} reaches no replica with a replica-priority above 0`,
      },
    ];
  // A sentinel can know one replica under several addresses, and its view is up to ten seconds old.
  const runIds = new Set(candidates.map((entry) => readMapValue(entry, 'runid')));
  const areAllAttached =
    runIds.size <= countSyncedReplicas(String(masterInfo)) &&
    candidates.every((entry) => readMapValue(entry, 'master-link-status') === 'ok');
  return areAllAttached
    ? []
    : [
        {
          kind: 'temporary',
          reason: `${subject} could promote a replica that it has not seen in sync with ${master.pod}`,
        },
      ];
}

async function checkPromotion(context: SentinelContext): Promise<HandoverObstacle[]> {
  const version = readInfoField(await context.partner.send('INFO', 'server'), 'valkey_version');
  const check = (link: Link) =>
    checkPromotionCommands(link, version === FAILOVER_ABORT.valkeyVersion);
  return (await Promise.all(listSuccessors(context).map(check))).flat();
}

async function checkPromotionCommands(
  link: Link,
  abortsFailover: boolean,
): Promise<HandoverObstacle[]> {
  // The sentinels may log in as another user than this command.
  const clients = await link.sendOnce('CLIENT', 'LIST', 'TYPE', 'pubsub');
  const user = / name=sentinel-.* user=(\S+)/.exec(String(clients))?.[1];
  const explainDenial = (command: readonly string[]): HandoverObstacle => ({
    kind: 'servers',
    reason: `the sentinels cannot promote ${link.pod}, where their ACL user may not run ${command.join(' ')}; grant that command. ${REPLICAS_FIRST}`,
  });
  // If MULTI is denied, the commands run one by one, and the first one promotes the replica.
  const isTransaction = (await isAllowed(link, user, ['MULTI'])) !== false;
  const obstacles: HandoverObstacle[] = [];
  for (const command of isTransaction ? PROMOTION_COMMANDS : PROMOTION_COMMANDS.slice(0, 1)) {
    const verdict = await isAllowed(link, user, command);
    if (verdict === null) obstacles.push(await explainUntestedCommand(link, command[0]));
    if (verdict === false) obstacles.push(explainDenial(command));
  }
  // FAILOVER acts even without arguments, so it is never sent to see whether it exists.
  const { command } = FAILOVER_ABORT;
  if (isTransaction && abortsFailover && (await isAllowed(link, user, command)) === false)
    obstacles.push(explainDenial(command));
  return obstacles;
}

/** Without its arguments, a command does nothing, and the error shows every user whether the command exists. */
async function explainUntestedCommand(link: Link, name: string): Promise<HandoverObstacle> {
  const reply = await link.send(name);
  if (reply === undefined) return explainReply(link, name, reply);
  return isUnknownCommand(reply)
    ? {
        kind: 'servers',
        reason: `${name} is disabled or renamed on ${link.pod}, and the sentinels need it to promote that replica. ${formatRefusalRemedy('command-renamed')} ${REPLICAS_FIRST}`,
        // No reply shows whether `sentinel rename-command` has told the sentinels the new name.
        risk: 'command-renamed',
      }
    : {
        kind: 'unchecked',
        reason:
          "the login needs CLIENT LIST and ACL DRYRUN (Redis 7) to see whether the sentinels' user may promote a replica",
      };
}

/** The sentinel chooses the replica, so all replicas must have every write that the master has now. */
export async function checkLag(session: Session): Promise<HandoverObstacle[]> {
  const { master } = session;
  let endOffset: string | undefined;
  let info: Reply;
  let lagging: string[] = [];
  const haveCaughtUp = await waitFor(session, CATCH_UP_MS, async () => {
    info = await master.sendOnce('INFO', 'replication');
    endOffset ??= readInfoField(info, 'master_repl_offset');
    const replicas = [...String(info).matchAll(/^slave\d+:ip=([^,]*).*,offset=(\d+)/gm)];
    lagging = replicas.flatMap(([, host = '', offset]) =>
      Number(offset) >= Number(endOffset) ? [] : sanitizeLine(host),
    );
    return replicas.length > 0 && lagging.length === 0;
  });
  if (haveCaughtUp) return [];
  if (typeof info !== 'string') return [explainReply(master, 'INFO', info)];
  if (lagging.length === 0)
    return [{ kind: 'temporary', reason: `${master.pod} has no connected replica` }];
  return lagging.map((host) => ({
    kind: 'temporary',
    reason: `the replica at ${host} lags more than ${CATCH_UP_MS / 1_000} s behind ${master.pod}; check its load and its log`,
  }));
}
