import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { readConnectFailures } from '../../../../src/agent/evidence/mesh/clusters.ts';
import { parseCount, parseDecimal } from '../../../../src/common/util/pure/numbers.ts';

/** Formats a number as Java's `Double.toString` does. */
function formatAsJava(value: number): string {
  const isPlain = value === 0 || (Math.abs(value) >= 1e-3 && Math.abs(value) < 1e7);
  const [digits = '', exponent] = (isPlain ? String(value) : value.toExponential()).split('e');
  const mantissa = digits.includes('.') ? digits : `${digits}.0`;
  return exponent === undefined ? mantissa : `${mantissa}E${Number(exponent)}`;
}

const FORMATS = [String, formatAsJava, (value: number) => value.toExponential()];

test('the forms that servers print are parsed', () => {
  const counts = ['0', '0.0', '-0.0', '1144.0', '1.0E7', '1.2345678E7', '1e+07'].map(parseCount);
  assert.deepEqual(counts, [0, 0, 0, 1_144, 1e7, 12_345_678, 1e7]);
});

test('every finite number is parsed in every format', async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => {
      for (const format of FORMATS) assert.equal(parseDecimal(format(value)), value + 0);
    }),
  );
});

test('every count is parsed in every format', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), (value) => {
      for (const format of FORMATS) assert.equal(parseCount(format(value)), value);
    }),
  );
});

test('other text is unknown, and never zero', async () => {
  for (const text of ['', ' ', '0x10', '1,5', 'NaN', 'Infinity', '1e999', '7 ms', null, [], false])
    assert.equal(parseDecimal(text), null, String(text));
  for (const text of ['-1', '0.5', '9007199254740993']) assert.equal(parseCount(text), null, text);
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      assert.ok(parseDecimal(text) === null || /^[\d.eE+-]+$/.test(text));
    }),
  );
});

test('a counter of Envoy is zero if it is omitted, and unknown if it is not understood', () => {
  function read(value: unknown) {
    const address = { socket_address: { address: '192.0.2.1', port_value: 2888 } };
    const host = { address, stats: [{ name: 'cx_connect_fail', value }] };
    const clusters = { cluster_statuses: [{ name: 'outbound|2888||zk', host_statuses: [host] }] };
    return readConnectFailures(clusters, [2888])?.[0]?.failures;
  }
  assert.deepEqual([undefined, '4', '1e+07', 'many'].map(read), [0, 4, 1e7, undefined]);
});
