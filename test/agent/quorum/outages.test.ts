import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_OUTAGES, recordConditions } from '../../../src/agent/quorum/outages.ts';

type Phase = readonly ['lost' | 'blocked' | 'working', seconds: number];

/** Lists each change of the reported outage with its second. */
function listChanges(phases: readonly Phase[]): string[] {
  const changes: string[] = [];
  let outages = NO_OUTAGES;
  for (const [second, state] of phases.flatMap(([one, n]) => Array(n).fill(one)).entries()) {
    const next = recordConditions(outages, second * 1_000, {
      isQuorumLost: state === 'lost',
      isInterrupted: state === 'lost',
      blockedBy: state === 'blocked' ? 'no-primary' : null,
    });
    if (next.reported.join() !== outages.reported.join())
      changes.push(`${next.reported.join() || 'none'} at ${second}`);
    outages = next;
  }
  return changes;
}

test('an outage that changes its condition keeps its time, and is reported once', () => {
  assert.deepEqual(
    listChanges([
      ['lost', 40],
      ['blocked', 40],
      ['lost', 10],
      ['working', 200],
    ]),
    ['writes at 60', 'none at 90'],
  );
  assert.deepEqual(
    listChanges([
      ['blocked', 40],
      ['lost', 40],
      ['working', 200],
    ]),
    ['quorum at 60', 'none at 80'],
  );
});

test('a short failure at the end of a long outage is no outage of another kind', () => {
  assert.deepEqual(
    listChanges([
      ['lost', 200],
      ['blocked', 5],
      ['working', 200],
    ]),
    ['quorum at 60', 'none at 205'],
  );
  assert.deepEqual(
    listChanges([
      ['blocked', 200],
      ['lost', 5],
      ['working', 200],
    ]),
    ['writes at 60', 'none at 205'],
  );
});

test('a failover that passes through both conditions within a minute is no outage', () => {
  assert.deepEqual(
    listChanges([
      ['lost', 25],
      ['blocked', 25],
      ['working', 200],
    ]),
    [],
  );
});
