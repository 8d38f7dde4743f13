/** Runs the built `rollout` against Elasticsearch and OpenSearch while their recoveries are throttled. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFile, readdir, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as z from 'zod';
import { eventually } from '../../../support/eventually.ts';
import { waitForExit } from '../../../support/programs.ts';
import { AGENT_PORT, stageAgent } from '../harness/agent.ts';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { serveStatefulSet } from '../harness/kubectl-server.ts';
import type { Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type Place, runInPod, type System, waitUntil } from '../harness/system.ts';
import { fetchElasticsearch } from '../systems/elasticsearch/elasticsearch.ts';
import { fetchOpenSearch } from '../systems/opensearch/opensearch.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

const DATA_NODES = 3;
const DOCUMENTS = 300;
/** Random bytes do not compress, so a node needs about 20 s for its two shards at `RECOVERY_RATE`. */
const DOCUMENT_BYTES = 4_000;
const RECOVERY_RATE = '40kb';
const REQUEST_TIMEOUT_SECONDS = 30;

const shardsSchema = z.array(z.object({ index: z.string(), state: z.string() }));
const healthSchema = z.object({ status: z.string(), number_of_nodes: z.number() });

/** Sends a request to a node, and returns the JSON response. `body` is an argument of curl. */
async function send(node: Place, method: string, path: string, body?: string): Promise<unknown> {
  const data =
    body === undefined ? [] : ['--header', 'content-type: application/json', '--data-binary', body];
  const url = `http://${node.pod.address}:9200/${path}`;
  const command = ['curl', '--silent', '--fail', '--request', method, ...data, url];
  const response = await runInPod(node, command, REQUEST_TIMEOUT_SECONDS);
  assert.ok(response !== null, `${method} ${path} failed on ${node.pod.name}`);
  return JSON.parse(response);
}

async function listShardStates(node: Place, index: string): Promise<string[]> {
  const shards = shardsSchema.parse(await send(node, 'GET', '_cat/shards?format=json'));
  return shards
    .filter((shard) => shard.index === index)
    .map(({ state }) => state)
    .sort();
}

async function readHealth(node: Place, query = ''): Promise<z.infer<typeof healthSchema>> {
  return healthSchema.parse(await send(node, 'GET', `_cluster/health${query}`));
}

/** Counts the documents in the available shards. It waits if the cluster is electing a master. */
async function countDocuments(node: Place, nodes: number): Promise<number> {
  await waitUntil(`the cluster has ${nodes} nodes`, async () => {
    return (await readHealth(node, '?wait_for_events=languid')).number_of_nodes === nodes;
  });
  return z.object({ count: z.number() }).parse(await send(node, 'GET', 'documents/_count')).count;
}

/**
 * Creates the index `documents` with one replica, and the index `yellow` with more replicas than the
 * nodes can hold. Returns the UUID of the first.
 */
async function createIndices(node: Place): Promise<string> {
  const put = (path: string, body: object) => send(node, 'PUT', path, JSON.stringify(body));
  const delay = { 'unassigned.node_left.delayed_timeout': '20s' };
  await put('documents', {
    settings: { number_of_shards: DATA_NODES, number_of_replicas: 1, ...delay },
    mappings: { enabled: false },
  });
  await put('yellow', {
    settings: { number_of_shards: 1, number_of_replicas: DATA_NODES, ...delay },
  });
  const file = join(node.directory, 'documents.ndjson');
  const lines = Array.from({ length: DOCUMENTS }, () => {
    return `{"index":{}}\n{"text":"${randomBytes(DOCUMENT_BYTES).toString('base64')}"}\n`;
  });
  await writeFile(file, lines.join(''));
  await readHealth(node, '/documents?wait_for_status=green');
  await send(node, 'POST', 'documents/_bulk?refresh=true', `@${file}`);
  await send(node, 'POST', '_flush');
  await put('_cluster/settings', {
    persistent: { 'indices.recovery.max_bytes_per_sec': RECOVERY_RATE },
  });
  const indices = await send(node, 'GET', '_cat/indices/documents?format=json&h=uuid');
  return z.tuple([z.object({ uuid: z.string() })]).parse(indices)[0].uuid;
}

/** The throttle applies only to copying files, which a node skips if it still has its shards. */
async function removeIndexFiles({ directory }: Place, uuid: string): Promise<void> {
  const paths = await readdir(join(directory, 'data'), { recursive: true });
  for (const path of paths.filter((each) => basename(each) === uuid))
    await rm(join(directory, 'data', path), { recursive: true });
}

/** A port-forward connects to loopback, on which the lab's nodes do not listen by default. */
function listenOnAllAddresses(system: System): System {
  return {
    ...system,
    async prepare(node) {
      await system.prepare(node);
      const file = join(node.directory, 'config', `${system.profile}.yml`);
      await appendFile(file, 'http.host: 0.0.0.0\n');
    },
  };
}

/** Waits until a restarted node has joined and its shards recover, and checks the sidecars then. */
async function assertSidecarsHoldStops(ensemble: Ensemble, node: Place): Promise<void> {
  await eventually({
    what: 'the ready sidecars hold a stop during a recovery',
    withinMs: 120_000,
    async check() {
      const url = `http://${node.pod.address}:${AGENT_PORT}/stop-allowed`;
      const answer = (await runInPod(node, ['curl', '--silent', url])) ?? '';
      const isHeld = /^held: shards are still (?:initializing|relocating)/.test(answer);
      const areReady = ensemble.watch.states.every(({ readyz }) => readyz === 200);
      return (isHeld && areReady) || null;
    },
  });
}

async function testRollout(t: TestContext, system: System): Promise<void> {
  const ensemble = await startEnsemble(listenOnAllAddresses(system), ['--ask=server']);
  t.after(() => ensemble.stop());
  const members = ensemble.members.slice(-DATA_NODES);
  const [first] = members;
  assert.ok(first);
  const uuid = await createIndices(first);
  assert.equal(await countDocuments(first, system.size), DOCUMENTS);

  const evicted: Member[] = [];
  let holding = Promise.resolve();
  const kubectl = await serveStatefulSet(t, {
    name: system.profile,
    members,
    async replace(member) {
      const other = members.find((each) => each !== member);
      assert.ok(other);
      const [documents, yellow] = await Promise.all([
        listShardStates(other, 'documents'),
        listShardStates(other, 'yellow'),
      ]);
      assert.deepEqual(documents, Array(2 * DATA_NODES).fill('STARTED'));
      assert.deepEqual(yellow, [...Array(DATA_NODES).fill('STARTED'), 'UNASSIGNED']);
      evicted.push(member);
      await member.server.stop();
      assert.equal(await countDocuments(other, system.size - 1), DOCUMENTS);
      await removeIndexFiles(member, uuid);
      await member.server.start();
      if (evicted.length === 1) holding = assertSidecarsHoldStops(ensemble, other);
    },
  });

  const program = join(await stageAgent(), 'dist', 'main.js');
  const args = [program, 'rollout', `statefulset/${system.profile}`, '--yes', '--timeout=5m'];
  const rollout = spawn(process.execPath, args, { env: kubectl.environment });
  let output = '';
  for (const stream of [rollout.stdout, rollout.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  try {
    assert.equal(await Promise.race([waitForExit(rollout), kubectl.failure]), 0);
  } finally {
    rollout.kill();
    t.diagnostic(output);
  }
  assert.deepEqual(
    members.map((member) => evicted.filter((each) => each === member).length),
    [1, 1, 1],
  );
  assert.equal(await countDocuments(first, system.size), DOCUMENTS);
  assert.equal((await readHealth(first, '/yellow')).status, 'yellow');
  // Without this wait, the recoveries would have been too short to test anything.
  assert.match(output, /cannot stop safely: shards are still initializing/);
  await holding;
}

test('rollout waits for the shards of three Elasticsearch nodes', { skip }, async (t) => {
  await testRollout(t, await fetchElasticsearch());
});

test('rollout waits for the shards of OpenSearch nodes that only hold data', {
  skip,
}, async (t) => {
  await testRollout(t, await fetchOpenSearch({ dataNodes: DATA_NODES }));
});
