/** The histories follow a real ZooKeeper behind a firewall that answers every packet with a reset. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { istioSidecar, POD, PROXY, row } from '../connections/rows.ts';
import { counters } from '../quorum/observation.ts';
import { listCodes, startScans } from '../quorum/scans.ts';
import { LEARNER, LOOKING, OTHER, PEER } from '../quorum/zookeeper-rows.ts';

const CODE = 'peers-refuse-connections';
/** The seconds of an outage at which ZooKeeper dials both peers. */
const BACK_OFF = [0, 1, 3, 6, 13, 25, 51, 102, 162, 222, 282];

function startMember() {
  const scans = startScans();
  let nowMs = 0;
  let failed = 0;
  /** Returns the report of each second. */
  return (seconds: number, rows: readonly Socket[], dials: readonly number[] = []) =>
    Array.from({ length: seconds }, (_, second) => {
      if (dials.includes(second)) failed += 2;
      nowMs += 1_000;
      return scans.scan(nowMs, rows, {
        counters: counters({ activeOpens: failed + 9, attemptFails: failed, outRsts: failed }),
      });
    });
}

const listFirstCodes = (reports: readonly Report[]) => [
  ...new Set(reports.map(({ findings }) => findings[0]?.code)),
];
const isReported = (reports: readonly Report[]) =>
  reports.some((report) => listCodes(report).includes(CODE));

test('refused attempts come first while the server backs off, and end with the outage', () => {
  const run = startMember();
  run(20, LEARNER);
  const outage = run(300, LOOKING, BACK_OFF).slice(26);
  assert.deepEqual(listFirstCodes(outage), [CODE]);
  assert.deepEqual(outage.at(-1)?.quorum.causes?.[0], { code: 'peers-refuse' });
  assert.ok(!isReported(run(10, LEARNER).slice(2)));
});

test('a pod that starts during the fault names the refusals after the startup', () => {
  const reports = startMember()(120, LOOKING, BACK_OFF);
  assert.ok(!isReported(reports.slice(0, 10)));
  assert.deepEqual(listFirstCodes(reports.slice(60)), [CODE]);
});

test('a proxy that has delivered connections is not blamed for a firewall', () => {
  const run = startMember();
  const toLeader = [
    row(`${POD}:40000`, `${PEER}:2888`),
    row(`${POD}:40002`, `${PEER}:2888`, PROXY),
  ];
  run(20, [...istioSidecar(), ...LOOKING, ...toLeader, row(`${POD}:3888`, '127.0.0.6:40000')]);
  const everySecond = Array.from({ length: 120 }, (_, second) => second);
  const outage = run(120, [...istioSidecar(), ...LOOKING], everySecond).slice(15);
  assert.deepEqual(listFirstCodes(outage), [CODE]);
  assert.match(outage.at(-1)?.findings[0]?.cause ?? '', /firewall.*forward to loopback/);
});

test('the page does not state a suspected loopback delivery as a fact', () => {
  const report = startMember()(120, [...istioSidecar(), ...LOOKING], BACK_OFF).at(-1);
  assert.ok(report && listCodes(report).includes('mesh-loopback-delivery'));
  assert.equal(report.findings[0]?.code, 'mesh-loopback-delivery');
  assert.deepEqual(report.quorum.causes?.[0], { code: 'peers-refuse' });
});

const waiting = row(`${POD}:41000`, `${PEER}:3888`, undefined, {
  state: 'syn_sent',
  timer: 'retransmit',
  retransmits: 2,
});

for (const [name, rows, dials] of [
  ['another container fails to connect beside a working member', LEARNER, BACK_OFF],
  ['the attempts failed only during the election', LOOKING, [0, 1, 3, 6]],
  ['the attempts time out', [...LOOKING, waiting], BACK_OFF],
  ['a peer is connected', [...LOOKING, row(`${POD}:3888`, `${OTHER}:2`)], BACK_OFF],
  ['the server is not running', [], BACK_OFF],
] as const) {
  test(`no refusal is reported if ${name}`, () => {
    const run = startMember();
    run(20, LEARNER);
    assert.ok(!isReported(run(200, rows, dials)));
  });
}
