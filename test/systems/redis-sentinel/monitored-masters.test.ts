import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeFailover,
  parseMasters,
} from '../../../src/systems/redis-sentinel/status/monitored-masters.ts';

/** Returns an entry of `SENTINEL MASTERS` for a master that the sentinel has not marked as down. */
function listMaster(name: string, silentMs: number, downAfterMs = 5_000): string[] {
  return Object.entries({
    name,
    ip: '10.0.0.1',
    port: '6379',
    runid: 'abc',
    flags: 'master',
    'role-reported': 'master',
    'last-ok-ping-reply': String(silentMs),
    'down-after-milliseconds': String(downAfterMs),
    'num-other-sentinels': '2',
    quorum: '2',
  }).flat();
}

const listPrimaries = (entries: string[][]) =>
  describeFailover(parseMasters(entries) ?? []).primaries ?? [];

test('a master that is long overdue is lost, although a sentinel in TILT mode does not mark it', () => {
  const states = listPrimaries([
    listMaster('silent', 15_000),
    listMaster('answering', 900),
    listMaster('patient', 40_000, 60_000),
  ]).map(({ group, state }) => `${group} ${state}`);
  assert.deepEqual(states, ['silent lost', 'answering working', 'patient working']);
});

test('a lost master stays in the list of a sentinel that monitors more masters than the list holds', () => {
  const working = Array.from({ length: 99 }, (_, index) => listMaster(`db-${index}`, 0));
  const primaries = listPrimaries([...working, listMaster('last', 60_000)]);
  assert.equal(primaries.length, 64);
  assert.deepEqual(
    primaries.filter(({ state }) => state === 'lost').map(({ group }) => group),
    ['last'],
  );
});
