import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  parseHost,
  parseListenAddress,
  toCanonicalAddress,
} from '../../../src/common/input/hosts.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';

test('canonicalizes addresses and converts IPv4-mapped addresses to IPv4', () => {
  assert.equal(toCanonicalAddress('10.0.0.1'), '10.0.0.1');
  assert.equal(toCanonicalAddress('::ffff:10.0.0.1'), '10.0.0.1');
  assert.equal(toCanonicalAddress('::FFFF:0a00:0001'), '10.0.0.1');
  assert.equal(toCanonicalAddress('FD00:0:0:0:0:0:0:7'), 'fd00::7');
  assert.equal(toCanonicalAddress('[fd00::7]'), 'fd00::7');
});

test('rejects nonstandard address forms', () => {
  for (const text of [
    '',
    'zk-0',
    '10.1',
    '010.0.0.1',
    '10.0.0.256',
    'fe80::1%eth0',
    '[10.0.0.1]',
    '1::2::3',
    '0x7f.0.0.1',
  ]) {
    assert.equal(toCanonicalAddress(text), null, text);
  }
});

test('canonicalizing an address is idempotent', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.ipV4(), fc.ipV6()), (text) => {
      const address = toCanonicalAddress(text);
      assert.ok(address !== null);
      assert.equal(toCanonicalAddress(address), address);
    }),
  );
});

test('distinguishes member addresses from host names', () => {
  assert.deepEqual(parseHost('10.0.0.1'), { name: '10.0.0.1', literal: true });
  assert.deepEqual(parseHost('[fd00:0::1]'), { name: 'fd00::1', literal: true });
  assert.deepEqual(parseHost('fd00::1'), { name: 'fd00::1', literal: true });
  for (const name of ['zk-0', 'zk-0.zk.default.svc.cluster.local.', 'zoo_1', '1a', 'ZK']) {
    assert.deepEqual(parseHost(name), { name, literal: false });
  }
});

for (const [text, message] of [
  [
    'zk-0:2888',
    '"zk-0:2888" must not include a port; use "zk-0", and set non-default ports with --ports',
  ],
  [
    'zk-0:2888:3888',
    '"zk-0:2888:3888" must not include a port; use "zk-0", and set non-default ports with --ports',
  ],
  [
    '10.0.0.1:2181',
    '"10.0.0.1:2181" must not include a port; use "10.0.0.1", and set non-default ports with --ports',
  ],
  [
    '[fd00::1]:2181',
    '"[fd00::1]:2181" must not include a port; use "[fd00::1]", and set non-default ports with --ports',
  ],
  [
    'server.1=zk-0:2888:3888',
    '"server.1=zk-0:2888:3888" is a line of zoo.cfg; specify only the host name, or pass the whole file with --members-file',
  ],
  [
    'fe80::1%eth0',
    '"fe80::1%eth0" must not include an IPv6 zone; remove the % and the interface name',
  ],
  ['0.0.0.0', '"0.0.0.0" is a wildcard address; use the member\'s own address'],
  [
    '10.0.0.256',
    '"10.0.0.256" is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk',
  ],
  [
    '-zk',
    '"-zk" is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk',
  ],
  [
    'zk\n0',
    '"zk\\n0" is neither an IP address nor a host name; use a value such as 10.0.0.7, fd00::7 or zk-0.zk',
  ],
] as const) {
  test(`rejects the member ${JSON.stringify(text)} and suggests a fix`, () => {
    assert.throws(() => parseHost(text), { message });
  });
}

test('any input gives either a host or a printable one-line error', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.string({ unit: 'binary' }), fc.domain()), (text) => {
      try {
        assert.ok(parseHost(text).name !== '');
      } catch (error) {
        assert.ok(error instanceof UsageError);
        assert.match(error.message, /^[\x20-\x7e…]+$/);
      }
    }),
  );
});

test('--listen takes a port, with or without a host before it', () => {
  assert.deepEqual(parseListenAddress('4888'), { host: null, port: 4888 });
  assert.deepEqual(parseListenAddress(':4888'), { host: null, port: 4888 });
  assert.deepEqual(parseListenAddress('*:0'), { host: null, port: 0 });
  assert.deepEqual(parseListenAddress('0.0.0.0:80'), { host: '0.0.0.0', port: 80 });
  assert.deepEqual(parseListenAddress('[::1]:80'), { host: '::1', port: 80 });
  assert.deepEqual(parseListenAddress('localhost:80'), { host: 'localhost', port: 80 });
});
