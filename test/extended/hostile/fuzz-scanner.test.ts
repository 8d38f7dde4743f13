import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import { createProcNetTcpParser } from '../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../src/agent/sockets/table.ts';
import type { SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { fileText, getSocketFamily } from '../../agent/sockets/kernel-text.ts';
import { anyRows } from './any-rows.ts';
import { iterations } from './iterations.ts';
import { referenceTable } from './reference-table.ts';

const WATCHED = groupPortsByPurpose(zookeeper, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS);
/** The number of sockets is below all of the scanner's limits, so that none is dropped. */
const ROWS = 12;

const files = anyRows(zookeeper, ROWS).map((rows) =>
  (['tcp', 'tcp6'] as const).map((family) =>
    fileText(rows.filter((one) => getSocketFamily(one) === family)),
  ),
);

function scan(texts: readonly (readonly Uint8Array[])[]): SocketTable {
  const scanner = createProcNetTcpParser({ watched: WATCHED, rowCap: 4096, littleEndian: true });
  for (const pieces of texts) {
    for (const piece of pieces) scanner.push(piece);
    scanner.end();
  }
  return scanner.table();
}

function assertSame(table: SocketTable, texts: readonly string[]): void {
  const { listeners, connections, timeWaits, rowsRead, duplicates, malformed } = table;
  assert.deepEqual(
    { listeners, connections, timeWaits, rowsRead, duplicates },
    referenceTable(texts, WATCHED),
  );
  assert.deepEqual(malformed, {});
}

function pieces(text: string, sizes: readonly number[]): Uint8Array[] {
  const bytes = Buffer.from(text);
  const cut: Uint8Array[] = [];
  let from = 0;
  for (const size of sizes) {
    cut.push(bytes.subarray(from, from + size));
    from += size;
  }
  return [...cut, bytes.subarray(from)];
}

test('the scanner agrees with the reference parser for any chunk size', async () => {
  const sizes = fc.array(fc.integer({ min: 1, max: 300 }), { maxLength: 30 });
  await fc.assert(
    fc.property(files, sizes, (texts, cuts) => {
      assertSame(scan(texts.map((text) => [Buffer.from(text)])), texts);
      assertSame(scan(texts.map((text) => pieces(text, cuts))), texts);
    }),
    iterations(4_000),
  );
});

test('a table split at any byte gives the same result', async () => {
  await fc.assert(
    fc.property(files, (texts) => {
      const longest = Math.max(...texts.map((text) => text.length));
      for (let at = 0; at <= longest; at += 1) {
        assertSame(scan(texts.map((text) => pieces(text, [at]))), texts);
      }
    }),
    iterations(15),
  );
});

test('a table that is truncated at any byte yields no invented socket', async () => {
  await fc.assert(
    fc.property(files, (texts) => {
      const whole = new Set(referenceTable(texts, WATCHED).connections.map(ends));
      for (const text of texts) {
        for (let at = 0; at <= text.length; at += 1) {
          const { connections } = scan([[Buffer.from(text.slice(0, at))]]);
          for (const row of connections) assert.ok(whole.has(ends(row)), `cut at ${at}`);
        }
      }
    }),
    iterations(40),
  );
});

test('random bytes are counted as malformed without throwing', async () => {
  const change = fc.record({ at: fc.nat(5_000), byte: fc.oneof(fc.nat(255), fc.constant(0x0a)) });
  await fc.assert(
    fc.property(files, fc.array(change, { minLength: 1, maxLength: 5 }), (texts, changes) => {
      const bytes = Buffer.from(texts.join(''));
      for (const { at, byte } of changes) bytes[at % bytes.length] = byte;
      const { rowsRead, malformed } = scan([[bytes]]);
      const refused = Object.values(malformed).reduce((sum, rows) => sum + rows, 0);
      assert.ok(rowsRead + refused <= bytes.toString('latin1').split('\n').length);
    }),
    iterations(8_000),
  );
});

function ends({ local, remote }: SocketTable['connections'][number]): string {
  return JSON.stringify([local, remote]);
}
