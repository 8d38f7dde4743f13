import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import type { LimitName } from '../extended/safety/limits.ts';

/** The words with which the manual tells users about each limit. A new limit does not compile without an entry. */
const WORDING: Readonly<Record<LimitName, RegExp>> = {
  'fault-just-before-stop': /new fault can take/,
  'no-peer-reports': /The other sidecars/,
  'syncing-without-status': /syncing members/,
  'election-without-status': /election in etcd/,
  'shards-without-status': /Redis masters/,
  'racks-without-status': /Cassandra nodes in other StatefulSets/,
  'weights-not-readable': /weights or groups/,
  'data-not-comparable': /diverged data/,
  'voters-not-readable': /reports its voters only after it has served/,
  'election-port-firewall': /blocked election port/,
  'partition-between-followers': /partition between followers/,
  'concurrent-rollouts-without-patch': /permission to patch the StatefulSet/,
};

test('the manual describes every limit that the safety simulation excuses', () => {
  const chapters = readPage('deploy/LIMITS.md').split(/^## /m);
  const text =
    chapters.find((chapter) => chapter.startsWith('Restarts\n'))?.replaceAll(/\s+/g, ' ') ?? '';
  const undocumented = Object.entries(WORDING).filter(([, wording]) => !wording.test(text));
  assert.deepEqual(undocumented, []);
});
