import { chart, timeline } from './panels.ts';
import type { Panels } from './rows.ts';
import type { Scope } from './scope.ts';
import { LINKED } from './states.ts';

/** Excludes client ports, which have no expected number of connections. */
const PEERS_ONLY = 'port_role!="client"';

/** Builds the row about connections between members. */
export function linkRow({ of }: Scope): Panels {
  return [
    chart({
      title: 'Links',
      description: 'Established connections by port and direction. A connection through a mesh proxy counts once.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role, direction) (${of('links')})`,
          legend: '{{pod}} {{port_role}} {{direction}}',
        },
      ],
    }),
    chart({
      title: 'Missing links',
      description:
        'Expected connections minus established connections. Election connections that were closed while idle are harmless.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${of('links_expected', PEERS_ONLY)}) - sum by (pod, port_role) (${of('links')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    timeline(
      {
        title: 'Peers',
        description: 'Whether a member has a working link to a peer that its role needs.',
        columns: 12,
        queries: [
          { expr: `max by (pod, peer) (${of('peer_linked')})`, legend: '{{pod}} to {{peer}}' },
        ],
      },
      LINKED,
    ),
    chart({
      title: 'Links opened and lost',
      description: 'Peer connections opened and lost per minute. A sustained rate means that members keep reconnecting.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${of('link_opened_total', PEERS_ONLY)}[$__rate_interval])) * 60`,
          legend: '{{pod}} opened',
        },
        {
          expr: `-sum by (pod) (rate(${of('link_lost_total', PEERS_ONLY)}[$__rate_interval])) * 60`,
          legend: '{{pod}} lost',
        },
      ],
    }),
  ];
}

/** Builds the row of per-peer TCP statistics, which are available only through netlink. */
export function peerRow({ of }: Scope): Panels {
  const byPeer = '{{pod}} to {{peer}}';
  return [
    chart({
      title: 'Time since last data',
      description: 'Time since data last arrived from each peer. A healthy peer sends data at every heartbeat.',
      columns: 8,
      unit: 's',
      queries: [{ expr: `max by (pod, peer) (${of('peer_last_heard_seconds')})`, legend: byPeer }],
    }),
    chart({
      title: 'Round trip',
      description: 'The kernel’s smoothed round-trip time on the links with a peer.',
      columns: 8,
      unit: 's',
      queries: [{ expr: `max by (pod, peer) (${of('peer_rtt_seconds')})`, legend: byPeer }],
    }),
    chart({
      title: 'Bytes retransmitted',
      description: 'Bytes retransmitted to each peer per second. This is the earliest sign of packet loss.',
      columns: 8,
      unit: 'Bps',
      queries: [
        {
          expr: `sum by (pod, peer) (rate(${of('peer_retransmitted_bytes_total')}[$__rate_interval]))`,
          legend: byPeer,
        },
      ],
    }),
  ];
}

/** Builds the row of queues and TCP counters that reveal network faults and hung servers. */
export function troubleRow({ of }: Scope): Panels {
  return [
    chart({
      title: 'Stalled links',
      description: 'Established connections that are retransmitting or whose peer has a zero receive window.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${of('stalled_links')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    chart({
      title: 'Unacknowledged bytes',
      description: 'Sent to peers and clients, not yet acknowledged.',
      columns: 12,
      unit: 'bytes',
      queries: [
        {
          expr: `sum by (pod, port_role) (${of('unacked_bytes')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    chart({
      title: 'Accept queue',
      description: 'Connections that the server has not accepted yet. The value should stay at zero.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod, port_role) (${of('accept_queue')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    chart({
      title: 'Unread bytes',
      description: 'Received by the kernel, not yet read by the server.',
      columns: 12,
      unit: 'bytes',
      queries: [
        {
          expr: `sum by (pod, port_role) (${of('unread_bytes')})`,
          legend: '{{pod}} {{port_role}}',
        },
      ],
    }),
    chart({
      title: 'Failed attempts and resets',
      description:
        'The pod’s TCP counters, per second. Both rise if a mesh proxy forwards peer traffic to a closed loopback port.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${of('tcp_attempt_fails_total')}[$__rate_interval]))`,
          legend: '{{pod}} failed attempts',
        },
        {
          expr: `sum by (pod) (rate(${of('tcp_out_rsts_total')}[$__rate_interval]))`,
          legend: '{{pod}} resets sent',
        },
      ],
    }),
    chart({
      title: 'Retransmissions',
      description: 'Segments sent again, per second, over all of the pod’s connections.',
      columns: 12,
      queries: [
        {
          expr: `sum by (pod) (rate(${of('tcp_retrans_segs_total')}[$__rate_interval]))`,
          legend: '{{pod}}',
        },
      ],
    }),
  ];
}
