import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { watchNetworkInterfaces } from '../../../src/agent/evidence/interfaces.ts';

const IPV4 = { family: 'IPv4', netmask: '', mac: '', internal: false, cidr: null } as const;

test('if the interfaces cannot be listed, the addresses are unknown and refresh throws the error', () => {
  const watch = watchNetworkInterfaces('/proc', () => {
    throw new Error('uv_interface_addresses returned EPERM');
  });
  assert.equal(watch.addresses(), null);
  assert.deepEqual(watch.interfaces(), []);
  assert.throws(watch.refresh, /EPERM/);
});

test('the addresses are cached until the next refresh', () => {
  let address = '10.0.0.1';
  let listings = 0;
  const watch = watchNetworkInterfaces('/proc', () => {
    listings += 1;
    return { eth0: [{ ...IPV4, address }] };
  });
  assert.deepEqual(watch.addresses(), ['10.0.0.1']);
  address = '10.0.0.2';
  assert.deepEqual(watch.addresses(), ['10.0.0.1']);
  assert.equal(watch.interfaces()[0]?.name, 'eth0');
  assert.equal(listings, 1);
  watch.refresh();
  assert.deepEqual(watch.addresses(), ['10.0.0.2']);
});

test('the MTU and the state come from sysfs, and are unknown without it', (t) => {
  const sys = mkdtempSync(join(tmpdir(), 'sys-'));
  t.after(() => rmSync(sys, { recursive: true }));
  const device = join(sys, 'class/net/eth0');
  mkdirSync(device, { recursive: true });
  writeFileSync(join(device, 'mtu'), '1450\n');
  writeFileSync(join(device, 'operstate'), 'up\n');
  const list = () => ({ eth0: [{ ...IPV4, address: '10.0.0.1' }] });
  const [known] = watchNetworkInterfaces('/proc', list, sys).interfaces();
  assert.deepEqual([known?.mtu, known?.state], [1450, 'up']);
  const [unknown] = watchNetworkInterfaces('/proc', list, join(sys, 'none')).interfaces();
  assert.deepEqual([unknown?.mtu, unknown?.state], [null, 'unknown']);
});
