import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { RABBITMQ_GUIDES } from './guides.ts';

/**
 * Each pair of RabbitMQ nodes shares one Erlang distribution connection, on the AMQP port plus 20000.
 * Each sends a tick every quarter of `net_ticktime`, which defaults to 60 s
 * (https://www.rabbitmq.com/docs/networking, https://www.rabbitmq.com/docs/nettick). Connections to
 * epmd last for one lookup. Quorum queues and the Khepri metadata store need a majority of the
 * nodes. Before 4.3, the `pause_minority` mode also needed a majority.
 */
export const rabbitmq: Profile = {
  name: 'rabbitmq',
  title: 'RabbitMQ',
  ports: [
    definePort('client', [5672, 5671], 'AMQP port', 'wildcard'),
    definePort('distribution', [25672], 'inter-node port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 15_000, timeoutMs: 60_000 },
    }),
    definePort('epmd', [4369], 'epmd port', 'wildcard', {
      listens: 'optional',
      links: { kind: 'short-lived' },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'distribution', voters: 'fixed' },
  dataCheck: 'none',
  advice: {
    listenEverywhere: 'no inet_dist_use_interface in the kernel settings, and no ERL_EPMD_ADDRESS',
    memberList: 'cluster_formation in rabbitmq.conf, or rabbitmqctl join_cluster',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    givesUp: 'after net_ticktime (60 s by default)',
    recoveryGuide: RABBITMQ_GUIDES.removeNode,
    replacementGuide: RABBITMQ_GUIDES.resetNode,
    withoutQuorum:
      'Quorum queues are unavailable, and clients cannot declare queues or exchanges. Before RabbitMQ 4.3, every node pauses if pause_minority is set.',
    rolloutWithClientData:
      'The rollout does not wait for the replicas of queues and streams, which have their own quorums. Replace one pod at a time with --only POD, and run rabbitmq-queues check_if_node_is_quorum_critical in that pod first.',
  },
  ready:
    'the node is connected to a majority of the nodes on the inter-node port, and its AMQP port is open',
  checkedAgainst: "real servers, Debian's 3.10, `net_ticktime` 8",
};

export const RABBITMQ_SIDECAR: System['sidecar'] = {
  profile: rabbitmq,
  listening: [['distribution']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [],
};
