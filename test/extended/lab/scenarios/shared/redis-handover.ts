/** Moves the role of a real Redis master while clients write. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { SERVER_TIMEOUT_MS } from '../../../../../src/cli/diagnose/collect/query-pod.ts';
import { findHandoverProcedure } from '../../../../../src/cli/rollout/handover/find-procedure.ts';
import { redisCluster } from '../../../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../../../src/systems/redis-sentinel/profile.ts';
import { eventually } from '../../../../support/eventually.ts';
import { run } from '../../../../support/programs.ts';
import { PASSWORD } from '../../harness/credentials.ts';
import {
  connect,
  LOGIN,
  openTarget,
  REDIS_PORT,
  type RedisEnsemble,
  waitForReply,
} from '../../systems/redis/with-password.ts';

export const METHODS = ['--failover', 'the printed script'] as const;
const WRITE_INTERVAL_MS = 20;
/** This key belongs to the first shard of a cluster. */
const KEY = 'b';

/** Moves the role away from the first member. Resolves to the reason of a failure, or to null. */
export async function handOver(
  t: TestContext,
  { profile, members }: RedisEnsemble,
  method: (typeof METHODS)[number],
): Promise<string | null> {
  const procedure = findHandoverProcedure(
    profile === redisCluster.name ? redisCluster : redisSentinel,
    false,
  );
  assert.ok(procedure);
  const { ports } = procedure;
  const sides = { primary: members[0], partner: members[3] ?? members[1] };
  if (method === '--failover') {
    const names = members.map(({ pod }) => pod.name);
    const pods = {
      primary: sides.primary.pod.name,
      partner: sides.partner.pod.name,
      replicas: names.slice(1),
      voters: names.slice(0, 3),
    };
    const outcome = await procedure.run(pods, {
      ports,
      acceptedRisks: [],
      isInterrupted: () => false,
      clock: () => performance.now(),
      delay,
      async openTarget(name, port) {
        const member = members[names.indexOf(name)] ?? assert.fail(`there is no pod ${name}`);
        return { ...(await openTarget(t, member, port)), timeoutMs: SERVER_TIMEOUT_MS };
      },
    });
    if (outcome.kind === 'moved') return null;
    return outcome.kind === 'refused' ? outcome.obstacle.reason : outcome.reason;
  }
  const script = procedure.formatScript({
    ports,
    acceptedRisks: [],
    image: 'redis',
    variableNames: ['REDIS_PASSWORD'],
    client: LOGIN,
    group: 'lab',
    partnerHost: sides.partner.pod.address,
  });
  const command = ['env', `REDIS_PASSWORD=${PASSWORD}`, 'dash', '-es'];
  return await run(
    'ip',
    ['netns', 'exec', sides[procedure.scriptPod].pod.namespace, ...command],
    script.join('\n'),
  ).then(() => null, String);
}

interface Writers {
  waitForWrite(withinMs: number): Promise<void>;
  /** Stops the clients, and asserts that all copies have every acknowledged write. */
  assertNoLoss(): Promise<void>;
}

/** Each copy gets a client that never asks for the master, so the test notices any server that wrongly accepts writes. */
export async function startWriters(
  t: TestContext,
  { profile, members }: RedisEnsemble,
): Promise<Writers> {
  const copies = members.filter((_, index) => profile !== redisCluster.name || index % 3 === 0);
  const acknowledged: string[] = [];
  let sent = 0;
  let isWriting = true;
  let lastWriteMs: number | undefined;
  let longestGapMs = 0;
  t.after(() => {
    isWriting = false;
  });
  const clients = copies.map(async (member) => {
    const send = await connect(t, member, REDIS_PORT);
    for (; isWriting; await delay(WRITE_INTERVAL_MS)) {
      const value = String(sent++);
      if ((await send(`SADD ${KEY} ${value}`).catch(String)) !== '1') continue;
      acknowledged.push(value);
      const nowMs = performance.now();
      longestGapMs = Math.max(longestGapMs, nowMs - (lastWriteMs ?? nowMs));
      lastWriteMs = nowMs;
    }
  });
  async function waitForWrite(withinMs: number): Promise<void> {
    const before = acknowledged.length;
    await eventually({
      what: 'a write is acknowledged',
      withinMs,
      check: () => acknowledged.length > before || null,
    });
  }
  await waitForWrite(5_000);
  return {
    waitForWrite,
    async assertNoLoss() {
      await waitForWrite(5_000);
      for (const { redis } of copies)
        await waitForReply(
          redis,
          'INFO replication',
          /master_link_status:up|connected_slaves:[1-9]/,
        );
      isWriting = false;
      await Promise.all(clients);
      t.diagnostic(`${acknowledged.length} writes, longest gap ${Math.round(longestGapMs)} ms`);
      for (const { redis, pod } of copies) {
        await redis('READONLY');
        const countMissing = async () => {
          const stored = new Set((await redis(`SMEMBERS ${KEY}`)).split(','));
          return acknowledged.filter((value) => !stored.has(value)).length;
        };
        // A replica may lag. The assertion reports a loss, because the runner would repeat a missed deadline.
        await eventually({
          what: 'the copy is complete',
          withinMs: 5_000,
          check: async () => (await countMissing()) === 0 || null,
        }).catch(() => {});
        assert.equal(await countMissing(), 0, `${pod.name} has lost acknowledged writes`);
      }
    },
  };
}
