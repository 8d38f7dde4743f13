import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { Report } from '../../../src/common/model/report.ts';
import type { ShortLivedConnection, Socket } from '../../../src/common/model/socket.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { buildTable, istioSidecar, listens, member, PEERS, POD, row } from '../connections/rows.ts';
import { listCodes, startScans } from '../quorum/scans.ts';

const [PEER, OTHER] = PEERS;
const LOOKING = member(POD, 'other');

/** Creates short-lived outbound connections that closed at the given times. */
const createOutbound = (
  goneMs: readonly number[],
  peer: string = PEER,
  port = 3888,
): ShortLivedConnection[] =>
  goneMs.map((ms, at) => ({
    local: { address: POD, port: 40_000 + at },
    remote: { address: peer, port },
    goneMs: ms,
  }));
const createInbound = (goneMs: readonly number[], peer: string = PEER): ShortLivedConnection[] =>
  createOutbound(goneMs, peer).map(({ local, remote, ...rest }, at) => ({
    local: { address: local.address, port: 3888 },
    remote: { address: remote.address, port: 50_000 + at },
    ...rest,
  }));
const createTimestamps = (count: number, stepMs = 1_000): number[] =>
  Array.from({ length: count }, (_, at) => 1_000 + at * stepMs);

function scanAfterClosing(
  brief: readonly ShortLivedConnection[] | undefined,
  rows: readonly Socket[] = LOOKING,
  nowMs = 10_000,
): Report {
  const table = buildTable(rows);
  const scans = startScans();
  scans.scan(nowMs - 1_000, rows);
  return scans.scan(nowMs, rows, {
    table: brief === undefined ? table : { ...table, brief },
  });
}

const hasHandshakeFinding = (report: Report): boolean =>
  listCodes(report).includes('handshake-fails');

test('five short-lived connections with one peer are a failing handshake', () => {
  const report = scanAfterClosing(createOutbound(createTimestamps(5)));
  const finding = report.findings.find(({ code }) => code === 'handshake-fails');
  assert.equal(finding?.certainty, 'suspected');
  assert.match(finding.summary, new RegExp(`${PEER} on port 3888`));
  assert.match(finding.evidence.join(), /: 5$/);
  assert.ok(
    hasHandshakeFinding(scanAfterClosing(createInbound(createTimestamps(5)))),
    'inbound connections also count',
  );
});

test('fewer than five short-lived connections per peer and minute are ignored', () => {
  assert.ok(!hasHandshakeFinding(scanAfterClosing(createOutbound(createTimestamps(4)))));
  assert.ok(
    !hasHandshakeFinding(
      scanAfterClosing([
        ...createOutbound(createTimestamps(3)),
        ...createOutbound(createTimestamps(2), OTHER),
      ]),
    ),
  );
  assert.ok(
    !hasHandshakeFinding(scanAfterClosing(createOutbound(createTimestamps(5)), LOOKING, 62_000)),
    'the first two are older',
  );
});

test('a source without short-lived connections gives no finding', () => {
  assert.ok(!hasHandshakeFinding(scanAfterClosing(undefined)));
});

test('the duplicate connections that an election closes are ignored', () => {
  const rows = [...LOOKING, row(`${POD}:3888`, `${PEER}:50000`)];
  const brief = createOutbound(createTimestamps(20, 100));
  assert.ok(!hasHandshakeFinding(scanAfterClosing(brief, rows)));
  const first = startScans().scan(10_000, rows, { table: { ...buildTable(rows), brief } });
  assert.ok(!hasHandshakeFinding(first), 'it was opened just now, and may live');
});

test('a peer that had a stable connection in the last minute may be restarting', () => {
  const linked = [...LOOKING, row(`${POD}:3888`, `${PEER}:50000`)];
  const scans = startScans();
  const scanWith = (
    nowMs: number,
    rows: readonly Socket[],
    brief: readonly ShortLivedConnection[],
  ) => scans.scan(nowMs, rows, { table: { ...buildTable(rows), brief } });
  scanWith(0, linked, []);
  scanWith(2_000, linked, []);
  const brief = (untilMs: number) =>
    createOutbound(Array.from({ length: 8 }, (_, at) => untilMs - at * 1_000));
  assert.ok(!hasHandshakeFinding(scanWith(12_000, LOOKING, brief(12_000))));
  assert.ok(!hasHandshakeFinding(scanWith(61_000, LOOKING, brief(61_000))));
  assert.ok(hasHandshakeFinding(scanWith(63_000, LOOKING, brief(63_000))));
});

test('connections from a port scanner or from this pod are ignored', () => {
  assert.ok(
    !hasHandshakeFinding(scanAfterClosing(createInbound(createTimestamps(50, 100), '10.9.9.9'))),
  );
  assert.ok(!hasHandshakeFinding(scanAfterClosing(createInbound(createTimestamps(50, 100), POD))));
});

test('a follower ignores short-lived connections on its election port', () => {
  const learner = [...LOOKING, row(`${POD}:40000`, `${OTHER}:2888`)];
  assert.ok(
    !hasHandshakeFinding(scanAfterClosing(createInbound(createTimestamps(50, 100)), learner)),
  );
});

test('an unreachable peer is not a failing handshake', () => {
  const attempt = row(`${POD}:1`, `${PEER}:3888`, undefined, { state: 'syn_sent', retransmits: 3 });
  assert.ok(
    !hasHandshakeFinding(
      scanAfterClosing(createOutbound(createTimestamps(9)), [...LOOKING, attempt]),
    ),
  );
});

test('handshake-fails is not reported behind a mesh', () => {
  const meshed = [...istioSidecar(), listens('*:2181'), listens(`${POD}:3888`)];
  assert.ok(!hasHandshakeFinding(scanAfterClosing(createOutbound(createTimestamps(9)), meshed)));
});

test('handshake-fails is reported on the peer port of etcd', () => {
  const rows = [listens('*:2379'), listens(`${POD}:2380`)];
  const table = {
    ...buildTable(rows, 4096, etcd),
    brief: createOutbound(createTimestamps(6), PEER, 2380),
  };
  const report = startScans({ profile: etcd }).scan(10_000, rows, { table });
  assert.ok(hasHandshakeFinding(report), listCodes(report).join());
});

test('handshake-fails is never reported for a healthy follower or without a member list', async () => {
  const learner = [...LOOKING, row(`${POD}:40000`, `${OTHER}:2888`)];
  const one = fc.record({
    goneMs: fc.integer({ min: 0, max: 10_000 }),
    peer: fc.constantFrom(PEER, OTHER, POD, '10.9.9.9'),
    port: fc.constantFrom(2181, 2888, 3888),
    isInbound: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(one, { maxLength: 80 }), (all) => {
      const brief = all.flatMap(({ goneMs, peer, port, isInbound }) =>
        isInbound ? createInbound([goneMs], peer) : createOutbound([goneMs], peer, port),
      );
      assert.ok(!hasHandshakeFinding(scanAfterClosing(brief, learner)));
      const table = { ...buildTable(LOOKING), brief };
      const alone = startScans({ ensemble: { kind: 'size', voters: 3, observers: 0 } });
      assert.ok(!hasHandshakeFinding(alone.scan(10_000, LOOKING, { table })));
    }),
    { numRuns: 50 },
  );
});
