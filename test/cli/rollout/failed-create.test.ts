import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kubectl } from '../../../src/cli/kubectl/kubectl.ts';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { executeRollout } from '../../../src/cli/rollout/execute.ts';
import { createFakeDependencies, loadCapturedCluster } from '../diagnose/fake-cluster.ts';
import { ADDRESSES } from '../scan/captures.ts';
import { buildCluster } from './fake-rollout.ts';

function createEvent(reason: string, message: string, minute: number): object {
  const involvedObject = { kind: 'StatefulSet', name: 'zookeeper' };
  const lastTimestamp = `2026-11-26T00:0${minute}:00Z`;
  return { kind: 'Event', involvedObject, reason, message, lastTimestamp };
}

const MESSAGE = 'create Pod zookeeper-0 in StatefulSet zookeeper failed error: exceeded quota';
const FAILED = createEvent('FailedCreate', MESSAGE, 1);

/** Runs a rollout whose first evicted pod never returns. Resolves to its lines and the error. */
async function runUntilTimeout(events: readonly object[] | string): Promise<string[]> {
  const members = Object.values(loadCapturedCluster('none-basic', 'healthy', 'healthy').pods).map(
    (member, at) => ({ ...member, address: ADDRESSES[at] ?? '' }),
  );
  const { objects, pods } = buildCluster({ listMembers: () => members });
  const cluster = { pods, objects };
  const dependencies = createFakeDependencies(cluster, [], []);
  const run: Kubectl['run'] = (command, limits) => {
    if (command[0] !== 'create') return dependencies.kubectl.run(command, limits);
    cluster.objects = { ...objects, events, pods: objects['pods']?.slice(1) ?? [] };
    return Promise.resolve({ kind: 'ok', out: Buffer.alloc(0) });
  };
  const settings = await readRolloutArguments(['sts/zookeeper', '--yes', '--timeout=20s']);
  const kubectl = { ...dependencies.kubectl, run };
  const lines: string[] = [];
  await executeRollout(settings, {
    ...dependencies,
    cluster: createRolloutClusterClient(settings, { ...dependencies, kubectl }),
    confirm: () => Promise.resolve(true),
    print: (line) => lines.push(line),
  }).catch((error: unknown) => lines.push(String(error)));
  return lines;
}

test('the FailedCreate event is shown long before the timeout, and in its message', async () => {
  const [waiting = '', timeout = ''] = (await runUntilTimeout([FAILED])).slice(-2);
  const reason = `zookeeper-0 cannot be created (FailedCreate: ${MESSAGE})`;
  assert.equal(waiting.replace(/^\[0:0\d\] /, ''), `Waiting: ${reason}`);
  assert.ok(timeout.includes(`timed out after 20 s: ${reason}`), timeout);
});

test('an outdated event or a missing permission leaves the plain message', async () => {
  const created = 'create Pod zookeeper-0 in StatefulSet zookeeper successful';
  for (const events of [
    [FAILED, createEvent('SuccessfulCreate', created, 2)],
    'Error from server (Forbidden): events is forbidden',
  ]) {
    const lines = await runUntilTimeout(events);
    assert.match(lines.at(-1) ?? '', /timed out .*zookeeper-0 has not been created yet/);
    assert.doesNotMatch(lines.join('\n'), /FailedCreate|forbidden/);
  }
});

test('of two events in the same second, the later one explains the missing pod', async () => {
  const later = createEvent('FailedCreate', MESSAGE.replace('exceeded quota', 'PodSecurity'), 1);
  assert.match((await runUntilTimeout([FAILED, later])).at(-1) ?? '', /timed out .*PodSecurity/);
});
