import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { runInLanes } from './lanes.ts';

test('the next item starts as soon as any lane is free, and each item runs once', async () => {
  const finished = new EventEmitter();
  const started: string[] = [];
  const results = runInLanes(['a', 'b', 'c'], 2, async (item) => {
    started.push(item);
    await once(finished, item);
    return item.toUpperCase();
  });
  await setImmediate();
  assert.deepEqual(started, ['a', 'b']);
  finished.emit('b');
  await setImmediate();
  assert.deepEqual(started, ['a', 'b', 'c']);
  finished.emit('a');
  finished.emit('c');
  assert.deepEqual(Object.fromEntries(await results), { a: 'A', b: 'B', c: 'C' });
});

test('a number of lanes that would run nothing is an error', async () => {
  for (const atOnce of [0, 0.5, Number.NaN])
    await assert.rejects(runInLanes(['a'], atOnce, Promise.resolve), /--at-once/);
});
