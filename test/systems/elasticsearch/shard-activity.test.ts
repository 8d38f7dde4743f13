import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createHttpAdapter } from '../../../src/agent/evidence/server/http.ts';
import { elasticsearch } from '../../../src/systems/elasticsearch/profile.ts';
import {
  queryStatus,
  serveHttp,
  serveResponses,
} from '../../agent/evidence/server/fake-servers.ts';
import { readShardHealth, THREE_VOTERS, WITH_MASTER, WITHOUT_MASTER } from './shard-health.ts';

async function queryWithHealth(t: TestContext, system: string, health: string) {
  const responses = {
    '/_cluster/state/master_node': WITH_MASTER,
    '/_cluster/state/metadata/*,-*': THREE_VOTERS,
    '/_cluster/health': health,
  };
  return await queryStatus(system, await serveResponses(t, responses));
}

for (const system of ['elasticsearch', 'opensearch']) {
  const yellow = readShardHealth(system, 'yellow');

  test(`${system} may stop if its unassigned replicas cannot be assigned`, async (t) => {
    const { state, stopRisk, unreadStopRisk } = await queryWithHealth(t, system, yellow);
    assert.deepEqual([state, stopRisk, unreadStopRisk], ['serving', null, undefined]);
  });

  for (const [situation, health, risk] of [
    ['shards initialize', readShardHealth(system, 'initializing'), /initializing/],
    ['a node has rejoined without its shards', readShardHealth(system, 'delayed'), /delayed/],
    ['shards relocate', yellow.replace('"relocating_shards":0', '"relocating_shards":10'), /reloc/],
    ['a fetch is in flight', yellow.replace('_fetch":0', '_fetch":3'), /searching/],
    [
      'the master has pending tasks',
      yellow.replace('200', '408').replace('"timed_out":false', '"timed_out":true'),
      /pending tasks/,
    ],
    ['the user lacks a privilege', '403 {"error":{"type":"security_exception"}}', /privilege/],
    ['the master is lost', '503 {"error":{"type":"master_not_discovered_exception"}}', /returned/],
    ['a counter is missing', yellow.replace('"initializing_shards":0,', ''), /returned/],
    ['the response is not JSON', '200 <html>', /returned/],
  ] as const) {
    test(`${system} serves but must not stop if ${situation}`, async (t) => {
      const {
        state,
        warning,
        stopRisk,
        unreadStopRisk,
        isStopRiskRoutine = false,
      } = await queryWithHealth(t, system, health);
      assert.deepEqual([state, warning], ['serving', null]);
      assert.match(stopRisk ?? unreadStopRisk ?? '', risk);
      assert.equal(isStopRiskRoutine, situation === 'shards relocate');
    });
  }
}

test('a node serves but must not stop if the health request gets no response', async (t) => {
  const port = await serveHttp(t, ({ url = '' }, response) => {
    if (!url.startsWith('/_cluster/health')) response.end(WITH_MASTER.slice(4));
  });
  const { state, unreadStopRisk } = await queryStatus('elasticsearch', port, { timeoutMs: 2_000 });
  assert.equal(state, 'serving');
  assert.match(unreadStopRisk ?? '', /returned/);
});

test('the health request is cached, and is sent only while the node has a master', async (t) => {
  let state = WITH_MASTER;
  let nowMs = 0;
  const sentAtMs: number[] = [];
  const port = await serveHttp(t, ({ url = '' }, response) => {
    if (url.startsWith('/_cluster/health')) sentAtMs.push(nowMs);
    response.writeHead(Number(state.slice(0, 3))).end(state.slice(4));
  });
  assert.equal(elasticsearch.status?.protocol, 'http');
  const adapter = createHttpAdapter(elasticsearch.status, () => nowMs);
  t.after(() => adapter.close?.());
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 10_000 };
  for (; nowMs <= 6_000; nowMs += 2_000) await adapter.query(target);
  for (state of [WITHOUT_MASTER, '503 OpenSearch Security not initialized.']) {
    nowMs += 60_000;
    assert.equal((await adapter.query(target)).status.stopRisk, null);
  }
  assert.deepEqual(sentAtMs, [0, 6_000]);
});
