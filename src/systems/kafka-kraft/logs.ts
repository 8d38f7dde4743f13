import type { LogRules } from '../../common/model/log-schema.ts';
import {
  createJvmOptionSignature,
  DATA_DIR_NOT_WRITABLE,
  defineRebuild,
  defineSettingChange,
  JVM_RESOURCE_SIGNATURES,
  OUTAGE,
} from '../shared/logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { KAFKA_GUIDES } from './guides.ts';

/**
 * The lines that show a working quorum. "Kafka Server started" is not one of them, because a
 * controller also logs it without a quorum.
 */
const JOIN_LINES = [
  // LeaderState and FollowerState log this line when they learn of a committed record.
  /High watermark set to .{1,300} for the first time/,
  /Completed transition to Leader\(/,
  // QuorumState also enters FollowerState without any contact: "from null" when it restores its
  // stored state, and from ProspectiveState in the same epoch after a failed pre-vote.
  /Completed transition to FollowerState\(.{1,2000} from (?:Unattached|Voted|Candidate|Follower|Resigned|Leader)/,
  /Completed transition to FollowerState\(\w+=\d+, epoch=(\d+),.{1,2000} from ProspectiveState\(epoch=(?!\1,)/,
  // A broker finishes its start only after the controllers have unfenced it.
  /\[BrokerServer id=\d+\] Transition from STARTING to STARTED/,
];

const JOINED = JOIN_LINES.map(({ source }) => source).join('|');

/** QuorumController and KafkaRaftClient log these lines while they know no leader. */
const NO_LEADER =
  /the leader is \(none\)|Election has timed out|Insufficient remaining votes to become leader|Did not receive fetch request from the majority/
    .source;

const REACHED_LEADER =
  /Completed transition to FollowerState|the leader is \d|Becoming the active controller/.source;

/** Matches a line of a client in the server's process, such as a metrics reporter. */
const EMBEDDED_CLIENT = /\[(?:Producer|Consumer|AdminClient) clientId=/.source;

/**
 * Matches the start of another node's ID. KafkaRaftClient numbers the entries of
 * `controller.quorum.bootstrap.servers` from -2 downwards, and only clients use -1.
 */
const NODE_ID = /(?:\d|-[2-9]|-1\d)/.source;

/** Builds a pattern for an error on a connection to another node. */
function matchConnectionError(error: string): string {
  return `Connection to node ${NODE_ID}.{0,300} ${error}`;
}

const STARTED = /Registered .?kafka:type=kafka\.Log4jController|Starting controller/.source;

export const KAFKA_LOG_RULES: LogRules = {
  started: STARTED,
  running: /Kafka Server started/.source,
  joined: JOINED,
  // A broker without controllers stays in FollowerState, so only its heartbeats show the loss.
  left: `Completed transition to (?:Unattached|Voted|Prospective|Candidate|Resigned)|Unable to send a heartbeat because|${NO_LEADER}`,
  // A follower that reaches its previous leader again logs the same line as after a failed pre-vote.
  // If the leader is still unreachable, the connection errors continue at once.
  reachedLeader: REACHED_LEADER,
  signatures: [
    createJvmOptionSignature(STARTED),
    ...JVM_RESOURCE_SIGNATURES,
    ...ZTUNNEL_SIGNATURES,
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
      ...defineRebuild({
        before: 'Check first that the right volume is mounted at log.dirs and metadata.log.dir.',
        recovery: `Do not format a controller until a majority of the controllers have all committed data, because topics can be lost. Follow Kafka's procedure for a lost disk (${KAFKA_GUIDES.replaceDisk}). A new cluster, a broker and a dynamic quorum need the steps of the KRaft guide (${KAFKA_GUIDES.provisioning}).`,
      }),
    },
    {
      code: 'node-id-mismatch',
      pattern: /Stored node id \d+ doesn't match/.source,
      title: 'node.id does not match the volume',
      cause: 'The volume was formatted for another node ID.',
      ...defineSettingChange(
        'Set node.id to the value in meta.properties, or mount the volume that belongs to this node.',
      ),
    },
    // KafkaRaftClient and the controller answer a node of another cluster with the error code.
    {
      code: 'cluster-id-mismatch',
      pattern: /Invalid cluster\.id in|INCONSISTENT_CLUSTER_ID|InconsistentClusterIdException/
        .source,
      title: 'two cluster IDs are in use',
      cause:
        'A volume was formatted with another cluster ID, or the configured ID was generated again. This node may have the right ID.',
      ...defineSettingChange(
        'Find the faulty side first: compare cluster.id in meta.properties on every node with the configured ID. If the volumes agree, configure their ID. If one volume differs, check that it is the right volume for that node.',
      ),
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
      ...defineSettingChange(
        'Correct node.id or controller.quorum.voters. If the node is only a broker, remove the controller role from its configuration.',
      ),
    },
    // SocketServer throws this error.
    {
      code: 'cannot-listen',
      pattern: /Socket server failed to bind to/.source,
      title: 'the server cannot listen on its own address',
      cause: "The port is in use, or a listener's address does not belong to this pod.",
      ...defineSettingChange(
        'Give each entry in listeners its own port and an empty host. Put external addresses only in advertised.listeners.',
      ),
    },
    // BrokerLifecycleManager logs this line at the level INFO. After a crash, it does so until the broker's
    // previous session has expired, which takes nine seconds by default (broker.session.timeout.ms).
    {
      code: 'duplicate-node-id',
      pattern: /controller returned error DUPLICATE_BROKER_REGISTRATION/.source,
      repeats: { lines: 5, seconds: 30 },
      until: /Successfully registered broker/.source,
      title: 'another broker is registered with this node.id',
      cause:
        'Two brokers have the same node.id, or the previous process of this broker still runs.',
      remedy:
        "Find the faulty side first: compare node.id on all brokers with the ID in each volume's meta.properties, and check that this broker's previous pod has stopped.",
      suspected: true,
    },
    // Brokers before Kafka 4 can use ZooKeeper instead of KRaft, and its users post their logs.
    {
      code: 'zookeeper-unreachable',
      pattern:
        /ZooKeeperClientTimeoutException|ZkTimeoutException|Timed out waiting for connection to Zookeeper|Client session timed out, have not heard from server|Unable to read additional data from server|KeeperErrorCode = ConnectionLoss/
          .source,
      until:
        /Session establishment complete|\[ZooKeeperClient.{0,40}\] Connected|\[KafkaServer id=\d+\] started/
          .source,
      title: 'the broker gets no session from ZooKeeper',
      cause:
        'This is the log of a client. ZooKeeper has no quorum, its address is wrong, or the network or a service mesh blocks its client port.',
      remedy:
        "Run quorum-probe diagnose on ZooKeeper's StatefulSet or on the logs of its servers. If they have a quorum, check zookeeper.connect and the path to the client port (2181).",
      suspected: true,
    },
    // NetworkClient logs this error and the next two.
    {
      code: 'peer-authentication-failed',
      pattern: matchConnectionError('failed authentication due to'),
      unless: EMBEDDED_CLIENT,
      title: 'authentication between nodes fails',
      cause: 'The nodes have different SASL credentials, or a TLS certificate is not accepted.',
      ...defineSettingChange(
        'Compare the SASL settings, key stores and trust stores of the controller and inter-broker listeners on both nodes.',
      ),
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
      ...defineSettingChange(
        'Check controller.quorum.voters and advertised.listeners, and set publishNotReadyAddresses: true on the headless Service.',
      ),
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-unreachable',
      pattern: String.raw`${matchConnectionError('could not be established')}|Disconnecting from node ${NODE_ID}\d{0,9} due to socket connection setup timeout`,
      unless: EMBEDDED_CLIENT,
      title: 'another node is not reachable',
      cause: 'The node is down, its address is wrong, or the network blocks the port.',
      remedy: 'Read the log of the quoted node, and allow its port between the pods.',
      onlyWhileOut: true,
      symptom: true,
    },
    // BrokerLifecycleManager logs this error before it stops the broker, which may already follow
    // the metadata log.
    {
      code: 'controller-quorum-unreachable',
      pattern: /unable to register with the controller quorum/.source,
      title: 'the broker cannot register with the controllers',
      cause: 'The controllers have no leader, or the broker cannot reach them.',
      remedy:
        'Check the quorum with kafka-metadata-quorum.sh describe --status, and check the controller addresses of this broker.',
      symptom: true,
    },
    // MetadataLoader repeats its line until the quorum has committed a record.
    {
      ...OUTAGE,
      code: 'no-leader',
      pattern: `${NO_LEADER}|Completed transition to (?:Prospective|Candidate)|still don't know the high water mark`,
      until: `${JOINED}|${REACHED_LEADER}|finished catching up`,
      title: 'the node knows no leader of the controller quorum',
      cause:
        'The controllers elect a leader only if a majority of them reach each other. These lines do not show what prevents that.',
      remedy:
        'Check that a majority of the controllers run, that they have the same voter list, and that they reach each other on the controller port. Then read the logs of the other controllers.',
      onlyWhileOut: true,
    },
  ],
};
