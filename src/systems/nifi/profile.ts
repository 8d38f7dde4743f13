import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';

/**
 * Healthy NiFi nodes have no permanent connections. Every 5 s, a node looks up the cluster
 * coordinator in ZooKeeper or in a Kubernetes lease (`ClusterProtocolHeartbeater`) and opens a new connection for one
 * heartbeat (`AbstractNodeProtocolSender`). An unanswered attempt does not show whether the node or
 * the coordinator is isolated. Load balancing connects on demand and disconnects after 30 s. The
 * shipped nifi.properties sets no cluster protocol port and binds the web server to 127.0.0.1.
 */
export const nifi: Profile = {
  name: 'nifi',
  title: 'Apache NiFi',
  ports: [
    definePort('client', [8443, 8080], 'web port', 'loopback'),
    definePort('cluster', [11443], 'cluster protocol port', 'wildcard', {
      links: { kind: 'short-lived' },
      heartbeat: { from: 'every-peer', everyMs: 5_000, timeoutMs: 40_000 },
    }),
    definePort('load-balance', [6342], 'load balance port', 'wildcard', {
      listens: 'optional',
      links: { kind: 'short-lived' },
    }),
  ],
  quorum: { kind: 'none' },
  dataCheck: 'none',
  advice: {
    listenEverywhere: "nifi.web.https.host and nifi.cluster.node.address set to the pod's name",
    memberList:
      'the ZooKeeper in nifi.zookeeper.connect.string or the Kubernetes leases, through which the nodes find the coordinator',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    withoutQuorum: 'No NiFi node has its web and cluster ports open.',
    rolloutWithoutStatus:
      'NiFi nodes have no permanent connections, so a node that has opened its ports counts as joined even if it is not. Replace one pod with --only first, and check it on the Cluster page of NiFi.',
    rolloutWithClientData:
      'No other node has a copy of the FlowFiles in the queues of a node. Keep the repositories on persistent volumes, or offload each node before it is replaced.',
  },
  status: {
    protocol: 'http',
    // NiFi 2 runs its management server on this loopback port (`HealthClusterHttpHandler`).
    port: 52_020,
    requests: [{ name: 'health', path: '/health/cluster' }],
    // Since 2.6, the handler asks the coordinator (`StandardClusterDetailsFactory`). The management
    // server has one thread, so any caller's request can block `/health` as well.
    asksPeer: true,
    // The rules match the response body, because NiFi returns HTTP 200 even while the node is still
    // connecting to its cluster.
    rules: [
      { when: { 'health.text': 'Cluster Status: CONNECTED' }, state: 'serving' },
      {
        when: {
          'health.text': 'Cluster Status: (CONNECTING|DISCONNECT(ING|ED)|OFFLOAD(ING|ED)|REMOVED)',
        },
        state: 'not-serving',
        reason: 'the node is not connected to its cluster',
      },
      // The node has no identifier or no connection status yet. An unreachable coordinator does not
      // cause this state, because the node then reports the state that it last knew.
      {
        when: { 'health.text': 'Cluster Status: UNKNOWN' },
        state: 'not-serving',
        reason: 'the node has not joined its cluster',
      },
      {
        when: { 'health.text': 'Cluster Status: NOT_CLUSTERED' },
        state: 'not-serving',
        reason: 'the node is not configured as a cluster node (nifi.cluster.is.node)',
      },
    ],
  },
  ready: 'the web and cluster protocol ports are open',
  checkedAgainst:
    "NiFi's own framework, 1.28.1 from Maven Central; a stand-in for its web application",
};

export const NIFI_SIDECAR: System['sidecar'] = {
  profile: nifi,
  listening: [['client', 'cluster']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [0x3d4ada6f, 0xe5455197, 0xc722cb03, 0xc33d40cd],
};
