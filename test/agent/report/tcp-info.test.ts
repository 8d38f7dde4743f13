import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import {
  APP,
  buildTable,
  istioSidecar,
  member,
  PEERS,
  POD,
  PROXY,
  row,
} from '../connections/rows.ts';
import { TCP_INFO, withTcpInfo } from '../connections/tcp-info.ts';
import { scanOnce } from '../quorum/scans.ts';

/** Adds netlink's TCP statistics to the connections of `uid`. */
function addTcpInfo(
  rows: readonly Socket[],
  heardMs: Readonly<Record<number, number>>,
): SocketTable {
  return withTcpInfo(buildTable(rows), ({ owner }) =>
    owner.kind === 'uid' ? { lastHeardMs: heardMs[owner.uid] ?? 0 } : null,
  );
}

function reportLinks(table: SocketTable | readonly Socket[]): Report['links'] {
  return scanOnce(table).links;
}

const LEARNER = [...member(POD, 'other'), row(`${POD}:40000`, `${PEERS[0]}:2888`)];

test('links have TCP statistics from netlink but not from /proc', () => {
  const [link] = reportLinks(addTcpInfo(LEARNER, { [APP]: 70 }));
  assert.deepEqual(link?.vitals, { ...TCP_INFO, lastHeardMs: 70 });
  assert.equal(reportLinks(LEARNER)[0]?.vitals, null);
});

test('behind a mesh, a link has the statistics of the connection between proxy and peer', () => {
  const meshed = [
    ...LEARNER,
    ...istioSidecar(),
    row(`${POD}:41000`, `${PEERS[0]}:2888`, PROXY),
    row('127.0.0.1:15001', `${POD}:40000`, PROXY),
  ];
  const [link] = reportLinks(addTcpInfo(meshed, { [APP]: 5, [PROXY]: 9_000 }));
  assert.equal(link?.vitals?.lastHeardMs, 9_000);
});

test('a link has no statistics if the mesh hides the connection to the peer', () => {
  const inbound = [
    ...member(POD, 'leader'),
    ...istioSidecar(),
    row(`${POD}:2888`, '127.0.0.6:41000'),
    row('127.0.0.6:41000', `${POD}:2888`, PROXY),
    row(`${POD}:15006`, `${PEERS[0]}:42000`, PROXY),
  ];
  const [link] = reportLinks(addTcpInfo(inbound, { [APP]: 5, [PROXY]: 6 }));
  assert.ok(link !== undefined);
  assert.equal(link.vitals, null);
});
