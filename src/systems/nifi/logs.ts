import type { LogRules } from '../../common/model/log-schema.ts';
import {
  createJvmOptionSignature,
  defineFileChange,
  defineSettingChange,
  JVM_RESOURCE_SIGNATURES,
  OUTAGE,
} from '../shared/logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';

/** StandardFlowService logs these lines after the node has taken the cluster's flow. */
const JOINED = /Setting Flow Controller's Node ID|Node reconnected\./.source;

const STARTED = /Starting NiFi \d|Launching NiFi/.source;

export const NIFI_LOG_RULES: LogRules = {
  started: STARTED,
  // ClusterProtocolHeartbeater logs this line after the coordinator has answered a heartbeat.
  reachedLeader: /Heartbeat created at/.source,
  running: /Started Application|Controller initialization took/.source,
  joined: JOINED,
  left: /Disconnecting node due to|Node disconnected due to|Cluster State changed from Clustered to Not Clustered/
    .source,
  signatures: [
    createJvmOptionSignature(STARTED),
    ...JVM_RESOURCE_SIGNATURES,
    ...ZTUNNEL_SIGNATURES,
    // NiFiPropertiesLoader and PropertyEncryptorFactory log this error.
    {
      code: 'sensitive-key-missing',
      pattern: /Sensitive Properties Key \[.{1,60}\] (?:is )?required/.source,
      title: 'nifi.sensitive.props.key is not set',
      cause: 'A cluster node does not generate this key, because all nodes must share it.',
      ...defineSettingChange(
        'Set nifi.sensitive.props.key on every node from one Secret. If a flow exists, use the key that encrypted it.',
      ),
    },
    // CipherPropertyEncryptor throws this error.
    {
      code: 'sensitive-key-mismatch',
      pattern: /Decryption Failed with Algorithm/.source,
      title: 'the flow cannot be decrypted',
      cause:
        'nifi.sensitive.props.key or its algorithm differs from the one that encrypted the flow.',
      ...defineSettingChange(
        'Restore the original key and algorithm on every node. Do not generate a new key when the pod starts.',
      ),
    },
    // StandardFlowService wraps the next six errors in one UninheritableFlowException. No remedy may
    // take the local flow away. NiFi replaces a differing flow by itself, and it needs the local flow
    // to notice that a replacement would strand queued data (ConnectionMissingCheck).
    {
      code: 'queued-data-blocks-join',
      pattern: /(?:connection|this instance) has data queued/.source,
      title: "the node has queued data in a connection that the cluster's flow lacks",
      cause:
        "NiFi refuses the cluster's flow to protect these FlowFiles. If the node starts without its own flow, it joins and never processes them.",
      remedy:
        "Keep this node's flow.json.gz and repositories in place, and back them up. Drain the quoted connection on this node, and then reconnect the node. If it exits, drain it with nifi.cluster.is.node=false and nifi.flowcontroller.autoResumeState=false.",
    },
    // VersionedFlowSynchronizer throws this error and the next three.
    {
      code: 'flow-backup-failed',
      pattern: /failed to make a backup of existing flow/.source,
      title: 'the node cannot back up its flow',
      cause: "NiFi archives the local flow before it takes the cluster's flow, and that failed.",
      remedy:
        'Check the free space and the permissions of nifi.flow.configuration.archive.dir, and restart the pod.',
    },
    {
      code: 'bundle-missing',
      pattern:
        /Bundles that are not available in this NiFi instance|cluster flow contains bundles that do not exist/
          .source,
      title: "a node lacks a NAR that the cluster's flow uses",
      cause:
        'The nodes have different NARs or NiFi versions. The other nodes also log why a node was disconnected.',
      remedy:
        'Find the disconnected node in the cluster view of the UI. Install the same NARs on it as on the connected nodes, and restart its pod.',
      suspected: true,
    },
    {
      code: 'authorizations-mismatch',
      pattern: /Proposed Authorizer is not inheritable/.source,
      title: "the node's users and policies differ from the cluster's",
      cause: "A node takes the cluster's users, groups and policies only while it starts.",
      ...defineFileChange(
        "Check that the connected nodes have the users and policies that you want, and that authorizers.xml is the same on all nodes. Then back up this node's users.xml and authorizations.xml, and restart the pod.",
      ),
    },
    {
      code: 'connector-mode-mismatch',
      pattern: /in Troubleshooting mode on this node but is/.source,
      title: 'a connector is in Troubleshooting mode on only one side',
      cause: "A node cannot join while a connector's mode differs from that in the cluster's flow.",
      remedy:
        'Enter or exit Troubleshooting mode for the quoted connector, so that the node matches the cluster. Then reconnect the node.',
    },
    // AffectedComponentSet throws these errors.
    {
      code: 'components-not-stopped',
      pattern: /Could not (?:stop all affected components|disable all affected Controller Services)/
        .source,
      title: "the node cannot stop its components to take the cluster's flow",
      cause: 'A processor or a controller service that the new flow changes did not stop.',
      remedy:
        'Find the component in the bulletins or in a thread dump (nifi.sh dump). Then restart the pod with its flow and repositories unchanged.',
    },
    // The log may lack the reason, so the remedy must be safe for each of the errors above.
    {
      code: 'flow-mismatch',
      pattern: /UninheritableFlowException|Proposed flow is not inheritable/.source,
      title: "a node cannot take the cluster's flow",
      cause:
        'NiFi replaces a differing flow by itself unless that is unsafe, for example because queued data would be lost or the cluster has elected an empty flow.',
      remedy:
        'Find the faulty side first: check in the UI that the connected nodes have the flow that you want. Then read the last "Caused by" line in the log of the disconnected node. Keep its flow.json.gz in place, because NiFi can strand queued data without it.',
      suspected: true,
    },
    // AbstractNodeProtocolSender and SocketProtocolListener wrap the TLS error. Processors log
    // similar errors about other servers.
    {
      code: 'tls-handshake-failed',
      pattern:
        /SSLHandshakeException|SSLPeerUnverifiedException|PKIX path|bad_certificate|certificate_unknown/
          .source,
      context:
        /protocol message|cluster\.protocol|Failed to (?:connect to cluster|send heartbeat|replicate request)/
          .source,
      title: 'the TLS handshake between nodes fails',
      cause:
        "A node's certificate is expired, lacks its host name, or is not in the trust store of the other node.",
      ...defineSettingChange(
        'Issue all node certificates from one CA, add that CA to nifi.security.truststore on every node, and check the subject alternative names.',
      ),
      symptom: true,
    },
    // AbstractNodeProtocolSender throws the first error for a request to join, and the second for a
    // heartbeat.
    {
      code: 'coordinator-unreachable',
      pattern:
        /Failed to create socket (?:to .{1,300} )?due to|Failed to send message to Cluster Coordinator/
          .source,
      title: 'the cluster coordinator is not reachable',
      cause:
        'The coordinator is down, its name does not resolve, or the network blocks the cluster protocol port.',
      remedy:
        'Check nifi.cluster.node.address and nifi.cluster.node.protocol.port on every node, and allow that port between the pods.',
      symptom: true,
    },
    {
      ...OUTAGE,
      code: 'no-leader',
      pattern:
        /currently no Cluster Coordinator|No node has yet been elected Cluster Coordinator|Cluster Coordinator not found/
          .source,
      until: `${JOINED}|Heartbeat created at|Determined that Cluster Coordinator is located`,
      title: 'the node knows no cluster coordinator',
      cause:
        'The nodes elect the coordinator through ZooKeeper or a Kubernetes Lease. These lines do not show what prevents that.',
      remedy:
        'Check that ZooKeeper has a quorum and that this node reaches it. If the nodes use Leases, check the RBAC permissions of their service account.',
    },
  ],
};
