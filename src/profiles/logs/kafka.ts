import type { LogRules } from '../../model/log-schema.ts';
import { DATA_DIR_NOT_WRITABLE, JVM_RESOURCE_SIGNATURES } from './common.ts';

export const KAFKA_LOG_RULES: LogRules = {
  started: /Registered .?kafka:type=kafka\.Log4jController|Starting controller/.source,
  joined: /Kafka Server started/.source,
  signatures: [
    ...JVM_RESOURCE_SIGNATURES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /AccessDeniedException: \S{0,300}(?:meta\.properties|\.lock|__cluster_metadata|checkpoint)|(?:meta\.properties|\.lock)\S{0,10} \((?:Permission denied|Read-only file system)/
          .source,
    },
    // MetaPropertiesEnsemble.verify throws this error and the next two.
    {
      code: 'storage-not-formatted',
      pattern: /No readable meta\.properties files found|No `meta\.properties` found/.source,
      title: 'the storage is not formatted',
      cause:
        'The log directories have no meta.properties. The volume is new, or it is not mounted at log.dirs.',
      remedy:
        "Check first that the right volume is mounted at log.dirs and metadata.log.dir. Only for a new node, run kafka-storage.sh format with the cluster's ID. A controller that lost its data must wait until the other controllers have a quorum.",
    },
    {
      code: 'node-id-mismatch',
      pattern: /Stored node id \d+ doesn't match/.source,
      title: 'node.id does not match the volume',
      cause: 'The volume was formatted for another node ID.',
      remedy:
        'Set node.id to the value in meta.properties, or mount the volume that belongs to this node.',
    },
    // KafkaRaftClient and the controller answer a node of another cluster with the error code.
    {
      code: 'cluster-id-mismatch',
      pattern: /Invalid cluster\.id in|INCONSISTENT_CLUSTER_ID|InconsistentClusterIdException/
        .source,
      title: 'two cluster IDs are in use',
      cause:
        'A volume was formatted with another cluster ID, or the configured ID was generated again. This node may have the right ID.',
      remedy:
        'Find the faulty side first: compare cluster.id in meta.properties on every node with the configured ID. If the volumes agree, configure their ID. If one volume differs, check that it is the right volume for that node.',
      suspected: true,
    },
    // LogManager logs this error and the next one.
    {
      code: 'data-dir-locked',
      pattern: /Failed to acquire lock on file \.lock/.source,
      title: 'another process uses the log directory',
      cause: 'Two pods share the volume, or the previous process is still running.',
      remedy: 'Give each node its own volume, and wait until the previous pod has stopped.',
    },
    {
      code: 'log-dirs-failed',
      pattern: /because all log dirs in .{1,500} have failed/.source,
      title: 'all log directories have failed',
      cause: 'The broker stopped after an I/O error on each of its volumes.',
      remedy:
        "Read the first IOException before this line, and check the volume's free space, permissions and storage events.",
    },
    // KafkaConfig throws this error.
    {
      code: 'node-not-in-voters',
      pattern: /must be included in the set of voters/.source,
      title: 'node.id is not in the voter list',
      cause: 'The node has the controller role, but controller.quorum.voters lacks its ID.',
      remedy:
        'Correct node.id or controller.quorum.voters. If the node is only a broker, remove the controller role from its configuration.',
    },
    // SocketServer throws this error.
    {
      code: 'cannot-listen',
      pattern: /Socket server failed to bind to/.source,
      title: 'the server cannot listen on its own address',
      cause: "The port is in use, or a listener's address does not belong to this pod.",
      remedy:
        'Give each entry in listeners its own port and an empty host. Put external addresses only in advertised.listeners.',
    },
    // NetworkClient logs this error and the next two.
    {
      code: 'peer-authentication-failed',
      pattern: /Connection to node \d.{0,300} failed authentication due to/.source,
      title: 'authentication between nodes fails',
      cause: 'The nodes have different SASL credentials, or a TLS certificate is not accepted.',
      remedy:
        'Compare the SASL settings, key stores and trust stores of the controller and inter-broker listeners on both nodes.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-name-unresolved',
      pattern: /UnknownHostException/.source,
      context: /Error connecting to node/.source,
      title: "a node's DNS name does not resolve",
      cause:
        'A host name is wrong, the pod does not exist, or the Service does not publish the name.',
      remedy:
        'Check controller.quorum.voters and advertised.listeners, and set publishNotReadyAddresses: true on the headless Service.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-unreachable',
      pattern: /Connection to node \d.{0,300} could not be established/.source,
      title: 'another node is not reachable',
      cause: 'The node is down, its address is wrong, or the network blocks the port.',
      remedy:
        'Read the log of the node at the quoted address, and allow its port between the pods.',
      onlyWhileOut: true,
      symptom: true,
    },
    // BrokerLifecycleManager logs this error.
    {
      code: 'controller-quorum-unreachable',
      pattern: /unable to register with the controller quorum/.source,
      title: 'the broker cannot register with the controllers',
      cause: 'The controllers have no leader, or the broker cannot reach them.',
      remedy:
        'Check the quorum with kafka-metadata-quorum.sh describe --status, and check the controller addresses of this broker.',
      onlyWhileOut: true,
      symptom: true,
    },
  ],
};
