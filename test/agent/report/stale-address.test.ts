import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findFormerAddressOwner,
  type Member,
  updateAddressHistory,
} from '../../../src/agent/quorum/members/resolve-members.ts';
import type { Ensemble } from '../../../src/common/model/settings.ts';
import { cassandra } from '../../../src/systems/cassandra/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { APP, listens, POD, row, unanswered } from '../connections/rows.ts';
import { published } from '../quorum/observation.ts';
import {
  getFinding,
  getLastReport,
  listByAddress,
  listCodes,
  repeatScan,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import { LEARNER, LOOKING, OTHER, PEER } from '../quorum/zookeeper-rows.ts';

const NEW = '10.96.9.9';

const ENSEMBLE: Ensemble = {
  kind: 'members',
  members: [
    { name: POD, literal: true, observer: false },
    { name: 'zk-1', literal: false, observer: false },
    { name: 'zk-2', literal: false, observer: false },
  ],
};

/** Returns DNS results in which zk-2 has the given address. */
function names(atMs: number, address: string) {
  return new Map([
    ['zk-1', published(atMs, PEER)],
    ['zk-2', published(atMs, address)],
  ]);
}

/** The server keeps connecting to the old address of zk-2. */
const DIALS_OLD = [...LEARNER, row(`${POD}:40001`, `${OTHER}:3888`, APP, { state: 'syn_sent' })];

test('an old address is stale after two DNS lookups confirm the new one', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  scans.scan(0, LEARNER, { names: names(0, OTHER) });
  scans.scan(1_000, DIALS_OLD, { names: names(0, OTHER) });
  // The first lookup shows that the pod was replaced.
  const first = scans.scan(3_000, DIALS_OLD, { names: names(2_500, NEW) });
  assert.ok(!listCodes(first).includes('stale-peer-address'));
  // The evaluation requests a second lookup before it reports anything.
  const waiting = scans.scan(8_500, DIALS_OLD, { names: names(2_500, NEW) });
  assert.ok(!listCodes(waiting).includes('stale-peer-address'));
  assert.deepEqual(scans.last().unknownAddresses, [OTHER]);
  const second = scans.scan(9_500, DIALS_OLD, { names: names(9_000, NEW) });
  const { summary, certainty, remedy, cause } = getFinding(second, 'stale-peer-address');
  assert.equal(certainty, 'confirmed');
  assert.equal(
    summary,
    `This member is connected, or connecting, to addresses that no member has: ${OTHER} (zk-2 is ${NEW} now).`,
  );
  assert.match(cause, /replaced and got another address/);
  assert.doesNotMatch(cause, /list of members is out of date/);
  assert.match(remedy, /networkaddress\.cache\.ttl/);
  assert.deepEqual(scans.last().unknownAddresses, []);
});

test('repeated attempts to connect to an old address are reported', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  scans.scan(0, LEARNER, { names: names(0, OTHER) });
  const dials = (attempt: number) => [
    ...LEARNER,
    row(`${POD}:${41_000 + attempt}`, `${OTHER}:3888`, APP, { state: 'syn_sent' }),
  ];
  const found: number[] = [];
  for (let second = 1; second < 20; second++) {
    // An attempt is given up after three seconds, and the next one comes two seconds later.
    const rows = second % 5 < 3 ? dials(Math.floor(second / 5)) : LEARNER;
    const report = scans.scan(second * 1_000, rows, { names: names(second * 1_000, NEW) });
    if (listCodes(report).includes('stale-peer-address')) found.push(second);
  }
  assert.ok(found.length > 3, found.join());
  assert.ok((found[0] ?? 0) <= 7, found.join());
});

test('a server that switches to the new address in time is not reported', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  scans.scan(0, DIALS_OLD, { names: names(0, OTHER) });
  scans.scan(3_000, DIALS_OLD, { names: names(2_500, NEW) });
  const follows = [...LEARNER, row(`${POD}:40001`, `${NEW}:3888`)];
  for (let second = 4; second < 70; second++) {
    const report = scans.scan(second * 1_000, follows, { names: names(second * 1_000, NEW) });
    assert.ok(!listCodes(report).includes('stale-peer-address'));
  }
});

test('a lookup that returns the old address again restarts the confirmation', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  scans.scan(0, DIALS_OLD, { names: names(0, OTHER) });
  scans.scan(3_000, DIALS_OLD, { names: names(2_500, NEW) });
  scans.scan(5_000, DIALS_OLD, { names: names(4_500, OTHER) });
  const report = scans.scan(12_000, DIALS_OLD, { names: names(11_500, NEW) });
  assert.ok(!listCodes(report).includes('stale-peer-address'));
});

test('a working connection to an address that no member ever had is not stale', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  const rows = [...LEARNER, row(`${POD}:40001`, '10.96.7.7:3888')];
  for (let second = 0; second < 70; second++) {
    const report = scans.scan(second * 1_000, rows, { names: names(second * 1_000, OTHER) });
    assert.ok(!listCodes(report).includes('stale-peer-address'));
  }
});

function member(name: string, ...addresses: string[]): Member {
  const answer = published(0, ...addresses);
  return { name, addresses, observer: false, self: false, answer, literal: false };
}

test('a former address belongs to its last owner unless another member has it now', () => {
  const before = updateAddressHistory(new Map(), [
    member('a', '10.0.0.1'),
    member('b', '10.0.0.2'),
  ]);
  const moved = [member('a', '10.0.0.2'), member('b', '10.0.0.3')];
  const now = updateAddressHistory(before, moved);
  assert.equal(findFormerAddressOwner(now, moved, '10.0.0.1')?.member.name, 'a');
  assert.equal(findFormerAddressOwner(now, moved, '10.0.0.2'), null);
  assert.equal(findFormerAddressOwner(now, moved, '10.0.0.9'), null);
  assert.deepEqual(updateAddressHistory(now, moved), now);
});

test('the address history stays bounded', () => {
  let named = updateAddressHistory(new Map(), []);
  for (let turn = 0; turn < 1_000; turn++) {
    named = updateAddressHistory(named, [member('a', `10.1.${turn >> 8}.${turn & 255}`)]);
  }
  assert.ok(named.size <= 65);
});

test('the remedy for a member that keeps writing to a replaced pod is to delete its own pod', () => {
  const scans = startScans({ ensemble: ENSEMBLE });
  const link = row(`${POD}:3888`, `${OTHER}:2`);
  const writes = [...LOOKING, unanswered(link, 5)];
  scans.scan(0, [...LOOKING, link], { names: names(0, OTHER) });
  const { remedy } = getFinding(
    scans.scan(20_000, writes, { names: names(15_000, OTHER) }),
    'stalled-link',
  );
  assert.match(remedy, /^Check the peer's pod/);
  const later = scans.scan(40_000, writes, { names: names(35_000, NEW) });
  assert.match(
    getFinding(later, 'stalled-link').remedy,
    /^Delete this member's own pod.* of zk-2,/,
  );
});

for (const [title, profile, port, dialed, isReported] of [
  ['is harmless if a ring is fully connected', cassandra, 7000, [PEER, NEW], false],
  ['is reported if the server does not dial the new one', cassandra, 7000, [PEER], true],
  ['is reported if it may count toward the majority', redisSentinel, 26379, [PEER, NEW], true],
] as const) {
  test(`dialing an old address ${title}`, () => {
    const rows = [
      ...profile.ports.map(({ ports }) => listens(`*:${ports[0]}`)),
      ...[PEER, NEW].map((peer) => row(`${POD}:${port}`, `${peer}:40000`)),
      ...dialed.map((peer) => row(`${POD}:40001`, `${peer}:${port}`)),
      row(`${POD}:45812`, `${OTHER}:${port}`, APP, {
        state: 'syn_sent',
        txQueueBytes: 1,
        retransmits: 1,
      }),
    ];
    const settings = { profile, ensemble: listByAddress(POD, PEER, NEW) };
    for (const report of [
      scanOnce(rows, settings),
      getLastReport(repeatScan(rows, 70), settings),
    ]) {
      assert.equal(listCodes(report).includes('stale-peer-address'), isReported);
      assert.equal(listCodes(report).includes('peer-connecting'), isReported);
      assert.equal(report.verdict === 'healthy', !isReported);
    }
  });
}
