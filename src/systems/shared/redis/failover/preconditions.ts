/** Runs a failover only if its preconditions are met, and has the checks that both kinds of failover share. */

import { isAccepted } from '../../../../common/problems/rollout-risks.ts';
import {
  type HandoverObstacle,
  type HandoverOutcome,
  type HandoverProcedure,
  isLasting,
} from '../../failover.ts';
import { getRedisErrorCode, isUnknownCommand, type RedisCommand } from '../status/resp.ts';
import { findWriteRefusal } from '../status/writes.ts';
import { explainReply, type Link, type Reply, type Session, withSessions } from './session.ts';

/** A precondition changes nothing, and returns no obstacle if it is met. */
type Precondition<Context> = (context: Context) => HandoverObstacle[] | Promise<HandoverObstacle[]>;

interface Failover<Context> {
  /** Reads what several preconditions need. Resolves to the obstacles if that is impossible. */
  readonly read: (session: Session) => Promise<Context | HandoverObstacle[]>;
  readonly preconditions: Readonly<Record<string, Precondition<Context>>>;
  readonly move: (context: Context) => Promise<HandoverOutcome>;
}

/** Redis checks the permission before the arguments, and then rejects this value as a port, a time or an option. */
export const INVALID_ARGUMENT = 'quorum-probe-permission-test';
export const REPLICAS_FIRST =
  'If the new pod template corrects this, first replace the replicas with --only';

export function guardFailover<Context extends Session>({
  read,
  preconditions,
  move,
}: Failover<Context>): Pick<HandoverProcedure, 'check' | 'run'> {
  async function listObstacles(context: Context | HandoverObstacle[]): Promise<HandoverObstacle[]> {
    if (Array.isArray(context)) return context;
    const obstacles: HandoverObstacle[] = [];
    for (const check of Object.values(preconditions))
      if (!context.isInterrupted()) obstacles.push(...(await check(context)));
    return obstacles.filter(({ risk }) => !isAccepted(context, risk ?? null));
  }
  return {
    check: (handovers, dependencies) =>
      withSessions(dependencies, async (createSession) => {
        const obstacles: HandoverObstacle[] = [];
        for (const pods of handovers)
          obstacles.push(...(await listObstacles(await read(createSession(pods)))));
        return obstacles;
      }),
    run: (pods, dependencies) =>
      withSessions(dependencies, async (createSession): Promise<HandoverOutcome> => {
        const context = await read(createSession(pods));
        const obstacles = await listObstacles(context);
        if (dependencies.isInterrupted())
          return { kind: 'postponed', reason: 'the rollout was interrupted' };
        const obstacle = obstacles.find(isLasting);
        if (obstacle !== undefined) return { kind: 'refused', obstacle };
        const reasons = obstacles.flatMap(({ kind, reason }) =>
          kind === 'temporary' ? reason : [],
        );
        return Array.isArray(context) || reasons.length > 0
          ? { kind: 'postponed', reason: [...new Set(reasons)].join('; ') }
          : await move(context);
      }),
  };
}

export interface Answer {
  readonly link: Link;
  readonly reply: Reply;
}

export function askEach(links: readonly Link[], ...command: RedisCommand): Promise<Answer[]> {
  return Promise.all(links.map(async (link) => ({ link, reply: await link.send(...command) })));
}

/** Resolves to null if the server does not say, because `ACL DRYRUN` needs Redis 7 and a permission of its own. */
export async function isAllowed(
  link: Link,
  user: Reply,
  command: RedisCommand,
): Promise<boolean | null> {
  if (typeof user !== 'string') return null;
  const reply = await link.send('ACL', 'DRYRUN', user, ...command);
  return typeof reply === 'string' ? reply === 'OK' : null;
}

/** Tests whether the login may run a command. The command is sent only with arguments that make it fail. */
export async function checkPermission(
  link: Link,
  name: string,
  ...invalidArguments: RedisCommand
): Promise<HandoverObstacle[]> {
  const command = [...name.split(' '), ...invalidArguments];
  const verdict = await isAllowed(link, await link.send('ACL', 'WHOAMI'), command);
  if (verdict !== null) return verdict ? [] : [explainReply(link, name, { error: 'NOPERM' })];
  if (invalidArguments.length === 0) return [];
  const reply = await link.send(...command);
  if (isUnknownCommand(reply))
    return [
      {
        kind: 'procedure',
        reason: `${name} is disabled on ${link.pod}; remove its rename-command setting`,
      },
    ];
  return getRedisErrorCode(reply) === 'ERR' ? [] : [explainReply(link, name, reply)];
}

/** A replica applies its master's writes despite `maxmemory` and failed saves, but a master does not accept any. */
export async function checkWritability(
  master: Link,
  successors: readonly Link[],
): Promise<HandoverObstacle[]> {
  for (const link of successors) {
    const rejection = await predictWriteRejection(link);
    if (rejection !== null && (await predictWriteRejection(master)) === null)
      return [
        {
          kind: 'temporary',
          reason: `${link.pod} would not accept writes as the master (${rejection})`,
        },
      ];
  }
  return [];
}

async function predictWriteRejection(link: Link): Promise<string | null> {
  const rejection = await findWriteRefusal(
    async (commands) => {
      const replies = [];
      for (const command of commands) replies.push((await link.send(...command)) ?? null);
      return replies;
    },
    'role:master',
    await link.send('INFO', 'persistence'),
  );
  return rejection?.refusal ? rejection.warning : null;
}
