import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DnsAnswers } from '../../../src/common/model/names.ts';
import { isPeerPort } from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { PROFILES } from '../../../src/systems/index.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { buildTable, istioSidecar, listens, orphan, PEERS, POD, row } from '../connections/rows.ts';
import type { ObservationOverrides } from '../quorum/observation.ts';
import {
  getCheckStatus,
  getFinding,
  listByAddress,
  listByName,
  listCodes,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';

const CODE = 'listener-address-mismatch';
const POD_IPV6 = 'fd00::1';
const SECOND = '192.168.7.1';
const OVER_IPV6 = { ensemble: listByAddress(POD_IPV6, 'fd00::2', 'fd00::3') };
const DUAL_STACK = { podAddresses: [POD, POD_IPV6] };
const TWO_NETWORKS = { podAddresses: [POD, SECOND] };
const BY_NAME = { ensemble: listByName('pod', 'peer-1', 'peer-2') };

function bindElectionPort(host: string): Socket[] {
  return [listens('*:2181'), listens(`${host}:3888`)];
}

function resolveNames(...answers: readonly (readonly string[])[]): { names: DnsAnswers } {
  const names = ['pod', 'peer-1', 'peer-2'];
  return {
    names: new Map(
      names.map((name, at) => [name, { kind: 'published', addresses: answers[at] ?? [], atMs: 0 }]),
    ),
  };
}

function listInterfaceAddresses(...addresses: string[]): ObservationOverrides {
  const traffic = { bytes: 0, errors: 0, drops: 0 };
  return {
    interfaces: [
      { name: 'net1', addresses, mtu: 1500, state: 'up', receive: traffic, transmit: traffic },
    ],
  };
}

function assertNamed(report: Report, certainty: string, bound: string, dialed: string): void {
  const finding = getFinding(report, CODE);
  assert.deepEqual([finding.certainty, finding.severity], [certainty, 'critical']);
  assert.ok(
    finding.summary.includes(`on ${bound}, but its peers dial ${dialed},`),
    finding.summary,
  );
  assert.match(report.readiness.reason, /^listener-address-mismatch: .*quorumListenOnAllIPs=true/);
  assert.equal(getCheckStatus(report, 'election-port'), 'fail');
}

function assertNotNamed(report: Report): void {
  assert.ok(!listCodes(report).includes(CODE));
  assert.equal(getCheckStatus(report, 'election-port'), 'pass');
}

test('a listener in the other address family is named', () => {
  assertNamed(scanOnce(bindElectionPort(POD), OVER_IPV6, DUAL_STACK), 'confirmed', POD, POD_IPV6);
  const reverse = scanOnce(bindElectionPort(`[${POD_IPV6}]`), {}, DUAL_STACK);
  assertNamed(reverse, 'confirmed', POD_IPV6, POD);
});

test('the IPv4 wildcard is named in a dual-stack pod whose peers dial IPv6', () => {
  const table = buildTable(bindElectionPort('*'));
  const listeners = table.listeners.map((one): Socket => ({ ...one, isIPv4Wildcard: true }));
  const report = scanOnce({ ...table, listeners }, OVER_IPV6, DUAL_STACK);
  assertNamed(report, 'confirmed', '0.0.0.0', POD_IPV6);
  assertNotNamed(scanOnce({ ...table, listeners }, {}, DUAL_STACK));
});

test("an address that only the member's own name has does not count as dialed", () => {
  const names = resolveNames([POD, POD_IPV6], ['fd00::2'], ['fd00::3']);
  const report = scanOnce(bindElectionPort(POD), BY_NAME, { ...DUAL_STACK, ...names });
  assertNamed(report, 'confirmed', POD, POD_IPV6);
});

test('a listener on another interface is suspected until the server dials a listed peer', () => {
  const rows = bindElectionPort(SECOND);
  assertNamed(scanOnce(rows, {}, TWO_NETWORKS), 'suspected', SECOND, POD);
  const closed = orphan(row(`${POD}:40000`, `${PEERS[0]}:3888`), 'time_wait');
  assertNamed(scanOnce([...rows, closed], {}, TWO_NETWORKS), 'confirmed', SECOND, POD);
});

test('the dialed address can be on an interface that no socket uses', () => {
  const ensemble = listByAddress(SECOND, '192.168.7.2', '192.168.7.3');
  const report = scanOnce(bindElectionPort(POD), { ensemble }, listInterfaceAddresses(SECOND));
  assertNamed(report, 'suspected', POD, SECOND);
});

for (const profile of PROFILES.values()) {
  test(`a listener in the other address family is named for ${profile.name}`, () => {
    const rows = profile.ports.map((spec) =>
      listens(`${isPeerPort(spec) ? POD : '*'}:${spec.ports[0]}`),
    );
    const table = buildTable(rows, 4096, profile);
    const report = scanOnce(table, { ...OVER_IPV6, profile }, DUAL_STACK);
    assert.equal(listCodes(report).includes(CODE), profile.ports.some(isPeerPort));
  });
}

test('a member that serves stays ready, and gets a warning', () => {
  const rows = [
    ...bindElectionPort(POD),
    row(`[${POD_IPV6}]:40000`, '[fd00::2]:2888'),
    row(`[${POD_IPV6}]:40001`, '[fd00::2]:3888'),
    row(`[${POD_IPV6}]:40002`, '[fd00::3]:3888'),
  ];
  const report = scanOnce(rows, OVER_IPV6, DUAL_STACK);
  assert.deepEqual([report.ready, report.verdict], [true, 'degraded']);
  assert.equal(getFinding(report, CODE).severity, 'warning');
  assert.equal(getCheckStatus(report, 'election-port'), 'warn');
});

test('a follower without election connections gets the warning only if its leader has a listed address', () => {
  const scanFollower = (leader: string): Report =>
    scanOnce(
      [...bindElectionPort(POD), row(`[${POD_IPV6}]:40000`, `[${leader}]:2888`)],
      OVER_IPV6,
      DUAL_STACK,
    );
  const report = scanFollower('fd00::2');
  assert.deepEqual([report.ready, report.verdict], [true, 'degraded']);
  assert.equal(getFinding(report, CODE).certainty, 'confirmed');
  assert.equal(getCheckStatus(report, 'election-port'), 'warn');
  assertNotNamed(scanFollower('fd00:7::2'));
});

test('clients of a shared port do not hide that the peers cannot connect', () => {
  const rows = [listens(`${POD}:26379`), row(`${POD}:26379`, '10.96.9.9:40000')];
  const table = buildTable(rows, 4096, redisSentinel);
  const report = scanOnce(table, { ...OVER_IPV6, profile: redisSentinel }, DUAL_STACK);
  assert.ok(listCodes(report).includes(CODE));
});

test('one working address of a dual-stack name is enough', () => {
  const names = resolveNames([POD, POD_IPV6], [PEERS[0], 'fd00::2'], [PEERS[1], 'fd00::3']);
  assertNotNamed(scanOnce(bindElectionPort(POD), BY_NAME, { ...DUAL_STACK, ...names }));
});

test('a member that is listed by a Service or NAT address is not reported', () => {
  for (const own of [['10.0.0.1'], ['fd00:96::1'], ['10.0.0.1', POD_IPV6], []]) {
    const names = resolveNames(own, ['10.0.0.2', 'fd00:96::2'], ['10.0.0.3']);
    assertNotNamed(scanOnce(bindElectionPort(POD), BY_NAME, { ...DUAL_STACK, ...names }));
  }
});

test('a mesh proxy that may deliver to another address prevents the finding', () => {
  assertNotNamed(scanOnce([...istioSidecar(), ...bindElectionPort(POD)], OVER_IPV6, DUAL_STACK));
});

test('members that use a second network are not reported, also after they lose their connections', () => {
  const rows = bindElectionPort(SECOND);
  const inbound = row(`${SECOND}:3888`, '192.168.7.2:40000');
  const outbound = row(`${SECOND}:40001`, '192.168.7.2:2888');
  for (const link of [inbound, outbound])
    assertNotNamed(scanOnce([...rows, link], {}, TWO_NETWORKS));
  const scans = startScans();
  for (const nowMs of [0, 1_000]) scans.scan(nowMs, [...rows, inbound, outbound], TWO_NETWORKS);
  for (const nowMs of [2_000, 60_000]) assertNotNamed(scans.scan(nowMs, rows, TWO_NETWORKS));
});

test("another member's listener on the same host is not reported", () => {
  const report = scanOnce(bindElectionPort(PEERS[0]), {}, { podAddresses: [POD, PEERS[0]] });
  assert.ok(!listCodes(report).includes(CODE));
});
