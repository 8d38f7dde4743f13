/** Counts the lines that a real server logs because of a sidecar without settings. */
import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { getField } from '../../../../../src/common/util/pure/json-fields.ts';
import { AGENT_PORT, stageAgent, startAgent } from '../../harness/agent.ts';
import { type Credentials, writeCredentials } from '../../harness/credentials.ts';
import { createFabric } from '../../harness/fabric.ts';
import { createMembers, getMember, type Member } from '../../harness/members.ts';
import { checkRequirements, type Requirement } from '../../harness/requirements.ts';
import { type Place, runInPod, type System, waitUntil } from '../../harness/system.ts';

const MINUTE_MS = 60_000;
/** A server has finished starting if it has logged nothing for this long. */
const SILENCE_MS = 10_000;
/** A single Elasticsearch node and a Kafka controller log these lines periodically, also without a sidecar. */
const UNRELATED = /fully-formed single-node cluster|EventPerformanceMonitor/;

export interface Case {
  readonly title: string;
  readonly needs: readonly Requirement[];
  readonly define: (label: string, credentials: Credentials) => System | Promise<System>;
  /** Set this if a single server keeps logging that it is alone. Only the first one gets a sidecar. */
  readonly needsPeers?: boolean;
  /** The sidecar's arguments, if the ports do not identify the system. */
  readonly args?: readonly string[];
  /** The port that the server opens last. */
  readonly port: number;
  /** Configures the running server, or starts its clients. */
  readonly prepare?: (member: Member) => unknown;
  readonly state: string;
  /** The limits for the sidecar's first minute, and for its second one. */
  readonly maxLines: readonly [number, number];
}

async function readLogs({ directory }: Place): Promise<string[][]> {
  const names = (await readdir(directory)).filter((name) => /(?<!^agent)\.log$/.test(name));
  const texts = await Promise.all(names.map((name) => readFile(join(directory, name), 'utf8')));
  return texts.map((text) =>
    text
      .split('\n')
      .slice(0, -1)
      .filter((line) => !UNRELATED.test(line)),
  );
}

async function readLinesDuring(place: Place, durationMs: number): Promise<string[]> {
  const before = await readLogs(place);
  await sleep(durationMs);
  return (await readLogs(place)).flatMap((lines, index) => lines.slice(before[index]?.length));
}

async function readReport(place: Place): Promise<unknown> {
  const url = `http://127.0.0.1:${AGENT_PORT}/api/v1/report`;
  return JSON.parse((await runInPod(place, ['curl', '--silent', url], 30)) ?? 'null');
}

async function measure(t: TestContext, label: string, one: Case): Promise<void> {
  const system = await one.define(label, await writeCredentials(t, label, null));
  const code = await stageAgent();
  const fabric = await createFabric(label, one.needsPeers ? system.size : 1);
  t.after(() => fabric.remove());
  const members = await createMembers({ ...system, label }, fabric, {
    mesh: undefined,
    startSidecar: ({ directory, pod }) => startAgent(code, directory, pod, one.args ?? []),
  });
  const member = getMember({ members }, 0);
  for (const { server } of members) await server.start();
  if (one.needsPeers) await system.form?.(members);
  const listener = new RegExp(`:${one.port.toString(16).padStart(4, '0')} 0+:0000 0A`, 'i');
  await waitUntil('the server listens', async () => listener.test(await member.socketTables()));
  await one.prepare?.(member);
  await waitUntil(
    'the server has finished starting',
    async () => (await readLinesDuring(member, SILENCE_MS)).length === 0,
  );
  await member.agent.start();
  const first = await readLinesDuring(member, MINUTE_MS);
  // A command can fall on both ends of a whole minute.
  const second = await readLinesDuring(member, MINUTE_MS - 500);
  t.diagnostic(`${one.title}: ${first.length} lines in minute 1, ${second.length} in minute 2`);
  const report = await readReport(member);
  assert.equal(getField(report, 'asked', 'server', 'state'), one.state, JSON.stringify(report));
  assert.ok(first.length <= one.maxLines[0], first.join('\n'));
  assert.ok(second.length <= one.maxLines[1], second.join('\n'));
}

export async function describeServerLogs(
  cases: readonly Case[],
  concurrency: number,
): Promise<void> {
  const skips = await Promise.all(cases.map(({ needs }) => checkRequirements(needs)));
  describe('a sidecar without settings causes few log lines', { concurrency }, () => {
    for (const [index, one] of cases.entries())
      it(one.title, { skip: skips[index] ?? false }, (t) => measure(t, `logs${index}`, one));
  });
}
