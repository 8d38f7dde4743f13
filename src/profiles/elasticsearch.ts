import type { Profile } from '../model/profile.ts';
import { type DetectionRules, definePort, HOST_PATTERN, NO_ADVICE } from './system.ts';

/**
 * Elasticsearch: each node opens 13 connections to every other: 2 for recovery, 3 for bulk, 6 regular,
 * 1 for cluster state, 1 for pings; none for recovery where it holds no data itself, none for cluster
 * state where it is not master-eligible itself. Settings leave at least one of each other kind, and the
 * close of one closes all, so that a lone connection is only a look at who is there
 * (`server/src/main/java/org/elasticsearch`: `transport/TransportSettings`, `transport/ConnectionProfile`,
 * `transport/TcpTransport`, `discovery/HandshakingTransportAddressConnector`).
 * Each second the elected master and every other node exchange a check on one ping connection of each
 * direction; the other nodes send each other nothing. TCP keepalive is on, after 300 s at most.
 * A node is given up after three checks of 10 s (`FollowersChecker` and `LeaderChecker` in
 * `cluster/coordination`). `network.host` is `_local_` by default. Only master-eligible nodes vote: the others are observers.
 */
export const elasticsearch: Profile = {
  name: 'elasticsearch',
  title: 'Elasticsearch',
  ports: [
    definePort('http', [9200], 'HTTP port', 'loopback'),
    definePort('transport', [9300], 'transport port', 'loopback', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 3, usual: 13 } },
      heartbeat: { from: 'some-peer', everyMs: 1_000, bearsMs: 30_000 },
      alsoUsedBy: 'nodes that are not master-eligible, and remote clusters',
    }),
  ],
  quorum: { kind: 'pairwise', port: 'transport', voters: 'fixed' },
  advice: {
    listenEverywhere: 'network.host: 0.0.0.0 or _site_ in elasticsearch.yml',
    memberList: 'discovery.seed_hosts and cluster.initial_master_nodes in elasticsearch.yml',
    ...NO_ADVICE,
    staleAddress:
      'Java keeps an address for es.networkaddress.cache.ttl (60 s unless set) and hands it out until then.',
    givesUp: 'after three failed checks of 10 s each (cluster.fault_detection)',
    withoutQuorum: 'Elasticsearch has no elected master: it refuses writes and changes to indices.',
  },
  ownWord: null,
  status: {
    protocol: 'http',
    port: 'http',
    // Both requests use the node's own cluster state. /_cluster/health would hang without a master.
    requests: [
      { name: 'state', path: '/_cluster/state/master_node?local=true' },
      { name: 'master', path: '/_cat/master?local=true&format=json&h=ip' },
    ],
    rules: [
      { when: { 'state.json.master_node': '.+' }, state: 'serving' },
      { when: { 'state.json.cluster_manager_node': '.+' }, state: 'serving' },
      {
        when: { 'state.json.cluster_uuid': '.+' },
        state: 'not-serving',
        reason: 'the node has no elected master',
      },
      {
        when: {
          'state.code': '503',
          'state.json.error.type': 'cluster_block_exception|.*not_discovered_exception',
        },
        state: 'not-serving',
        reason: 'the node has not joined a cluster',
      },
    ],
    clusterId: 'state.json.cluster_uuid',
    leader: 'master.json.0.ip',
  },
  ready:
    'the node is linked both ways with a majority of the master-eligible nodes, and its HTTP port is open',
  checkedAgainst: 'real servers, 8.19.21 from Maven Central',
};

export const elasticsearchDetectionRules: DetectionRules = {
  listening: [['http', 'transport']],
  containers: [{ image: /^elasticsearch(?:-oss)?$/ }, { ports: [9200, 9300] }],
  ports: {
    http: {
      name: /^(?:https?|es-http|rest(?:-api)?|api|client|db)$/,
      key: /(?:^|\.)http\.port(?:\.number)?$/,
    },
    transport: {
      name: /transport|inter-?node|^(?:tcp|cluster|discovery|node)$/,
      key: /(?:^|\.)transport\.(?:tcp\.)?port(?:\.number)?$/,
    },
  },
  seeds: {
    key: /cluster\.initial\.(?:master|cluster\.manager)\.nodes$|cluster\.master\.hosts$|discovery\.seed\.hosts$|unicast\.hosts$/,
    entry: HOST_PATTERN,
  },
  noVote: [
    {
      key: /(?:^|\.)node\.roles$|search\.node\.type$/,
      value: /^(?!.*(?:master|cluster_manager|voting_only))/s,
    },
    { key: /(?:^|\.)node\.master$/, value: /^false$/i },
  ],
};
