import type { Endpoint, SocketRow } from './sockets.ts';

const HEADER =
  '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode';
const STATE_CODES = { established: '01', 'syn-sent': '02', listen: '0A' };
const LINE_WIDTH = 149;

/** Formats sockets as `net/ipv4/tcp_ipv4.c` prints them on a little-endian machine. */
export function formatProcNetTcp(rows: readonly SocketRow[]): string {
  return [HEADER, ...rows.map(formatRow)].map((line) => `${line.padEnd(LINE_WIDTH)}\n`).join('');
}

function formatRow(row: SocketRow, slot: number): string {
  return [
    `${String(slot).padStart(4)}:`,
    formatEndpoint(row.local),
    formatEndpoint(row.remote),
    STATE_CODES[row.state],
    `${formatHex(row.unackedBytes, 8)}:${formatHex(row.unreadBytes, 8)}`,
    row.unackedBytes > 0 ? '01:00000019' : '00:00000000',
    formatHex(row.retransmits, 8),
    String(row.uid).padStart(5),
    '       0',
    4_711 + slot,
    '1 00000000fe1295c5 100 0 0 10 0',
  ].join(' ');
}

function formatEndpoint({ address, port }: Endpoint): string {
  const word = address.split('.').reduceRight((sum, octet) => sum * 256 + Number(octet), 0);
  return `${formatHex(word, 8)}:${formatHex(port, 4)}`;
}

function formatHex(value: number, digits: number): string {
  return value.toString(16).toUpperCase().padStart(digits, '0');
}
