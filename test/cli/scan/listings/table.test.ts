import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createProcNetTcpParser } from '../../../../src/agent/sockets/proc.ts';
import type { WatchedPorts } from '../../../../src/agent/sockets/table.ts';
import { groupOutputsByHost } from '../../../../src/cli/scan/listings/hosts.ts';
import { parseSocketToolOutput } from '../../../../src/cli/scan/listings/listing.ts';
import { buildHostSocketTable } from '../../../../src/cli/scan/listings/observe-listing.ts';
import { COMPLETE_SOCKET_SCAN, type SocketTable } from '../../../../src/common/model/socket.ts';
import { CAPTURES } from '../../../support/captures.ts';

const fixtures = new URL('../../../fixtures/', import.meta.url).pathname;

const watched: WatchedPorts = {
  counted: [2181, 2281],
  peer: [2888, 3888],
  capture: [15_001, 15_006, 15_008],
  markers: [],
};

/** Builds the socket table of a single-host listing. */
function buildTable(text: string): SocketTable {
  const hosts = groupOutputsByHost(parseSocketToolOutput(text));
  assert.ok(hosts.length <= 1);
  const [host] = hosts;
  if (host === undefined) return createProcNetTcpParser({ watched, rowCap: 1 }).table();
  return buildHostSocketTable(host, watched, COMPLETE_SOCKET_SCAN);
}

const captures = [fixtures, CAPTURES].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => /(?:\/tcp6?|\.tcp)$/.test(path))
    .map((path) => join(folder, path)),
);

/** The kernel can print a row twice. The scanner counts both rows, but a listing keeps only one. */
function withoutRepeats(text: string): string {
  const rows = new Map(
    text.split('\n').map((row) => [row.trim().split(/\s+/, 3).slice(1).join(), row]),
  );
  return [...rows.values()].join('\n');
}

test('every capture gives the same table as pasted text and through the scanner', () => {
  assert.ok(captures.length > 100, `${captures.length} captures`);
  for (const path of captures) {
    const bytes = withoutRepeats(readFileSync(path, 'latin1'));
    const scanner = createProcNetTcpParser({ watched, rowCap: 10_000, littleEndian: true });
    scanner.push(Buffer.from(bytes));
    scanner.end();
    const expected = scanner.table();
    const table = buildTable(bytes);
    assert.deepEqual(
      { ...table, timeWaits: table.timeWaits.slice(0, expected.timeWaits.length) },
      expected,
      path,
    );
  }
});

test("the article's listing counts each port's rows and keeps those of the peer ports", () => {
  const text = readFileSync(join(fixtures, 'article/after.netstat'), 'utf8');
  const table = buildTable(text);
  assert.equal(table.listeners.length, 3);
  assert.equal(table.connections.length, 8);
  assert.equal(table.ports.get(2181)?.states.time_wait, 12);
  assert.equal(table.ports.get(2888)?.states.established, 4);
  assert.equal(table.rowsRead, 23);
});

test('client links of a listing are counted without an owner', () => {
  const table = buildTable(
    [
      'tcp 7 0 10.0.0.1:2181 10.0.0.9:40000 ESTABLISHED',
      'tcp 0 5 10.0.0.1:2181 10.0.0.9:40001 CLOSE_WAIT',
    ].join('\n'),
  );
  const counts = table.ports.get(2181);
  assert.deepEqual([...(counts?.inboundByUid ?? [])], [[-1, 1]]);
  assert.deepEqual([counts?.unreadBytes, counts?.unackedBytes], [7, 5]);
  assert.deepEqual(table.connections, []);
});
