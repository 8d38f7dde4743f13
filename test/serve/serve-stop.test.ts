import assert from 'node:assert/strict';
import { request } from 'node:http';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Report } from '../../src/common/model/report.ts';
import { member, PEERS, POD, row } from '../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../agent/loop/pod.ts';
import { type AgentLog, followLog } from '../support/agent-log.ts';
import { buildProgram } from '../support/built-program.ts';

const built = buildProgram();

/** Returns the sockets of a leader that is connected to the given peers. */
function buildLeaderSockets(peers: readonly string[]) {
  const links = peers.map((peer, index) => row(`${POD}:2888`, `${peer}:${41_000 + index}`));
  return [...member(POD, 'leader'), ...links];
}

interface Agent {
  readonly log: AgentLog;
  get(path: string): Promise<{ readonly status: number; readonly body: string }>;
  report(): Promise<Report>;
  stop(): Promise<number | null>;
}

async function startSidecar(t: TestContext, root: string): Promise<Agent> {
  const members = [POD, ...PEERS].slice(0, 3).join();
  const child = built.start([
    ...['serve', '--proc', root, '--members', members, '--pod-ip', POD],
    ...['--settle', '0s', '--listen', '127.0.0.1:0'],
  ]);
  t.after(() => child.kill('SIGKILL'));
  const log = followLog(child);
  const { port } = await log.watching();
  const get = (path: string) =>
    new Promise<{ status: number; body: string }>((resolve, reject) => {
      const httpRequest = request({ host: '127.0.0.1', port, path, agent: false });
      httpRequest.on('error', reject);
      httpRequest.on('response', (response) => {
        let body = '';
        response.setEncoding('utf8').on('data', (chunk: string) => {
          body += chunk;
        });
        response.on('end', () => resolve({ status: response.statusCode ?? 0, body }));
      });
      httpRequest.end();
    });
  return {
    log,
    get,
    report: async () => JSON.parse((await get('/api/v1/report')).body),
    async stop() {
      child.kill('SIGTERM');
      return (await log.ended()).code;
    },
  };
}

async function waitForVotes(agent: Agent, votes: number): Promise<void> {
  while ((await agent.report()).quorum.votes !== votes) await delay(50);
}

test('a stop is delayed and reported while a voter is missing, then released', async (t) => {
  const pod = createFakeProcDirectory(t, buildLeaderSockets(PEERS.slice(0, 1)));
  const agent = await startSidecar(t, pod.root);
  await waitForVotes(agent, 2);
  const asked = agent.get('/stop-allowed?wait=60s');
  while ((await agent.report()).stopping?.state !== 'held') await delay(20);
  assert.match((await agent.get('/metrics')).body, /^quorum_probe_stopping\{state="held"\} 1$/m);
  pod.shows(buildLeaderSockets(PEERS.slice(0, 2)));
  const answer = await asked;
  assert.deepEqual([answer.status, answer.body.slice(0, 8)], [200, 'allowed:']);
  const { stopping } = await agent.report();
  assert.equal(stopping?.state, 'going');
  const events: { transitions: { kind: string; from: string; to: string }[] } = JSON.parse(
    (await agent.get('/api/v1/events')).body,
  );
  const stops = events.transitions.filter(({ kind }) => kind === 'stopping');
  assert.deepEqual(
    stops.map(({ from, to }) => `${from} ${to}`),
    ['none held', 'held going'],
  );
  await agent.log.until(({ kind, to }) => kind === 'stopping' && to === 'going');
  const logged = agent.log.lines.filter(({ kind }) => kind === 'stopping').map(({ to }) => to);
  assert.deepEqual(logged, ['held', 'going']);
});

test('a delayed stop gets a response at its timeout, or immediately when the probe shuts down', async (t) => {
  const pod = createFakeProcDirectory(t, buildLeaderSockets(PEERS.slice(0, 1)));
  const agent = await startSidecar(t, pod.root);
  await waitForVotes(agent, 2);
  const { status, body } = await agent.get('/stop-allowed?wait=500ms');
  assert.equal(status, 503);
  assert.match(body, /^timed-out: the server could not be stopped safely within 0\.5 s: /);
  const held = agent.get('/stop-allowed?wait=60s');
  while (!(await agent.report()).stopping) await delay(20);
  await delay(0);
  const code = agent.stop();
  const last = await held;
  assert.equal(last.status, 503);
  assert.match(last.body, /^given-up: the quorum-probe sidecar is shutting down/);
  assert.equal(await code, 0);
});
