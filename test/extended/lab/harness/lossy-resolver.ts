/**
 * A DNS server that drops some queries, as real resolvers and network policies do. Its argument is JSON
 * with the address to listen on, the IPv4 address of each name, and what to drop for each client address.
 */
import { createSocket } from 'node:dgram';

/** With `repeated`, a client gets one answer for each question, and then none. */
export type DroppedQueries = 'aaaa' | 'unknown-names' | 'repeated';

const TYPE_A = 1;
const { address, zone, dropped } = JSON.parse(process.argv[2] ?? '') as {
  address: string;
  zone: Record<string, string>;
  dropped: Record<string, DroppedQueries>;
};
const answered = new Set<string>();
const socket = createSocket('udp4');

socket.on('message', (query, client) => {
  const labels: string[] = [];
  let at = 12;
  for (; query.readUInt8(at) > 0; at += 1 + query.readUInt8(at))
    labels.push(query.toString('latin1', at + 1, at + 1 + query.readUInt8(at)));
  const type = query.readUInt16BE(at + 1);
  const found = zone[labels.join('.')];
  const question = `${client.address} ${type} ${labels.join('.')}`;
  const isDropped = {
    aaaa: type !== TYPE_A,
    'unknown-names': found === undefined,
    repeated: answered.has(question),
  };
  const fault = dropped[client.address];
  if (fault !== undefined && isDropped[fault]) return;
  answered.add(question);
  // The record points to the question's name, and has the class IN and a TTL of 5 s (RFC 1035, 4.1).
  const record =
    found !== undefined && type === TYPE_A
      ? [0xc0, 12, 0, TYPE_A, 0, 1, 0, 0, 0, 5, 0, 4, ...found.split('.').map(Number)]
      : [];
  const flags = [0x85, found === undefined ? 0x83 : 0x80];
  const counts = [0, 1, 0, record.length > 0 ? 1 : 0, 0, 0, 0, 0];
  const response = [...query.subarray(0, 2), ...flags, ...counts, ...query.subarray(12, at + 5)];
  socket.send(Buffer.from([...response, ...record]), client.port, client.address);
});
socket.bind(53, address, () => console.log('listening'));
