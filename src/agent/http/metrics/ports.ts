import type { ListenerBindScope } from '../../../common/model/link.ts';
import type {
  InterfaceReport,
  KernelTcpCounters,
  PortReport,
} from '../../../common/model/report.ts';
import { TCP_STATES } from '../../../common/model/socket.ts';
import {
  defineCounter,
  defineGauge,
  defineSeriesPerPort,
  defineSeriesPerPortAndState,
  type MetricDefinition,
  type MetricSeriesDefinition,
  type MetricsInput,
  toSamples,
  type Value,
} from './definition.ts';

const BIND_SCOPES = ['wildcard', 'pod', 'loopback'] as const satisfies readonly ListenerBindScope[];
const DIRECTIONS = ['inbound', 'outbound'] as const;

export const socketCountMetric = defineGauge(
  'quorum_probe_sockets',
  'Sockets with this local or remote port, by TCP state.',
  defineSeriesPerPortAndState('state', TCP_STATES, (port, state, source) => {
    const found = findPortReport(port, source);
    return found && (found.states[state] ?? 0);
  }),
);

/** Metrics about the listener, connections and queues of each monitored port. */
export const portMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_listening',
    'Whether the server listens on this port.',
    defineSeriesPerPort((port, source) => {
      const found = findPortReport(port, source);
      return found && found.listener !== null;
    }),
  ),
  defineGauge(
    'quorum_probe_listener_reach',
    'Kind of address that the listener is bound to; always 1. Absent without a listener.',
    defineSeriesPerPortAndState('reach', BIND_SCOPES, (port, reach, source) =>
      findPortReport(port, source)?.listener?.reach === reach ? 1 : undefined,
    ),
  ),
  defineGauge(
    'quorum_probe_links',
    'ESTABLISHED connections of the server, including stalled ones. A connection through a mesh proxy counts once. On a port of the peers, known clients do not count.',
    defineSeriesPerPortAndState(
      'direction',
      DIRECTIONS,
      (port, direction, source) => findUsedPort(port, source)?.links[direction],
    ),
  ),
  defineGauge(
    'quorum_probe_links_expected',
    'Number of connections that a healthy member in this role has. Absent if unknown.',
    definePortSeries(({ links }) => links.expected ?? undefined),
  ),
  defineGauge(
    'quorum_probe_stalled_links',
    'Connections that retransmit data without an acknowledgement or have a zero window.',
    definePortSeries(({ links }) => links.stalled),
  ),
  defineGauge(
    'quorum_probe_accept_queue',
    'Connections that wait for the server to accept them. Absent without a listener.',
    definePortSeries(({ listener }) => listener?.acceptQueue),
  ),
  defineGauge(
    'quorum_probe_unread_bytes',
    'Bytes received on this port that the server has not read.',
    definePortSeries(({ unreadBytes }) => unreadBytes),
  ),
  defineGauge(
    'quorum_probe_unacked_bytes',
    'Bytes sent on this port that the other end has not acknowledged.',
    definePortSeries(({ unackedBytes }) => unackedBytes),
  ),
  defineCounter(
    'quorum_probe_link_opened_total',
    'Connections opened since the sidecar started.',
    definePortSeries(({ port }, { totals }) => totals.linksOpened.get(port) ?? 0),
  ),
  defineCounter(
    'quorum_probe_link_lost_total',
    'Connections closed since the sidecar started.',
    definePortSeries(({ port }, { totals }) => totals.linksLost.get(port) ?? 0),
  ),
];

/** Defines one series for each port that is in use. */
function definePortSeries(
  value: (port: PortReport, source: MetricsInput) => Value,
): MetricSeriesDefinition {
  return defineSeriesPerPort((port, source) => {
    const found = findUsedPort(port, source);
    return found && value(found, source);
  });
}

/**
 * A profile also lists ports that many servers never open, such as a client port for TLS. A port is in use if it
 * has a socket, or if it should have or has had connections to other members.
 */
function findUsedPort(port: number, source: MetricsInput): PortReport | undefined {
  const found = findPortReport(port, source);
  if (found === null) return undefined;
  const { listener, links, states } = found;
  const isUsed =
    listener !== null ||
    links.expected !== null ||
    Object.values(states).some((count) => count > 0) ||
    (source.totals.linksOpened.get(port) ?? 0) > 0;
  return isUsed ? found : undefined;
}

function findPortReport(port: number, { report }: MetricsInput): PortReport | null {
  return report.ports.find((one) => one.port === port) ?? null;
}

/** Accept queue limits, and the kernel's TCP and network interface counters. */
export const kernelMetrics: readonly MetricDefinition[] = [
  defineGauge(
    'quorum_probe_accept_queue_limit',
    'Maximum length of the accept queue. Absent without a listener or if netlink is unavailable.',
    definePortSeries(({ listener }) => listener?.acceptQueueLimit ?? undefined),
  ),
  defineTcpCounter(
    'attempt_fails',
    'attemptFails',
    'Connections that failed to open (snmp AttemptFails).',
  ),
  defineTcpCounter(
    'estab_resets',
    'estabResets',
    'Established connections reset (snmp EstabResets).',
  ),
  defineTcpCounter('retrans_segs', 'retransSegs', 'Segments retransmitted (snmp RetransSegs).'),
  defineTcpCounter('out_rsts', 'outRsts', 'Resets sent (snmp OutRsts).'),
  defineTcpCounter(
    'listen_overflows',
    'listenOverflows',
    'Connections dropped for a full accept queue (netstat ListenOverflows).',
  ),
  defineTcpCounter(
    'listen_drops',
    'listenDrops',
    'Connection attempts dropped (netstat ListenDrops).',
  ),
  defineTcpCounter('timeouts', 'timeouts', 'Retransmission timeouts (netstat TCPTimeouts).'),
  defineInterfaceCounter(
    'receive',
    'bytes',
    'Bytes received by an interface that holds a pod address.',
  ),
  defineInterfaceCounter(
    'receive',
    'errors',
    'Receive errors of an interface that holds a pod address.',
  ),
  defineInterfaceCounter(
    'receive',
    'drops',
    'Packets dropped on receipt by an interface that holds a pod address.',
  ),
  defineInterfaceCounter(
    'transmit',
    'bytes',
    'Bytes sent by an interface that holds a pod address.',
  ),
  defineInterfaceCounter(
    'transmit',
    'errors',
    'Transmit errors of an interface that holds a pod address.',
  ),
  defineInterfaceCounter(
    'transmit',
    'drops',
    'Packets dropped on sending by an interface that holds a pod address.',
  ),
];

function defineTcpCounter(
  name: string,
  field: keyof KernelTcpCounters,
  help: string,
): MetricDefinition {
  return defineCounter(
    `quorum_probe_tcp_${name}_total`,
    help,
    ({ report }) => report.counters[field],
  );
}

function defineInterfaceCounter(
  direction: 'receive' | 'transmit',
  field: keyof InterfaceReport['receive'],
  help: string,
): MetricDefinition {
  return defineCounter(`quorum_probe_network_${direction}_${field}_total`, help, {
    labels: ['interface'],
    samples: ({ report: { interfaces, member } }) =>
      interfaces
        .filter(({ addresses }) => addresses.some((one) => member.addresses.includes(one)))
        .flatMap((found) => toSamples({ interface: found.name }, found[direction][field])),
  });
}
