import type { InterfaceReport, KernelTcpCounters } from '../../common/model/report.ts';

/**
 * Parses one group of kernel counters, such as `Tcp`, from `/proc/net/snmp` or `/proc/net/netstat`.
 * A group is a line of names followed by a line of values (`net/ipv4/proc.c`).
 */
export function parseProcNetCounterGroup(text: string, group: string): ReadonlyMap<string, number> {
  const [header = '', line = ''] = findLinesWithPrefix(`\n${text}`, `\n${group}: `);
  const names = header.split(/\s+/);
  const values = line.split(/\s+/);
  const named = new Map<string, number>();
  for (let at = 1; at < names.length; at += 1) {
    const name = names[at];
    const value = Number(values[at]);
    if (name !== undefined && Number.isSafeInteger(value) && value >= 0) named.set(name, value);
  }
  return named;
}

/**
 * Returns the first two lines that begin with `prefix`, which must include the preceding newline.
 * The function avoids splitting the whole text, because the sidecar parses `/proc/net/snmp` very
 * often.
 */
function findLinesWithPrefix(text: string, prefix: string): readonly string[] {
  const lines: string[] = [];
  for (let at = text.indexOf(prefix); at >= 0 && lines.length < 2;) {
    const end = text.indexOf('\n', at + 1);
    lines.push(text.slice(at + 1, end < 0 ? undefined : end));
    at = end < 0 ? -1 : text.indexOf(prefix, end);
  }
  return lines;
}

/** Parses the TCP counters of this network namespace. A missing counter is `null`. */
export function parseKernelTcpCounters(
  snmp: string | null,
  netstat: string | null,
): KernelTcpCounters {
  const tcp = parseProcNetCounterGroup(snmp ?? '', 'Tcp');
  const ext = parseProcNetCounterGroup(netstat ?? '', 'TcpExt');
  return {
    activeOpens: tcp.get('ActiveOpens') ?? null,
    passiveOpens: tcp.get('PassiveOpens') ?? null,
    attemptFails: tcp.get('AttemptFails') ?? null,
    estabResets: tcp.get('EstabResets') ?? null,
    currEstab: tcp.get('CurrEstab') ?? null,
    retransSegs: tcp.get('RetransSegs') ?? null,
    outRsts: tcp.get('OutRsts') ?? null,
    listenOverflows: ext.get('ListenOverflows') ?? null,
    listenDrops: ext.get('ListenDrops') ?? null,
    timeouts: ext.get('TCPTimeouts') ?? null,
  };
}

/**
 * Parses the number of TCP sockets in use from `/proc/net/sockstat` or `sockstat6`. The number does
 * not include TIME_WAIT sockets.
 */
export function parseSocketsInUse(text: string, protocol: 'TCP' | 'TCP6'): number | null {
  const match = new RegExp(`^${protocol}: inuse (\\d+)`, 'm').exec(text);
  return match === null ? null : Number(match[1]);
}

export type InterfaceCounters = Pick<InterfaceReport, 'receive' | 'transmit'>;

/** `/proc/net/dev` has eight receive columns and eight transmit columns. */
const COLUMNS = 16;

/**
 * Parses the byte, error and drop counters of each network interface from `/proc/net/dev`. The
 * kernel defines the format in `dev_seq_printf_stats` (`net/core/net-procfs.c`).
 */
export function parseInterfaceCounters(text: string): ReadonlyMap<string, InterfaceCounters> {
  const interfaces = new Map<string, InterfaceCounters>();
  for (const line of text.split('\n')) {
    // Split at the last colon, because an interface name such as `eth0:1` can also contain one.
    const colon = line.lastIndexOf(':');
    const name = line.slice(0, Math.max(0, colon)).trim();
    const columns = line
      .slice(colon + 1)
      .trim()
      .split(/\s+/, COLUMNS + 1);
    if (name === '' || /\s/.test(name)) continue;
    if (columns.length !== COLUMNS || !columns.every((column) => /^\d+$/.test(column))) continue;
    const values = columns.map(Number);
    const at = (column: number): number => values[column] ?? 0;
    interfaces.set(name, {
      receive: { bytes: at(0), errors: at(2), drops: at(3) },
      transmit: { bytes: at(8), errors: at(10), drops: at(11) },
    });
  }
  return interfaces;
}
