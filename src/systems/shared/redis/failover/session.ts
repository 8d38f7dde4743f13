/** Holds the connections of a handover to the Redis servers and sentinels. */

import { getErrorMessage } from '../../../../common/util/pure/errors.ts';
import type {
  HandoverDependencies,
  HandoverFailure,
  HandoverObstacle,
  HandoverPods,
} from '../../failover.ts';
import type { ServerTarget } from '../../status/connection.ts';
import { createRedisClient } from '../status/adapter.ts';
import { getRedisErrorCode, type RedisCommand, type RedisReply } from '../status/resp.ts';

/** A replica acknowledges its offset once a second. */
export const CATCH_UP_MS = 3_000;
/** Redis Cluster gives up a manual failover after five seconds, and a sentinel needs about two. */
export const PROMOTION_MS = 10_000;
const POLL_INTERVAL_MS = 100;

/** A lost reply is undefined. */
export type Reply = RedisReply | undefined;

export interface Link {
  readonly pod: string;
  /** Repeats the command once if its reply is lost. */
  send(...command: RedisCommand): Promise<Reply>;
  sendOnce(...command: RedisCommand): Promise<Reply>;
  /** Returns the reason why the latest reply was lost, or null if it arrived. */
  getError(): string | null;
  close(): void;
}

export interface Session extends HandoverDependencies {
  readonly master: Link;
  /** The replica in Redis Cluster, and otherwise a sentinel. */
  readonly partner: Link;
  readonly replicas: readonly Link[];
  /** The masters in Redis Cluster, and otherwise the sentinels. */
  readonly voters: readonly Link[];
}

/** The sessions share their links, because each link needs a kubectl process. */
export async function withSessions<Result>(
  dependencies: HandoverDependencies,
  use: (createSession: (pods: HandoverPods) => Session) => Promise<Result>,
): Promise<Result> {
  const { ports, openTarget } = dependencies;
  const links = new Map<string, Link>();
  function getLink(pod: string, port: number): Link {
    const key = `${pod}:${port}`;
    const link = links.get(key) ?? createLink(pod, () => openTarget(pod, port));
    links.set(key, link);
    return link;
  }
  try {
    return await use(({ primary, partner, replicas, voters }) => ({
      ...dependencies,
      master: getLink(primary, ports.primary),
      partner: getLink(partner, ports.partner),
      replicas: replicas.map((pod) => getLink(pod, ports.primary)),
      voters: voters.map((pod) => getLink(pod, ports.partner)),
    }));
  } finally {
    for (const link of links.values()) link.close();
  }
}

/** A port-forward can end at any time, so a link opens a new path after each failure. */
function createLink(pod: string, openTarget: () => Promise<ServerTarget>): Link {
  const client = createRedisClient();
  let target: ServerTarget | null = null;
  let error: string | null = null;
  async function sendOnce(...command: RedisCommand): Promise<Reply> {
    try {
      target ??= await openTarget();
      const [reply] = await (await client.connect(target))([command]);
      error = null;
      return reply;
    } catch (thrown) {
      target = null;
      error = getErrorMessage(thrown);
      return undefined;
    }
  }
  return {
    pod,
    sendOnce,
    send: async (...command) => (await sendOnce(...command)) ?? sendOnce(...command),
    getError: () => error,
    close: client.close,
  };
}

/** Polls at least once, and until `read` returns a result. Resolves to null after the timeout. */
export async function waitFor<Result>(
  { clock, delay }: Session,
  timeoutMs: number,
  read: () => Promise<Result | false>,
): Promise<Result | null> {
  for (const endMs = clock() + timeoutMs; ; await delay(POLL_INTERVAL_MS)) {
    const result = await read();
    if (result !== false) return result;
    if (clock() >= endMs) return null;
  }
}

/** A sentinel answers with NOGOODSLAVE until it has seen a restarted replica. */
const TEMPORARY_ERRORS = ['NOGOODSLAVE', 'LOADING', 'BUSY', 'MASTERDOWN'];
const LOGIN_REMEDIES: Readonly<Record<string, string>> = {
  NOPERM: 'use a login that may run this command',
  NOAUTH: 'use one ACL user that every server and sentinel accepts',
};

export function explainReply(
  { pod, getError }: Link,
  command: string,
  reply: Reply,
): HandoverObstacle {
  const code = getRedisErrorCode(reply);
  if (code === null) {
    const cause = getError() ?? 'the reply was not understood';
    return { kind: 'temporary', reason: `${pod} gave no usable answer to ${command} (${cause})` };
  }
  const reason = `${pod} rejected ${command} with ${code}`;
  const remedy = LOGIN_REMEDIES[code];
  if (remedy !== undefined) return { kind: 'login', reason: `${reason}; ${remedy}` };
  return { kind: TEMPORARY_ERRORS.includes(code) ? 'temporary' : 'procedure', reason };
}

export function convertToFailure({ kind, reason }: HandoverObstacle): HandoverFailure {
  return { kind: 'failed', reason, isTemporary: kind === 'temporary' };
}
