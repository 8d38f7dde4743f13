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

/** Metrics about the listener, sockets, connections and queues of each monitored port. */
export const portMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_listening',
    'Whether the server listens on this port.',
    reported(({ listener }) => listener !== null),
  ),
  gauge(
    'quorum_probe_listener_reach',
    'Kind of address that the listener is bound to: 1 for the current kind. All series are 0 without a listener.',
    perPortAnd('reach', REACHES, (port, reach, source) => {
      const found = reportOf(port, source);
      return found && found.listener?.reach === reach;
    }),
  ),
  gauge(
    'quorum_probe_sockets',
    'Sockets with this local or remote port, by TCP state.',
    perPortAnd('state', TCP_STATES, (port, state, source) => {
      const found = reportOf(port, source);
      return found && (found.states[state] ?? 0);
    }),
  ),
  gauge(
    'quorum_probe_links',
    'ESTABLISHED connections of the server, including stalled ones. A connection through a mesh proxy counts once.',
    perPortAnd(
      'direction',
      DIRECTIONS,
      (port, direction, source) => reportOf(port, source)?.links[direction] ?? null,
    ),
  ),
  gauge(
    'quorum_probe_links_expected',
    'Number of connections that a healthy member in this role has. NaN if unknown.',
    reported(({ links }) => links.expected),
  ),
  gauge(
    'quorum_probe_stalled_links',
    'Connections that retransmit data without an acknowledgement or have a zero window.',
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
    'Connections opened since the probe started.',
    perPort((port, { totals }) => totals.linksOpened.get(port) ?? 0),
  ),
  counter(
    'quorum_probe_link_lost_total',
    'Connections closed since the probe started.',
    perPort((port, { totals }) => totals.linksLost.get(port) ?? 0),
  ),
];

/**
 * Defines one series for each monitored port. The value is NaN if the report does not contain the
 * port.
 */
function reported(value: (port: PortReport) => number | boolean | null): Series {
  return perPort((port, source) => {
    const found = reportOf(port, source);
    return found && value(found);
  });
}

function reportOf(port: number, { report }: MetricSource): PortReport | null {
  return report.ports.find((one) => one.port === port) ?? null;
}

/** Accept queue limits, and the kernel's TCP and network interface counters. */
export const kernelMetrics: readonly MetricDefinition[] = [
  gauge(
    'quorum_probe_accept_queue_limit',
    'Maximum length of the accept queue. NaN without a listener or if netlink is unavailable.',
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
  tcp('timeouts', 'timeouts', 'Retransmission timeouts (netstat TCPTimeouts).'),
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
