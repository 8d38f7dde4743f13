import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  createClusterDnsLookup,
  createDnsOriginTest,
  createDnsPoller,
  createMissingPodCheck,
  type DnsPoller,
  lookupHostAlias,
} from '../../../src/agent/evidence/dns.ts';
import type { PodIdentity } from '../../../src/common/model/names.ts';
import type { Address } from '../../../src/common/model/socket.ts';

interface FakeDns {
  readonly names: DnsPoller;
  readonly lookups: readonly string[];
  readonly failures: readonly string[];
  answers(name: string, answer: readonly Address[] | Error): void;
  /** Sets whether DNS responds with NXDOMAIN. */
  setNxdomain(all: boolean): void;
  advanceClock(ms: number): void;
}

function createFakeDns(): FakeDns {
  const zone = new Map<string, readonly Address[] | Error>();
  const lookups: string[] = [];
  const failures: string[] = [];
  let nowMs = 0;
  let denied = false;
  const names = createDnsPoller({
    isPodMissing: () => Promise.resolve(denied),
    lookup(name) {
      lookups.push(name);
      const answer = zone.get(name) ?? notFound();
      return answer instanceof Error ? Promise.reject(answer) : Promise.resolve(answer);
    },
    clock: () => nowMs,
    onFailure: (name, reason) => failures.push(`${name}: ${reason}`),
  });
  return {
    names,
    lookups,
    failures,
    answers: (name, answer) => void zone.set(name, answer),
    setNxdomain(all) {
      denied = all;
    },
    advanceClock(ms) {
      nowMs += ms;
    },
  };
}

function notFound(): Error {
  return Object.assign(new Error('getaddrinfo ENOTFOUND'), { code: 'ENOTFOUND' });
}

test('the poller records addresses, and since when a name has had none', async () => {
  const { names, answers, advanceClock } = createFakeDns();
  answers('zk-0', ['10.0.0.1', 'fd00::1']);
  await names.poll(['zk-0', 'zk-1'], true, false);
  advanceClock(3_000);
  await names.poll(['zk-0', 'zk-1'], true, false);
  assert.deepEqual(names.answers().get('zk-0'), {
    kind: 'published',
    addresses: ['10.0.0.1', 'fd00::1'],
    atMs: 3_000,
  });
  assert.deepEqual(names.answers().get('zk-1'), {
    kind: 'unpublished',
    addresses: [],
    atMs: 3_000,
    sinceMs: 0,
    deniedSinceMs: null,
  });
});

test('a name that lost its address keeps the last one, and is unpublished from then on', async () => {
  const { names, answers, advanceClock } = createFakeDns();
  answers('zk-0', ['10.0.0.1']);
  await names.poll(['zk-0'], true, false);
  answers('zk-0', notFound());
  advanceClock(5_000);
  await names.poll(['zk-0'], true, false);
  assert.deepEqual(names.answers().get('zk-0'), {
    kind: 'unpublished',
    addresses: ['10.0.0.1'],
    atMs: 5_000,
    sinceMs: 5_000,
    deniedSinceMs: null,
  });
});

test('consecutive NXDOMAIN responses are tracked only while the member waits', async () => {
  const { names, setNxdomain, advanceClock } = createFakeDns();
  const deniedSince = async (waiting = true): Promise<number | null | undefined> => {
    await names.poll(['zk-1'], waiting, true);
    const answer = names.answers().get('zk-1');
    advanceClock(3_000);
    return answer?.kind === 'unpublished' ? answer.deniedSinceMs : undefined;
  };
  assert.equal(await deniedSince(), null);
  setNxdomain(true);
  assert.equal(await deniedSince(), 3_000);
  assert.equal(await deniedSince(), 3_000);
  setNxdomain(false);
  assert.equal(await deniedSince(), null);
  setNxdomain(true);
  assert.equal(await deniedSince(), 12_000);
  assert.equal(await deniedSince(false), null);
});

test('other lookup errors are reported and leave the name unknown', async () => {
  const { names, answers, advanceClock, failures } = createFakeDns();
  await names.poll(['zk-0'], true, false);
  answers('zk-0', Object.assign(new Error('try again'), { code: 'EAI_AGAIN' }));
  advanceClock(3_000);
  await names.poll(['zk-0'], true, false);
  assert.equal(names.answers().get('zk-0')?.kind, 'failed');
  assert.deepEqual(failures, ['zk-0: try again']);
});

test('names are resolved every 30 s normally, every 3 s while waiting, and at most once a second', async () => {
  const { names, lookups, advanceClock } = createFakeDns();
  const ask = async (waiting: boolean, urgent: boolean): Promise<number> => {
    const before = lookups.length;
    await names.poll(['zk-0'], waiting, urgent);
    return lookups.length - before;
  };
  assert.equal(await ask(false, false), 1);
  advanceClock(800);
  assert.equal(await ask(true, true), 0);
  // The poll's timer can fire slightly early.
  advanceClock(199);
  assert.equal(await ask(false, true), 1);
  advanceClock(2_800);
  assert.equal(await ask(true, false), 0);
  advanceClock(200);
  assert.equal(await ask(true, false), 1);
  advanceClock(29_800);
  assert.equal(await ask(false, false), 0);
  advanceClock(200);
  assert.equal(await ask(false, false), 1);
});

test('a name has at most one lookup in progress', async () => {
  const { names, lookups, advanceClock } = createFakeDns();
  const first = names.poll(['zk-0'], true, false);
  advanceClock(60_000);
  await names.poll(['zk-0'], true, true);
  await first;
  assert.equal(lookups.length, 1);
  advanceClock(60_000);
  await names.poll([], true, true);
  assert.equal(lookups.length, 1);
});

const IDENTITY: PodIdentity = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
};
const OWN = 'zk-0.zk.data.svc.cluster.local';

/** Simulates cluster DNS without an upstream resolver: queries outside its zone time out. */
function createAirGappedLookup(published: ReadonlyMap<string, readonly Address[]>) {
  const queries: string[] = [];
  const lookup = createClusterDnsLookup(
    IDENTITY,
    (name) => {
      queries.push(name);
      const found = published.get(name);
      if (found !== undefined) return Promise.resolve(found);
      return Promise.reject(name.endsWith('.cluster.local.') ? notFound() : tryAgain());
    },
    (name) => Promise.resolve(published.get(name) ?? []),
  );
  return { lookup, queries };
}

function tryAgain(): Error {
  return Object.assign(new Error('getaddrinfo EAI_AGAIN'), { code: 'EAI_AGAIN' });
}

for (const name of ['zk-0.zk', 'zk-0.zk.data', 'zk-0.zk.data.svc', OWN, 'ZK-0.zk']) {
  test(`${name} is unpublished in a cluster without an upstream resolver`, async () => {
    const { lookup, queries } = createAirGappedLookup(new Map());
    await assert.rejects(lookup(name), { code: 'ENOTFOUND' });
    assert.deepEqual(queries, [`${OWN}.`]);
  });
}

test('a peer falls back to the hosts file, and never to a relative DNS query', async () => {
  const published = new Map([
    ['zk-1.zk.data.svc.cluster.local.', ['10.0.0.2']],
    ['zk-2.zk', ['10.0.0.3']],
  ]);
  const { lookup, queries } = createAirGappedLookup(published);
  assert.deepEqual(await lookup('zk-1.zk'), ['10.0.0.2']);
  assert.deepEqual(await lookup('zk-2.zk'), ['10.0.0.3']);
  assert.deepEqual(queries, [
    ...[...published.keys()].slice(0, 1),
    'zk-2.zk.data.svc.cluster.local.',
  ]);
  await assert.rejects(lookup('zk-3.zk'), { code: 'ENOTFOUND' });
});

test('a DNS timeout is not reported as an unpublished name', async () => {
  const lookup = createClusterDnsLookup(IDENTITY, () => Promise.reject(tryAgain()));
  await assert.rejects(lookup('zk-0.zk'), { code: 'EAI_AGAIN' });
  await assert.rejects(lookup('zk-1.zk'), { code: 'EAI_AGAIN' });
});

test('a name is resolved unchanged if it is external or the pod identity is unknown', async () => {
  const queries: string[] = [];
  const lookup = (name: string) => {
    queries.push(name);
    return Promise.resolve(['10.0.0.1']);
  };
  const names = ['zk1.example.org', 'zk-0.other', 'localhost', 'zk-0.zk.data.svc.cluster.local.'];
  for (const name of names) await createClusterDnsLookup(IDENTITY, lookup)(name);
  await createClusterDnsLookup({ kind: 'unknown' }, lookup)('zk-0.zk');
  assert.deepEqual(queries, [...names, 'zk-0.zk']);
});

test('the name of another Service is made absolute if it contains svc', async () => {
  const queries: string[] = [];
  const lookup = createClusterDnsLookup(IDENTITY, (name) => {
    queries.push(name);
    return Promise.resolve([]);
  });
  await lookup('zk-0.other.data.svc');
  await lookup('zk-0.other.data.svc.cluster.local');
  assert.deepEqual(queries, Array(2).fill('zk-0.other.data.svc.cluster.local.'));
});

test('a lookup that never finishes does not delay the other names', async () => {
  let nowMs = 0;
  const poller = createDnsPoller({
    lookup: (name) => (name === 'slow' ? new Promise(() => undefined) : Promise.reject(notFound())),
    isPodMissing: () => Promise.resolve(true),
    clock: () => nowMs,
    onFailure: assert.fail,
  });
  void poller.poll(['slow'], true, false);
  nowMs = 3_000;
  await poller.poll(['slow', 'zk-1'], true, false);
  assert.equal(poller.answers().get('zk-1')?.atMs, 3_000);
});

test('host aliases are read from the hosts file', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'quorum-probe-hosts-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'hosts');
  assert.deepEqual(await lookupHostAlias('zk-1.zk', path), []);
  await writeFile(
    path,
    '10.0.0.2\tother ZK-1.zk\r\n10.0.0.9 x # zk-1.zk\nfd00:0::2 zk-1.zk\nbad zk-1.zk',
  );
  assert.deepEqual(await lookupHostAlias('zk-1.zk', path), ['10.0.0.2', 'fd00::2']);
});

/** The responses to an A query and an AAAA query: `found` or an error code. */
type Responses = readonly [string, string];

function createCheck(own: Responses, sibling: Responses, aliases: readonly Address[] = []) {
  const respond = (family: 0 | 1) => (name: string) => {
    const code = (name === `${OWN}.` ? own : sibling)[family];
    return code === 'found'
      ? Promise.resolve(['address'])
      : Promise.reject(Object.assign(new Error(code), { code }));
  };
  const resolver = { resolve4: respond(0), resolve6: respond(1) };
  return createMissingPodCheck(
    IDENTITY,
    () => resolver,
    () => Promise.resolve(aliases),
  );
}

const IPV4: Responses = ['found', 'ENODATA'];
const NXDOMAIN: Responses = ['ENOTFOUND', 'ENOTFOUND'];
const CHECKS: readonly (readonly [string, Responses, Responses, boolean])[] = [
  ['both families return NXDOMAIN', IPV4, NXDOMAIN, true],
  ['A returns NXDOMAIN and AAAA is suppressed', IPV4, ['ENOTFOUND', 'ENODATA'], true],
  [
    'A returns NXDOMAIN and AAAA is dropped',
    ['found', 'ETIMEOUT'],
    ['ENOTFOUND', 'ETIMEOUT'],
    true,
  ],
  [
    'AAAA returns NXDOMAIN in an IPv6 cluster',
    ['ENODATA', 'found'],
    ['ENODATA', 'ENOTFOUND'],
    true,
  ],
  [
    'A fails and every AAAA query returns NXDOMAIN',
    ['found', 'ENOTFOUND'],
    ['ESERVFAIL', 'ENOTFOUND'],
    false,
  ],
  [
    'one family times out in a dual-stack cluster',
    ['found', 'found'],
    ['ENOTFOUND', 'ETIMEOUT'],
    false,
  ],
  ['it has an address in the other family', IPV4, ['ENOTFOUND', 'found'], false],
  ['its name has no records', IPV4, ['ENODATA', 'ENODATA'], false],
  ["this pod's own name returns NXDOMAIN too", NXDOMAIN, NXDOMAIN, false],
];

for (const [condition, own, sibling, isMissing] of CHECKS) {
  test(`a pod ${isMissing ? 'is missing' : 'may exist'} if ${condition}`, async () => {
    assert.equal(await createCheck(own, sibling)('zk-1.zk'), isMissing);
  });
}

test('only pods of the same StatefulSet without a host alias can be missing', async () => {
  const isMissing = createCheck(IPV4, NXDOMAIN);
  const others = ['zk-0.zk', 'other-1.zk', 'zk-1.other.data.svc', 'zk1.example.org', 'zk.zk'];
  for (const name of others) assert.equal(await isMissing(name), false, name);
  assert.equal(await isMissing('ZK-12.zk.data'), true);
  assert.equal(await isMissing('zk-1.zk.data.svc.cluster.local.'), true);
  assert.equal(await createCheck(IPV4, NXDOMAIN, ['10.0.0.2'])('zk-1.zk'), false);
});

test('an address counts as current only if DNS also answers for a name that no cache knows', async () => {
  const queries: string[] = [];
  const testWith = (code: string, name = 'zk-1.zk', aliases: readonly Address[] = []) => {
    const resolve4 = (query: string) => {
      queries.push(query);
      return Promise.reject(Object.assign(new Error(code), { code }));
    };
    const createResolver = () => ({ resolve4, resolve6: resolve4 });
    return createDnsOriginTest(IDENTITY, createResolver, async () => aliases)(name);
  };
  assert.equal(await testWith('ENOTFOUND'), true);
  assert.equal(await testWith('ESERVFAIL'), false);
  assert.equal(await testWith('ETIMEOUT'), false);
  assert.equal(new Set(queries).size, 3);
  for (const query of queries)
    assert.match(query, /^quorum-probe-\w+\.zk\.data\.svc\.cluster\.local\.$/);
  assert.equal(await testWith('ETIMEOUT', 'zk-1.example.com'), true);
  assert.equal(await testWith('ETIMEOUT', 'zk-1.zk', ['10.0.0.2']), true);
  assert.equal(queries.length, 3);
});
