import type { Socket, SocketTable, TcpInfo } from '../../../src/common/model/socket.ts';

/** The TCP info of a healthy connection within one rack. */
export const TCP_INFO: TcpInfo = {
  lastHeardMs: 620,
  lastSentMs: 1,
  rttMs: 0.5,
  receivedBytes: 1_000,
  sentBytes: 1_000,
  retransmittedBytes: 0,
  pathMtuBytes: 1_500,
  lastAckMs: 620,
  sentSegments: 20,
  retransmittedSegments: 0,
  duplicateSegments: 0,
  sackedSegments: 0,
  segmentBytes: 1_448,
  windowLimitedMs: 0,
  bufferLimitedMs: 0,
};

/**
 * Adds TCP info to the ESTABLISHED sockets, as netlink does. The callback overrides the healthy
 * defaults.
 */
export function withTcpInfo(
  table: SocketTable,
  of: (row: Socket) => Partial<TcpInfo> | null,
): SocketTable {
  return {
    ...table,
    connections: table.connections.map((row) => {
      const changes = row.state === 'established' ? of(row) : null;
      return changes === null ? row : { ...row, tcpInfo: { ...TCP_INFO, ...changes } };
    }),
  };
}
