import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { sampleServerStatus } from '../../../../src/agent/evidence/server/sample.ts';
import { isServerFaultUnconfirmed } from '../../../../src/agent/quorum/local/server-faults.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { scanOnce } from '../../quorum/scans.ts';
import { LEADER } from '../../quorum/zookeeper-rows.ts';
import { serveTcp } from './fake-servers.ts';

function formatSrvr(outstanding: number, zxid: number): string {
  return `Zookeeper version: 3.8.0-11, built on 2022\nLatency min/avg/max: 0/0.5/10\nReceived: 10\nSent: 9\nConnections: 1\nOutstanding: ${outstanding}\nZxid: 0x10000000${zxid}\nMode: leader\nNode count: 5\n`;
}

/** Samples a server as `scan` does. The server never responds if `respond` is null. */
async function sample(t: TestContext, respond: (() => string) | null) {
  const port = await serveTcp(t, (socket) =>
    socket.once('data', () => respond && socket.end(respond())),
  );
  let nowMs = 0;
  const { history } = await sampleServerStatus(
    zookeeper,
    { host: '127.0.0.1', port, timeoutMs: respond === null ? 50 : 30_000 },
    {
      clock: () => nowMs,
      delay: async (ms) => {
        nowMs += ms;
      },
      srvrOnly: true,
      needsAnother: isServerFaultUnconfirmed,
    },
  );
  const { quorum } = scanOnce(LEADER, {}, { queryResults: { server: history } });
  return { requests: history.consecutive, fault: quorum.fault };
}

test('a server without pending requests is queried once', async (t) => {
  assert.deepEqual(await sample(t, () => formatSrvr(0, 1)), { requests: 1, fault: undefined });
});

test('a busy server that commits is queried twice', async (t) => {
  let zxid = 0;
  assert.deepEqual(await sample(t, () => formatSrvr(5, zxid++)), { requests: 2, fault: undefined });
});

test('stalled commits are confirmed by further requests', async (t) => {
  assert.deepEqual(await sample(t, () => formatSrvr(5, 1)), {
    requests: 4,
    fault: 'commits-stalled',
  });
});

test('a hang is confirmed by further requests', async (t) => {
  assert.deepEqual(await sample(t, null), { requests: 3, fault: 'hung' });
});

test('a server that stops serving between two requests is not reported as serving', async (t) => {
  const responses = [formatSrvr(5, 1)];
  const respond = () =>
    responses.pop() ?? 'This ZooKeeper instance is not currently serving requests\n';
  assert.equal((await sample(t, respond)).fault, 'not-serving');
});
