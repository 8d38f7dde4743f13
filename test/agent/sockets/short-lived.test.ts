import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  createClosedSocketCollector,
  recordShortLivedConnections,
} from '../../../src/agent/sockets/netlink-table.ts';
import type { SocketTableEntry } from '../../../src/agent/sockets/table.ts';
import type { Socket, TcpInfo } from '../../../src/common/model/socket.ts';
import { buildTable, row } from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';

const LINK = row('10.96.8.10:40000', '10.96.6.11:3888');

/** Creates a closed socket with its final TCP statistics. */
function destroyed(figures: Partial<TcpInfo>, link: Socket = LINK): Socket {
  const [socket] = withTcpInfo(buildTable([link]), () => figures).connections;
  assert.ok(socket);
  return { ...socket, state: 'close' };
}

function rowOf(socket: Socket): SocketTableEntry {
  return {
    state: socket.state,
    localPort: socket.local.port,
    remotePort: socket.remote.port,
    remoteHash: () => 0,
    isPassthrough: () => false,
    queues: () => ({ tx: 0, rx: 0, uid: -1 }),
    socket: () => socket,
  };
}

test('a connection that transferred data between two scans is recorded as short-lived', () => {
  const spoken = destroyed({ sentBytes: 300 });
  assert.deepEqual(
    recordShortLivedConnections([], [spoken], [], 5).map(({ remote, goneMs }) => [
      remote.port,
      goneMs,
    ]),
    [[3888, 5]],
  );
  assert.deepEqual(
    recordShortLivedConnections([], [spoken], [LINK], 5),
    [],
    'a connection that a scan has seen is not short-lived',
  );
});

test('a refused or empty connection is not recorded', () => {
  const refused = destroyed({ sentBytes: 0, receivedBytes: 0 });
  const bare = destroyed({ sentBytes: 0, receivedBytes: 1 });
  const unknown = { ...LINK, state: 'close' } as const;
  assert.deepEqual(recordShortLivedConnections([], [refused, bare, unknown], [], 0), []);
});

test('short-lived connections expire after a minute and are limited in number', () => {
  const [first] = recordShortLivedConnections([], [destroyed({ sentBytes: 1 })], [], 0);
  assert.ok(first);
  assert.deepEqual(recordShortLivedConnections([first], [], [], 59_000), [first]);
  assert.deepEqual(recordShortLivedConnections([first], [], [], 60_000), []);
  const crowd = Array.from({ length: 1_000 }, (_, at) =>
    destroyed({ sentBytes: 1 }, row(`10.96.8.10:${1_024 + at}`, '10.96.6.11:3888')),
  );
  assert.equal(recordShortLivedConnections([], crowd, [], 0).length, 256);
});

test('at most 64 destroyed sockets are kept, and only from peer ports', () => {
  const sink = createClosedSocketCollector({ peer: [3888] });
  sink.keep(rowOf(row('10.96.8.10:8080', '10.0.0.1:1')));
  sink.keep(rowOf(row('10.96.8.10:15006', '10.0.0.1:1')));
  assert.deepEqual(sink.between(), []);
  for (let at = 0; at < 100; at += 1) sink.keep(rowOf(LINK));
  assert.equal(sink.between().length, 64);
});
