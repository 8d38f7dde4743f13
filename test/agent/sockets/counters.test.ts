import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  parseInterfaceCounters,
  parseKernelTcpCounters,
  parseSocketsInUse,
} from '../../../src/agent/sockets/counters.ts';

const SNMP = `Ip: Forwarding DefaultTTL
Ip: 1 64
Tcp: RtoAlgorithm RtoMin RtoMax MaxConn ActiveOpens PassiveOpens AttemptFails EstabResets CurrEstab InSegs OutSegs RetransSegs InErrs OutRsts InCsumErrors
Tcp: 1 200 120000 -1 11 12 13 14 15 900 901 16 0 17 0
Udp: InDatagrams
Udp: 5
`;
const NETSTAT = `TcpExt: SyncookiesSent ListenOverflows ListenDrops TCPTimeouts
TcpExt: 0 21 22 23
IpExt: InNoRoutes
IpExt: 0
`;

test('counters are found by name, not by place', () => {
  assert.deepEqual(parseKernelTcpCounters(SNMP, NETSTAT), {
    activeOpens: 11,
    passiveOpens: 12,
    attemptFails: 13,
    estabResets: 14,
    currEstab: 15,
    retransSegs: 16,
    outRsts: 17,
    listenOverflows: 21,
    listenDrops: 22,
    timeouts: 23,
  });
});

test('a file that is missing, empty or without values gives null, never 0', () => {
  for (const text of [null, '', 'Tcp:\nTcp:\n', 'Tcp: ActiveOpens\n', 'Tcp: ActiveOpens\nTcp:\n']) {
    const counters = parseKernelTcpCounters(text, text);
    assert.ok(Object.values(counters).every((value) => value === null));
  }
});

test('an invalid counter is null, and the others are still parsed', () => {
  const counters = parseKernelTcpCounters(
    'Tcp: ActiveOpens OutRsts RetransSegs\nTcp: -5 x 7\n',
    null,
  );
  assert.deepEqual([counters.activeOpens, counters.outRsts, counters.retransSegs], [null, null, 7]);
});

test('TCP and TCP6 socket counts are not confused', () => {
  const text = 'sockets: used 300\nTCP6: inuse 4\nTCP: inuse 9 orphan 0 tw 3 alloc 12 mem 1\n';
  assert.equal(parseSocketsInUse(text, 'TCP'), 9);
  assert.equal(parseSocketsInUse(text, 'TCP6'), 4);
  assert.equal(parseSocketsInUse('TCP: tw 3\n', 'TCP'), null);
});

test('interface counters are parsed with or without a space after the colon', () => {
  const interfaces =
    parseInterfaceCounters(`Inter-|   Receive                            |  Transmit
 face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed
    lo: 100 1 0 0 0 0 0 0 100 1 0 0 0 0 0 0
  eth0:1000 10 2 3 0 0 0 0 2000 20 4 5 0 0 0 0
 broken: 1 2 3
`);
  assert.deepEqual([...interfaces.keys()], ['lo', 'eth0']);
  assert.deepEqual(interfaces.get('eth0'), {
    receive: { bytes: 1000, errors: 2, drops: 3 },
    transmit: { bytes: 2000, errors: 4, drops: 5 },
  });
});

test('arbitrary text never makes the counter parsers throw', async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string(), (one, other) => {
      parseKernelTcpCounters(`Tcp: ${one}\nTcp: ${other}`, `TcpExt: ${one}\nTcpExt: ${other}`);
      parseSocketsInUse(one, 'TCP');
      assert.equal(parseInterfaceCounters(`${one}:${other}`).get('no such'), undefined);
    }),
  );
});

test('a malformed line of net/dev is rejected without exponential backtracking', () => {
  const started = process.cpuUsage().user;
  for (const line of [`eth0: ${'1'.repeat(60)}x`, `eth0:${'1 '.repeat(50_000)}x`]) {
    assert.equal(parseInterfaceCounters(line).size, 0);
  }
  assert.ok(process.cpuUsage().user - started < 2_000_000);
});
