import type { ListenerReach } from '../../model/link.ts';
import type { Counters, InterfaceReport, PortReport } from '../../model/report.ts';
import { TCP_STATES } from '../../model/socket.ts';
import {
  counter,
  gauge,
  type MetricDefinition,
  type MetricSource,
  perPort,
  perPortAnd,
  type Series,
  sample,
} from './definition.ts';

const REACHES = ['wildcard', 'pod', 'loopback'] as const satisfies readonly ListenerReach[];
const DIRECTIONS = ['inbound', 'outbound'] as const;

/** Every watched port: its listener, its sockets, its links and their bytes. */
export const portMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_listening',
    'Whether the server listens on this port.',
    reported(({ listener }) => listener !== null),
  ),
  gauge(
    'quorum_probe_listener_reach',
    'Where the listener can be reached from: 1 for the current reach, all 0 without a listener.',
    perPortAnd('reach', REACHES, (port, reach, source) => {
      const found = reportOf(port, source);
      return found && found.listener?.reach === reach;
    }),
  ),
  gauge(
    'quorum_probe_sockets',
    "Socket rows whose local or remote port is this one, by the kernel's TCP state.",
    perPortAnd('state', TCP_STATES, (port, state, source) => {
      const found = reportOf(port, source);
      return found && (found.states[state] ?? 0);
    }),
  ),
  gauge(
    'quorum_probe_links',
    "ESTABLISHED links of the server, including stalled ones; a mesh proxy's connections are folded in.",
    perPortAnd(
      'direction',
      DIRECTIONS,
      (port, direction, source) => reportOf(port, source)?.links[direction] ?? null,
    ),
  ),
  gauge(
    'quorum_probe_links_expected',
    'Links that a healthy member of this role has; NaN if the rows do not show it.',
    reported(({ links }) => links.expected),
  ),
  gauge(
    'quorum_probe_stalled_links',
    'Links whose data is retransmitted without an acknowledgement, or that have a zero window.',
    reported(({ links }) => links.stalled),
  ),
  gauge(
    'quorum_probe_accept_queue',
    'Connections that wait for the server to accept them.',
    reported(({ listener }) => listener?.acceptQueue ?? 0),
  ),
  gauge(
    'quorum_probe_unread_bytes',
    'Bytes received on this port that the server has not read.',
    reported(({ unreadBytes }) => unreadBytes),
  ),
  gauge(
    'quorum_probe_unacked_bytes',
    'Bytes sent on this port that the other end has not acknowledged.',
    reported(({ unackedBytes }) => unackedBytes),
  ),
  counter(
    'quorum_probe_link_opened_total',
    'Links that have appeared since the probe started.',
    perPort((port, { totals }) => totals.linksOpened.get(port) ?? 0),
  ),
  counter(
    'quorum_probe_link_lost_total',
    'Links that have ended since the probe started.',
    perPort((port, { totals }) => totals.linksLost.get(port) ?? 0),
  ),
];

/** A value of each watched port; NaN for one that the report does not hold. */
function reported(value: (port: PortReport) => number | boolean | null): Series {
  return perPort((port, source) => {
    const found = reportOf(port, source);
    return found && value(found);
  });
}

function reportOf(port: number, { report }: MetricSource): PortReport | null {
  return report.ports.find((one) => one.port === port) ?? null;
}

/** What the kernel alone knows: how long accept queues may be, and its own counters, as raw as it keeps them. */
export const kernelMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_accept_queue_limit',
    'Connections that may wait to be accepted; NaN without a listener, and where netlink does not serve.',
    reported(({ listener }) => listener?.acceptQueueLimit ?? null),
  ),
  tcp('attempt_fails', 'attemptFails', 'Connections that failed to open (snmp AttemptFails).'),
  tcp('estab_resets', 'estabResets', 'Established connections reset (snmp EstabResets).'),
  tcp('retrans_segs', 'retransSegs', 'Segments retransmitted (snmp RetransSegs).'),
  tcp('out_rsts', 'outRsts', 'Resets sent (snmp OutRsts).'),
  tcp(
    'listen_overflows',
    'listenOverflows',
    'Connections dropped for a full accept queue (netstat ListenOverflows).',
  ),
  tcp('listen_drops', 'listenDrops', 'Connection attempts dropped (netstat ListenDrops).'),
  tcp('timeouts', 'timeouts', 'Retransmission timers that ran out (netstat TCPTimeouts).'),
  network('receive', 'bytes', 'Bytes received by an interface that holds a pod address.'),
  network('receive', 'errors', 'Receive errors of an interface that holds a pod address.'),
  network(
    'receive',
    'drops',
    'Packets dropped on receipt by an interface that holds a pod address.',
  ),
  network('transmit', 'bytes', 'Bytes sent by an interface that holds a pod address.'),
  network('transmit', 'errors', 'Transmit errors of an interface that holds a pod address.'),
  network(
    'transmit',
    'drops',
    'Packets dropped on sending by an interface that holds a pod address.',
  ),
];

function tcp(name: string, of: keyof Counters, help: string): MetricDefinition {
  return counter(`quorum_probe_tcp_${name}_total`, help, ({ report }) => report.counters[of]);
}

function network(
  direction: 'receive' | 'transmit',
  what: keyof InterfaceReport['receive'],
  help: string,
): MetricDefinition {
  return counter(`quorum_probe_network_${direction}_${what}_total`, help, {
    labels: ['interface'],
    samples: ({ report: { interfaces, member } }) =>
      interfaces
        .filter(({ addresses }) => addresses.some((one) => member.addresses.includes(one)))
        .map((found) => sample({ interface: found.name }, found[direction][what])),
  });
}
