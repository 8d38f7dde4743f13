import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPodAddresses } from '../../../../src/agent/quorum/members/pod-addresses.ts';
import type { EvaluationSettings } from '../../../../src/common/model/settings.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import { buildTable, listens, member, POD, PROXY, row } from '../../connections/rows.ts';
import { type ObservationOverrides, observe } from '../observation.ts';
import {
  createSizedEnsemble,
  getFinding,
  listByAddress,
  listCodes,
  ONE_SHOT,
  scanOnce,
} from '../scans.ts';
import { LEARNER, OTHER, PEER } from '../zookeeper-rows.ts';

const SECOND = '10.97.8.10';
const IN_POD = {
  identity: { kind: 'known', pod: 'pod', service: 'zk', namespace: 'a', domain: 'cluster.local' },
} as const;

/** A follower with `clientPortAddress` on a second interface. */
const CLIENT_PORT_ON_SECOND = [
  listens(`${SECOND}:2181`),
  ...LEARNER.filter(({ local }) => local.port !== 2181),
];
const ALL_PORTS_ON_SECOND = [
  listens(`${SECOND}:2181`),
  listens(`${SECOND}:3888`),
  row(`${SECOND}:40000`, '10.97.6.11:2888'),
];

function listAddresses(
  rows: readonly Socket[],
  settings: Partial<EvaluationSettings> = {},
  overrides: ObservationOverrides = {},
) {
  return listPodAddresses(buildTable(rows), observe(rows, overrides), { ...ONE_SHOT, ...settings });
}

test('a member whose client port is on a second interface is ready', () => {
  const report = scanOnce(CLIENT_PORT_ON_SECOND);
  assert.deepEqual([report.ready, listCodes(report)], [true, listCodes(scanOnce(LEARNER))]);
  // The status request is sent to the address of this listener.
  assert.deepEqual(report.ports.find(({ port }) => port === 2181)?.listener?.addresses, [SECOND]);
});

test('a member whose peer ports are on a second interface is ready', () => {
  const connection = row(`${SECOND}:40000`, '10.97.6.11:2888');
  for (const election of [`${SECOND}:3888`, '*:3888'])
    assert.equal(
      scanOnce([listens('*:2181'), listens(election), connection]).ready,
      true,
      election,
    );
});

test("all addresses in a pod's own network namespace belong to its member", () => {
  assert.equal(scanOnce(ALL_PORTS_ON_SECOND, IN_POD).ready, true);
  assert.deepEqual(listAddresses([...LEARNER, listens(`${SECOND}:3888`)], IN_POD), [POD, SECOND]);
});

test('a stopped member is not confused with another server on its host', () => {
  const report = scanOnce(ALL_PORTS_ON_SECOND);
  assert.equal(report.ready, false);
  const { remedy } = getFinding(report, 'client-port-closed');
  assert.ok(remedy.includes(SECOND) && remedy.includes('--pod-ip'), remedy);
});

test('a server with the same ports on another address of the host is ignored', () => {
  const rows = [...LEARNER, ...member(SECOND, 'leader').slice(1)];
  for (const ensemble of [ONE_SHOT.ensemble, createSizedEnsemble(3)])
    assert.equal(scanOnce(rows, { ensemble }).role, 'learner');
});

test("another member's address is never added", () => {
  const ensemble = listByAddress(POD, SECOND, OTHER);
  assert.deepEqual(listAddresses(CLIENT_PORT_ON_SECOND, { ensemble }), [POD]);
  assert.deepEqual(listAddresses(CLIENT_PORT_ON_SECOND, { ...IN_POD, ensemble }), [POD]);
});

test('a member on a loopback address gets no other address', () => {
  const rows = [listens('*:2181'), listens(`${SECOND}:3888`)];
  assert.deepEqual(listAddresses(rows, {}, { podAddresses: ['127.0.0.2'] }), ['127.0.0.2']);
});

test('--pod-ip names all addresses of the member in a pasted listing', () => {
  const scan = { ...observe([]).scan, source: 'listing' } as const;
  assert.deepEqual(listAddresses(CLIENT_PORT_ON_SECOND, IN_POD, { scan }), [POD]);
});

test('an address that no interface has is not added', () => {
  const traffic = { bytes: 0, errors: 0, drops: 0 };
  const device = { name: 'eth0', mtu: 1500, state: 'up', receive: traffic, transmit: traffic };
  const listWith = (...addresses: string[]) =>
    listAddresses(CLIENT_PORT_ON_SECOND, IN_POD, { interfaces: [{ ...device, addresses }] });
  assert.deepEqual(listWith(POD), [POD]);
  assert.deepEqual(listWith(POD, SECOND, '172.17.0.1'), [POD, SECOND]);
});

test('the address from which a transparent proxy connects is not added', () => {
  const settings = { ...IN_POD, ensemble: createSizedEnsemble(3) };
  for (const target of [POD, SECOND]) {
    const rows = [
      listens('*:2888'),
      row(`${PEER}:41000`, `${target}:2888`, PROXY),
      row(`${target}:2888`, `${PEER}:41000`),
    ];
    assert.deepEqual(listAddresses(rows, settings), [POD]);
  }
});
