import type { LogRules } from '../../model/log-schema.ts';
import { JVM_RESOURCE_SIGNATURES } from './common.ts';

export const NIFI_LOG_RULES: LogRules = {
  started: /Starting NiFi \d|Launching NiFi/.source,
  // ClusterProtocolHeartbeater logs this line after the coordinator has answered a heartbeat.
  reachedLeader: /Heartbeat created at/.source,
  running: /Started Application/.source,
  signatures: [
    ...JVM_RESOURCE_SIGNATURES,
    // NiFiPropertiesLoader and PropertyEncryptorFactory log this error.
    {
      code: 'sensitive-key-missing',
      pattern: /Sensitive Properties Key \[.{1,60}\] (?:is )?required/.source,
      title: 'nifi.sensitive.props.key is not set',
      cause: 'A cluster node does not generate this key, because all nodes must share it.',
      remedy:
        'Set nifi.sensitive.props.key on every node from one Secret. If a flow exists, use the key that encrypted it.',
    },
    // CipherPropertyEncryptor throws this error.
    {
      code: 'sensitive-key-mismatch',
      pattern: /Decryption Failed with Algorithm/.source,
      title: 'the flow cannot be decrypted',
      cause:
        'nifi.sensitive.props.key or its algorithm differs from the one that encrypted the flow.',
      remedy:
        'Restore the original key and algorithm on every node. Do not generate a new key when the pod starts.',
    },
    // VersionedFlowSynchronizer and StandardFlowService report this conflict.
    {
      code: 'flow-mismatch',
      pattern:
        /UninheritableFlowException|Proposed flow is not inheritable|cluster flow contains bundles that do not exist/
          .source,
      title: "the node's flow differs from the cluster's",
      cause:
        'The flow or the installed NARs differ. The cluster may have elected an empty or outdated flow.',
      remedy:
        "Find the faulty side first: check in the UI that the connected nodes have the flow that you want, and compare the NARs. If they have that flow, move this node's flow.json.gz and flow.xml.gz to a backup folder and restart the pod.",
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
      remedy:
        'Issue all node certificates from one CA, add that CA to nifi.security.truststore on every node, and check the subject alternative names.',
      symptom: true,
    },
    // AbstractNodeProtocolSender throws this error.
    {
      code: 'coordinator-unreachable',
      pattern: /Failed to create socket (?:to .{1,300} )?due to/.source,
      title: 'the cluster coordinator is not reachable',
      cause:
        'The coordinator is down, its name does not resolve, or the network blocks the cluster protocol port.',
      remedy:
        'Check nifi.cluster.node.address and nifi.cluster.node.protocol.port on every node, and allow that port between the pods.',
      symptom: true,
    },
  ],
};
