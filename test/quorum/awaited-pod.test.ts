import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswer, PodIdentity } from '../../src/model/names.ts';
import type { Socket } from '../../src/model/socket.ts';
import { type OtherMember, selectAwaitedPod } from '../../src/quorum/readiness.ts';
import { member, row } from '../links/rows.ts';
import { published, unpublished } from './observation.ts';
import { listByName, type ScanSequence, startScans } from './scans.ts';

const MINUTE = 60_000;

function others(...gone: readonly (number | null)[]): OtherMember[] {
  return gone.map((goneSinceMs, at) => ({ name: `zk-${at + 1}`, hasVote: true, goneSinceMs }));
}

test('a missing pod is awaited for as long as the others are no majority', () => {
  assert.equal(selectAwaitedPod(others(0, null), 2, 60 * MINUTE), 'zk-1');
  assert.equal(selectAwaitedPod(others(0, 0), 2, 60 * MINUTE), 'zk-1');
  assert.equal(selectAwaitedPod(others(null, null, 0, 0), 3, 60 * MINUTE), 'zk-3');
});

test('a missing pod that the others can do without is awaited for two minutes', () => {
  const five = others(null, null, null, 0);
  assert.equal(selectAwaitedPod(five, 3, 2 * MINUTE - 1), 'zk-4');
  assert.equal(selectAwaitedPod(five, 3, 2 * MINUTE), null);
});

test('nobody is awaited while all may be there, however few they are', () => {
  assert.equal(selectAwaitedPod(others(null, null), 2, 0), null);
  assert.equal(selectAwaitedPod([], 1, 0), null);
});

test('a missing observer is awaited too, and is none of those that could make a majority', () => {
  const [first, second, third] = others(null, null, 0);
  const observer = { name: 'observer', hasVote: false, goneSinceMs: 0 };
  assert.equal(
    selectAwaitedPod(
      [first, second, observer].flatMap((one) => one ?? []),
      2,
      0,
    ),
    'observer',
  );
  const present = { ...observer, goneSinceMs: null };
  const both = [first, present, third].flatMap((one) => one ?? []);
  assert.equal(selectAwaitedPod(both, 2, 60 * MINUTE), 'zk-3');
});

const IDENTITY: PodIdentity = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
};
const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'] as const;
const LOOKING = member(ADDRESSES[0], 'other');
const LEARNER = [...LOOKING, row(`${ADDRESSES[0]}:40000`, `${ADDRESSES[1]}:2888`)];

function probe(bootstrap = false): ScanSequence {
  return startScans({
    ensemble: listByName('zk-0.zk', 'zk-1.zk', 'zk-2.zk'),
    podName: 'zk-0',
    identity: IDENTITY,
    bootstrap,
  });
}

/** What DNS says of each pod; `denied` since then. */
type Said = 'published' | 'unpublished' | { readonly deniedSinceMs: number };

function answered(nowMs: number, said: readonly Said[]): ReadonlyMap<string, DnsAnswer> {
  return new Map(
    said.map((one, at) => {
      const answer =
        one === 'published'
          ? published(nowMs, ADDRESSES[at] ?? '')
          : { ...unpublished(nowMs, 0), ...(typeof one === 'string' ? {} : one) };
      return [`zk-${at}.zk`, answer];
    }),
  );
}

function look(zk: ScanSequence, nowMs: number, rows: readonly Socket[], ...said: readonly Said[]) {
  return zk.scan(nowMs, rows, { names: answered(nowMs, said), podAddresses: [ADDRESSES[0]] });
}

const GONE = { deniedSinceMs: 0 };

test('the first pod of a set is ready until the second exists, and says what it waits for', () => {
  const zk = probe();
  assert.equal(look(zk, 0, LOOKING, 'published', GONE, GONE).ready, false);
  const { ready, bootstrap, verdict, readiness } = look(
    zk,
    3_000,
    LOOKING,
    'published',
    GONE,
    GONE,
  );
  assert.deepEqual([ready, bootstrap, verdict], [true, true, 'degraded']);
  assert.equal(readiness.by, 'missing-pod');
  assert.match(readiness.reason, /zk-1\.zk does not exist, and its StatefulSet creates it only/);
  assert.equal(look(zk, 6_000, LOOKING, 'published', 'published', GONE).ready, true);
  assert.equal(look(zk, 9_000, LOOKING, 'published', 'published', 'published').ready, false);
});

test('it does not end while the quorum that the second pod made settles', () => {
  const zk = probe();
  for (let nowMs = 0; nowMs < 60_000; nowMs += 1_000) {
    const rows = nowMs < 20_000 ? LOOKING : LEARNER;
    const { ready } = look(zk, nowMs, rows, 'published', 'published', GONE);
    assert.equal(ready, nowMs >= 2_000, `at ${nowMs} ms`);
  }
  const { readiness, verdict } = zk.last().report;
  assert.deepEqual([readiness.by, verdict], ['settled', 'healthy']);
});

const NOT_MISSING: readonly (readonly [string, readonly Said[]])[] = [
  ['DNS only has no address for it', ['published', 'unpublished', 'unpublished']],
  ["DNS does not know this pod's own name either", [GONE, GONE, GONE]],
  ['DNS denied it in one look alone', ['published', { deniedSinceMs: 59_000 }, 'published']],
];

for (const [what, said] of NOT_MISSING) {
  test(`a pod may be there while ${what}`, () => {
    assert.equal(look(probe(), 60_000, LOOKING, ...said).ready, false);
  });
}

test('what DNS said last is soon no word any more', () => {
  const zk = probe();
  const names = answered(3_000, ['published', GONE, GONE]);
  const seen = { names, podAddresses: [ADDRESSES[0]] };
  assert.equal(zk.scan(13_000, LOOKING, seen).ready, true);
  assert.equal(zk.scan(13_001, LOOKING, seen).ready, false);
});

test('a member whose ports do not listen is not ready for anybody', () => {
  const [client] = LOOKING;
  assert.equal(look(probe(), 60_000, [], 'published', GONE, GONE).ready, false);
  assert.equal(look(probe(), 60_000, client ? [client] : [], 'published', GONE, GONE).ready, false);
});

test('with the bootstrap rule a name without an address may be that of a pod that is not ready', () => {
  assert.equal(look(probe(true), 60_000, LOOKING, 'published', GONE, GONE).ready, false);
});
