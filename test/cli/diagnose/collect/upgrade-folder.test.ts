import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { savedEnsembleDataSchema } from '../../../../src/cli/diagnose/collect/collection.ts';
import {
  anyFolderSchema,
  upgradeFolder,
} from '../../../../src/cli/diagnose/collect/upgrade-folder.ts';
import { createServerStatus } from '../../../../src/common/model/server-status.ts';

function readIndex(name: string) {
  const archive = join(import.meta.dirname, `../../../fixtures/saved/${name}.tar.gz`);
  const text = execFileSync('tar', ['-xzOf', archive, '--wildcards', '*collection.json']);
  return JSON.parse(text.toString());
}

function upgrade(index: unknown) {
  return upgradeFolder(anyFolderSchema.parse(index), null);
}

test('an upgraded folder has the present format, and a second upgrade changes nothing', () => {
  for (const name of [
    'probes-crashing',
    'heap-exit-code-zero',
    'redis-memory-full-no-login',
    'bad-aof',
  ]) {
    const upgraded = upgrade(readIndex(name));
    assert.deepEqual(savedEnsembleDataSchema.parse(upgraded), upgraded, name);
    assert.deepEqual(upgrade(upgraded), upgraded, name);
  }
});

test('a saved status loses its failover command, and blocksWrites becomes a refusal', () => {
  const index = readIndex('bad-aof');
  const failover = { activity: null, ports: [] };
  const status = createServerStatus('serving', { warning: 'it is full', failover });
  index.pods[0].server = {
    status: { ...status, blocksWrites: true, failover: { ...failover, command: 'FAILOVER' } },
    consecutive: 1,
    stalledMs: 0,
    isCommitting: false,
  };
  assert.deepEqual(upgrade(index).pods[0]?.server?.status, {
    ...status,
    refusal: 'writes-refused',
  });
});

test('without details, a pod in which only a sidecar fails does not count as stopped', () => {
  const index = readIndex('probes-crashing');
  const stopped = { kind: 'failed', why: 'not-running', reason: 'no container runs' };
  for (const [container, role, why] of [
    ['quorum-probe', 'sidecar', 'unreadable'],
    ['zookeeper', 'server', 'not-running'],
  ]) {
    index.pods[0].facts.troubles = [`${container}: CrashLoopBackOff`];
    index.pods[0].reads = [stopped, stopped];
    const { details, reads } = upgrade(index).pods[0] ?? assert.fail();
    assert.deepEqual(
      details.containers.map((one) => [one.role, one.reason]),
      [[role, 'CrashLoopBackOff']],
    );
    assert.equal(details.areEventsUnread, true);
    assert.deepEqual(reads, [
      { ...stopped, why },
      { ...stopped, why },
    ]);
  }
});

test('a folder that lacks the command to resume an update gets the default strategy', () => {
  const index = readIndex('bad-aof');
  assert.equal(index.changes.set.resumeCommand, undefined);
  assert.match(upgrade(index).changes?.set?.resumeCommand ?? '', /^kubectl patch .*RollingUpdate/);
});
