import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * RabbitMQ: each pair of nodes holds one connection of the Erlang distribution, whichever dialled, on
 * the AMQP port plus 20000, with ticks every quarter of `net_ticktime` (60 s)
 * (https://www.rabbitmq.com/docs/networking, https://www.rabbitmq.com/docs/nettick). epmd is asked for
 * a node's port and left again. Quorum queues and the metadata store, Khepri, need a majority of the nodes, as
 * `pause_minority` did, which 4.3 has no more (`release-notes/4.3.0.md`).
 */
export const rabbitmq: Profile = {
  name: 'rabbitmq',
  title: 'RabbitMQ',
  ports: [
    definePort('client', [5672, 5671], 'AMQP port', 'wildcard'),
    definePort('distribution', [25672], 'inter-node port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 1 } },
      heartbeat: { from: 'every-peer', everyMs: 15_000, bearsMs: 60_000 },
    }),
    definePort('epmd', [4369], 'epmd port', 'wildcard', {
      listens: 'optional',
      links: { kind: 'short-lived' },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'distribution', voters: 'fixed' },
  advice: {
    listenEverywhere: 'no inet_dist_use_interface in the kernel settings, and no ERL_EPMD_ADDRESS',
    memberList: 'cluster_formation in rabbitmq.conf, or rabbitmqctl join_cluster',
    ...NO_ADVICE,
    givesUp: 'after net_ticktime (60 s unless set)',
    withoutQuorum:
      'Quorum queues stop, and nothing can be declared; before 4.3 every node pauses with pause_minority.',
  },
  ownWord: null,
  ready:
    'the node is linked with a majority of the nodes over the Erlang distribution, and its AMQP port is open',
  checkedAgainst: "real servers, Debian's 3.10, `net_ticktime` 8",
};

export const rabbitmqDetectionRules: DetectionRules = {
  listening: [['distribution']],
  containers: [{ image: /^rabbitmq$/ }, { text: /\brabbitmq-server\b/ }, { ports: [4369, 25672] }],
  ports: {
    client: {
      name: /amqp/,
      key: /^listeners\.(?:tcp|ssl)\.\w+$|^rabbitmq\.node\.port(?:\.number)?$/,
    },
    distribution: {
      name: /^dist|cluster|inter-?node/,
      key: /^rabbitmq\.dist\.port$/,
      offset: [/^rabbitmq\.node\.port$/, 20_000],
    },
    epmd: { name: /epmd|discovery/, key: /^erl\.epmd\.port$/ },
  },
  voters: { key: /classic\.config\.nodes\.\d+$/, entry: `@${HOST_PATTERN}` },
  count: /target\.cluster\.size\.hint$/,
};
