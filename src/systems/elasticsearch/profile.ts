import type { HttpStatusQuery, Profile } from '../../common/model/profile.ts';
import {
  DEFAULT_TROUBLESHOOTING_HINTS,
  definePort,
  joinRemedies,
  type OutageRemedies,
} from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { ELASTICSEARCH_GUIDES } from './guides.ts';

export const SEARCH_OUTAGE_REMEDIES = {
  'disk-watermark':
    'Free disk space or enlarge the volumes (`GET /_cat/allocation`), and the indices become writable by themselves.',
  'cluster-read-only': 'Remove a `cluster.blocks` setting through `/_cluster/settings`.',
} satisfies OutageRemedies;

/**
 * Elasticsearch 9.2 and later always read the local cluster state, and log a deprecation for the
 * `local` parameter (`RestUtils.consumeDeprecatedLocalParameter`). Older releases and OpenSearch
 * need the parameter, so it is dropped only after the server has sent this warning.
 */
const onWarning = '[?local] query parameter to this API has no effect';

/**
 * The counters of `/_cluster/health` that must be zero before a node stops, with the reason to wait.
 * They extend `HasShardActivity` in Elastic's operator. A delayed shard counts, because a node can
 * rejoin without its data, and nothing initializes until the delay ends. Other unassigned shards do
 * not count, because a cluster can stay yellow forever.
 */
const SHARD_ACTIVITY = {
  initializing_shards: 'shards are still initializing',
  relocating_shards: 'shards are still relocating',
  number_of_in_flight_fetch: 'the cluster is still searching the nodes for copies of shards',
  delayed_unassigned_shards:
    'the allocation of shards is delayed after a node has left (index.unassigned.node_left.delayed_timeout)',
};

const SHARD_RULES: HttpStatusQuery['rules'] = [
  ...Object.entries(SHARD_ACTIVITY).map(([counter, stopRisk]) => ({
    when: { [`health.json.${counter}`]: '[1-9][0-9]*' },
    stopRisk,
    // A relocating shard stays active (`ClusterShardHealth`), and a healthy cluster rebalances at any time.
    ...(counter === 'relocating_shards' && { routine: true }),
  })),
  {
    when: { 'health.json.timed_out': 'true' },
    stopRisk: 'the cluster has pending tasks, which may start the recovery of shards',
  },
  // The empty pattern matches a missing field.
  ...['timed_out', ...Object.keys(SHARD_ACTIVITY)].map((field) => ({
    when: { 'health.code': '200', [`health.json.${field}`]: '' },
    stopRisk: 'the server has not returned the state of the shards (/_cluster/health)',
  })),
];

/**
 * Elasticsearch records each restriction on writes as a numbered "block" (`IndexMetadata`, `Metadata`).
 * Block 12 makes an index read-only if a disk is nearly full, and blocks 6 and 13 make the whole
 * cluster read-only. OpenSearch's block 10 forbids new indices (`DiskThresholdMonitor`).
 * The filter omits an index's other blocks, because lifecycle policies and
 * searchable snapshots set them on purpose. It selects `retryable` only to keep the response small.
 */
const BLOCK_FILTER =
  'filter_path=blocks.indices.*.12.retryable,blocks.global.6.retryable,blocks.global.10.retryable,blocks.global.13.retryable';

/** The rules read the text, whose beginning is available even if thousands of indices exceed the size limit. */
const REFUSAL_RULES: HttpStatusQuery['rules'] = [
  {
    when: { 'blocks.text': '.*"indices":\\{".*' },
    warning: 'indices are read-only because a disk has exceeded the flood-stage watermark',
    refusal: 'disk-watermark',
  },
  {
    when: { 'blocks.text': '.*"(6|13)":\\{.*' },
    warning: 'a cluster.blocks setting has made the cluster read-only',
    refusal: 'cluster-read-only',
  },
  {
    when: { 'health.json.status': 'red' },
    warning: 'the cluster is red, so it rejects writes to the shards that have no active copy',
    refusal: 'data-unavailable',
  },
  {
    when: { 'blocks.text': '.*"10":\\{.*' },
    warning:
      'no index can be created, because all disks have exceeded the high watermark or a cluster.blocks setting forbids it',
    refusal: 'no-new-indices',
  },
];

/**
 * An Elasticsearch node opens 13 connections to every other node: 2 for recovery, 3 for bulk
 * requests, 6 for regular requests, 1 for the cluster state and 1 for pings. Depending on its roles
 * and settings it opens fewer, but at least 3, and it closes them together (`TransportSettings`,
 * `ConnectionProfile`, `TcpTransport`). A single connection is therefore only a discovery handshake
 * (`HandshakingTransportAddressConnector`). The elected master and each node check each other every
 * second and give up after three timeouts of 10 s (`FollowersChecker`, `LeaderChecker`). Other
 * pairs exchange only TCP keepalives, at least every 300 s. `network.host` defaults to loopback.
 * Only master-eligible nodes vote.
 */
export const elasticsearch: Profile = {
  name: 'elasticsearch',
  title: 'Elasticsearch',
  ports: [
    definePort('http', [9200], 'HTTP port', 'loopback'),
    definePort('transport', [9300], 'transport port', 'loopback', {
      links: { kind: 'pairwise', bothWays: true, perPair: { least: 3, usual: 13 } },
      heartbeat: { from: 'some-peer', everyMs: 1_000, timeoutMs: 30_000 },
      alsoUsedBy: 'nodes that are not master-eligible, and remote clusters',
    }),
  ],
  quorum: { kind: 'pairwise', port: 'transport', voters: 'fixed' },
  dataCheck: 'status',
  advice: {
    listenEverywhere: 'network.host: 0.0.0.0 or _site_ in elasticsearch.yml',
    memberList: 'discovery.seed_hosts and cluster.initial_master_nodes in elasticsearch.yml',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    staleAddress:
      "Wait until Java's cache of the old address has expired (es.networkaddress.cache.ttl, 60 s by default).",
    givesUp: 'after three failed checks of 10 s each (cluster.fault_detection)',
    recoveryGuide: ELASTICSEARCH_GUIDES.nodeTool,
    replacementGuide: ELASTICSEARCH_GUIDES.addNode,
    withoutQuorum: 'Elasticsearch has no elected master: it refuses writes and changes to indices.',
    acceptWorkAgain: joinRemedies(SEARCH_OUTAGE_REMEDIES),
    rejectedLogin:
      'Define the user in the file realm (the files users and users_roles), and its role in roles.yml. A node that has not joined its cluster cannot read the security index, so it rejects a user that was created through the API, and its pod can be ready although it does not serve.',
    rolloutWithoutStatus:
      'The rollout cannot wait for shards to recover either, so it can stop the node that has the only usable copy of a shard. If security is enabled, the rollout needs the login of a user who may monitor the cluster.',
    rolloutWithClientData:
      'The rollout does not require every shard to have a replica. A shard without one is unavailable while its node restarts, and is lost unless the node keeps its volume.',
  },
  status: {
    protocol: 'http',
    port: 'http',
    // The requests that decide readiness use `local=true` to read the node's own copy of the cluster
    // state. Only stop decisions use /_cluster/health, because it depends on the master.
    //
    // The sidecar sends the requests in order, and skips the rest if one times out. The slowest
    // come last: `health` waits for the master, and the later ones can list thousands of indices.
    requests: [
      {
        name: 'state',
        path: '/_cluster/state/master_node?local=true',
        replacement: { onWarning, path: '/_cluster/state/master_node' },
      },
      {
        name: 'master',
        path: '/_cat/master?local=true&format=json&h=ip',
        replacement: { onWarning, path: '/_cat/master?format=json&h=ip' },
      },
      // The pattern *,-* selects no index, which keeps the request cheap in a large cluster.
      {
        name: 'voting',
        path: '/_cluster/state/metadata/*,-*?local=true&filter_path=metadata.cluster_coordination',
        replacement: {
          onWarning,
          path: '/_cluster/state/metadata/*,-*?filter_path=metadata.cluster_coordination',
        },
        intervalMs: 5_000,
      },
      {
        name: 'nodes',
        path: '/_cluster/state/nodes?local=true&filter_path=nodes.*.transport_address',
        replacement: {
          onWarning,
          path: '/_cluster/state/nodes?filter_path=nodes.*.transport_address',
        },
        intervalMs: 5_000,
      },
      // After a node has joined, the master assigns its shards in a separate task. `languid` is the
      // lowest priority, so the master responds only after it has run that task. `timeout` also
      // limits the wait for a master (`ClusterHealthRequest`), for which OpenSearch has renamed the
      // parameter.
      {
        name: 'health',
        path: '/_cluster/health?wait_for_events=languid&timeout=1s',
        // A node without a master gets no optional request. This condition also skips the request
        // if the first response was an error.
        when: { 'state.json.cluster_uuid': '.+' },
        intervalMs: 5_000,
      },
      {
        name: 'blocks',
        path: `/_cluster/state/blocks?local=true&${BLOCK_FILTER}`,
        replacement: { onWarning, path: `/_cluster/state/blocks?${BLOCK_FILTER}` },
        when: { 'state.json.cluster_uuid': '.+' },
        intervalMs: 5_000,
      },
      // This request finds indices without a replica. It is skipped while the health is yellow or red,
      // because no stop is safe then anyway.
      {
        name: 'replicas',
        path: '/_cluster/health?level=indices&local=true&filter_path=indices.*.number_of_replicas',
        when: { 'health.json.status': 'green' },
        intervalMs: 30_000,
      },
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
      // OpenSearch's security plugin rejects all requests until it has loaded its configuration
      // (`BackendRegistry`). A node that has a cluster manager must stay ready in that state,
      // because `securityadmin` needs to reach it.
      {
        when: { 'state.code': '503', 'state.text': '.*Cluster manager not present.*' },
        state: 'not-serving',
        reason: 'the node has not joined a cluster',
      },
      {
        when: { 'state.code': '503', 'state.text': '.*Security not initialized.*' },
        state: 'unknown',
        reason: 'the security plugin is not initialized',
      },
      {
        when: {
          'voting.json.metadata.cluster_coordination.voting_config_exclusions.0.node_id': '.+',
          'voting.json.metadata.cluster_coordination.last_committed_config': '[^,]+',
        },
        stopRisk: 'voting exclusions have left the cluster with a single voter',
      },
      ...REFUSAL_RULES,
      ...SHARD_RULES,
      {
        when: {
          'voting.code': '200',
          'voting.json.metadata.cluster_coordination.last_committed_config': '',
        },
        stopRisk: 'the server has not returned its voting configuration',
      },
    ],
    shards: {
      health: 'health.json.status',
      primaries: 'health.json.active_primary_shards',
      copies: 'health.json.active_shards',
      replicas: { indices: 'replicas.json.indices', count: 'number_of_replicas' },
    },
    clusterId: 'state.json.cluster_uuid',
    leader: 'master.json.0.ip',
    // The voting configuration has an odd size, and shrinks to three as nodes leave (`Reconfigurator`).
    activeVoters: {
      ids: 'voting.json.metadata.cluster_coordination.last_committed_config',
      nodes: 'nodes.json.nodes',
      address: 'transport_address',
    },
  },
  ready:
    'the node is connected in both directions to a majority of the master-eligible nodes, and its HTTP port is open',
  rolloutCheckedAgainst: '9.5',
  checkedAgainst: 'real servers, 8.19.21 and 9.5.3 from Maven Central',
};

export const ELASTICSEARCH_SIDECAR: System['sidecar'] = {
  profile: elasticsearch,
  listening: [['http', 'transport']],
  defaultUser: 'elastic',
  outageRemedies: SEARCH_OUTAGE_REMEDIES,
  exportedStatusQueries: [
    0x5ee3d9e3, 0x2f937036, 0x169e4e24, 0x88999fd5, 0xe349e984, 0xf14d8e63, 0x91771522, 0x4dbfadb6,
    0xd100ba61,
  ],
};
