import { buildChart, buildTimeline } from './panels.ts';
import type { Panels } from './rows.ts';
import type { QueryScope } from './scope.ts';
import { LINKED } from './states.ts';

/** Excludes client ports, which have no expected number of connections. */
const PEERS_ONLY = 'port_role!="client"';

/** Builds the row about sockets and the connections between members. */
export function buildLinkRow({ select }: QueryScope): Panels {
  return [
    buildChart({
      title: 'Sockets',
      description:
        'The sockets in each pod by port and TCP state, including those of a mesh proxy. A state has a line only while it has sockets.',
      columns: 24,
      queries: [
        {
          expr: `max by (pod, port, state) (${select('sockets')}) > 0`,
          legend: '{{pod}} {{port}} {{state}}',
        },
      ],
    }),
    buildChart({
      title: 'Links',
      description:
        'Established connections by port and direction. A connection through a mesh proxy counts once.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role, direction) (${select('links')})`,
          legend: '{{pod}} {{port_role}} {{direction}}',
        },
      ],
    }),
    buildChart({
      title: 'Missing links',
      description:
        'Expected connections minus established connections. Election connections that were closed while idle are harmless.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${select('links_expected', PEERS_ONLY)}) - sum by (pod, port_role) (${select('links')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    buildTimeline(
      {
        title: 'Peers',
        description: 'Whether a member has a working link to a peer that its role needs.',
        columns: 12,
        queries: [
          { expr: `max by (pod, peer) (${select('peer_linked')})`, legend: '{{pod}} to {{peer}}' },
        ],
      },
      LINKED,
    ),
    buildChart({
      title: 'Links opened and lost',
      description:
        'Peer connections opened and lost per minute. A sustained rate means that members keep reconnecting.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${select('link_opened_total', PEERS_ONLY)}[$__rate_interval])) * 60`,
          legend: '{{pod}} opened',
        },
        {
          expr: `-sum by (pod) (rate(${select('link_lost_total', PEERS_ONLY)}[$__rate_interval])) * 60`,
          legend: '{{pod}} lost',
        },
      ],
    }),
  ];
}

/** Builds the row of per-peer TCP statistics, which are available only through netlink. */
export function buildPeerRow({ select }: QueryScope): Panels {
  const byPeer = '{{pod}} to {{peer}}';
  return [
    buildChart({
      title: 'Time since last data',
      description:
        'Time since data last arrived from each peer. A healthy peer sends data at every heartbeat.',
      columns: 8,
      unit: 's',
      queries: [
        { expr: `max by (pod, peer) (${select('peer_last_heard_seconds')})`, legend: byPeer },
      ],
    }),
    buildChart({
      title: 'Round trip',
      description: 'The kernel’s smoothed round-trip time on the links with a peer.',
      columns: 8,
      unit: 's',
      queries: [{ expr: `max by (pod, peer) (${select('peer_rtt_seconds')})`, legend: byPeer }],
    }),
    buildChart({
      title: 'Bytes retransmitted',
      description:
        'Bytes retransmitted to each peer per second. This is the earliest sign of packet loss.',
      columns: 8,
      unit: 'Bps',
      queries: [
        {
          expr: `sum by (pod, peer) (rate(${select('peer_retransmitted_bytes_total')}[$__rate_interval]))`,
          legend: byPeer,
        },
      ],
    }),
  ];
}

/** Builds the row of queues and TCP counters that reveal network faults and hung servers. */
export function buildNetworkRow({ select }: QueryScope): Panels {
  return [
    buildChart({
      title: 'Stalled links',
      description:
        'Established connections that are retransmitting or whose peer has a zero receive window.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${select('stalled_links')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    buildChart({
      title: 'Unacknowledged bytes',
      description: 'Sent to peers and clients, not yet acknowledged.',
      columns: 12,
      unit: 'bytes',
      queries: [
        {
          expr: `sum by (pod, port_role) (${select('unacked_bytes')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    buildChart({
      title: 'Accept queue',
      description:
        'Connections that the server has not accepted yet. The value should stay at zero.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${select('accept_queue')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    buildChart({
      title: 'Unread bytes',
      description: 'Received by the kernel, not yet read by the server.',
      columns: 12,
      unit: 'bytes',
      queries: [
        {
          expr: `sum by (pod, port_role) (${select('unread_bytes')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    buildChart({
      title: 'Failed attempts and resets',
      description:
        'The pod’s TCP counters, per second. Both rise if a mesh proxy forwards peer traffic to a closed loopback port.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${select('tcp_attempt_fails_total')}[$__rate_interval]))`,
          legend: '{{pod}} failed attempts',
        },
        {
          expr: `sum by (pod) (rate(${select('tcp_out_rsts_total')}[$__rate_interval]))`,
          legend: '{{pod}} resets sent',
        },
      ],
    }),
    buildChart({
      title: 'Retransmissions',
      description: 'Segments sent again, per second, over all of the pod’s connections.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${select('tcp_retrans_segs_total')}[$__rate_interval]))`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}
