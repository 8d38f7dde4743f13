/**
 * A problem code, a similar log that must not give that code, and logs that must give it. An entry
 * without such logs relies on the recorded log of that name in test/fixtures/logs. The lines here
 * are written by hand after the servers' messages.
 */
type Example = readonly [code: string, negative: string, ...positives: string[]];

/** Examples that apply to every profile that has the code and no example of its own. */
export const SHARED_EXAMPLES: readonly Example[] = [
  [
    'tunnel-unreachable',
    'info access connection complete dst.addr=10.71.2.9:15008 dst.hbone_addr=10.71.2.9:3888',
    'error access connection complete dst.hbone_addr=10.71.2.9:3888 error="connection timed out, maybe a NetworkPolicy is blocking HBONE port 15008: deadline has elapsed"',
  ],
  [
    'tunnel-policy-rejection',
    'info access connection complete direction="inbound"',
    'error access connection complete error="connection closed due to policy rejection: allow policies exist, but none allowed"',
  ],
  [
    'tunnel-policy-changed',
    'info access connection complete dst.hbone_addr=10.71.2.9:3888',
    'error access connection complete dst.hbone_addr=10.71.2.9:3888 error="connection closed due to policy change"',
  ],
  [
    'tunnel-peer-down',
    'io error: Connection refused',
    'error access connection complete dst.hbone_addr=10.71.2.9:3888 error="io error: Connection refused"',
  ],
  ['tunnel-ping-timeout', 'ping timeout', 'warn HBONE ping timeout/error'],
  [
    'tunnel-drained',
    'info access connection complete dst.hbone_addr=10.71.2.9:3888',
    'error access connection complete dst.hbone_addr=10.71.2.9:3888 error="connection closed due to connection drain"',
  ],
  [
    'tunnel-port-closed',
    'error="http status: 503"',
    'error access connection complete dst.hbone_addr=10.71.2.9:3888 error="http status: 503"',
  ],
  [
    'tunnel-election-race',
    'info access connection complete dst.hbone_addr=10.71.2.9:3888',
    'error access connection complete dst.hbone_addr=10.71.2.9:2888 error="http status: 503"',
  ],
  [
    'tunnel-sidecar-port-denied',
    'info access connection complete dst.hbone_addr=10.71.2.9:3888',
    'error access connection complete dst.hbone_addr=10.71.2.9:4888 error="http status: 401 Unauthorized"',
  ],
  ['disk-full', 'space left on device: 12 GiB', 'write failed: No space left on device'],
  [
    'thread-limit-reached',
    'java.lang.OutOfMemoryError: Java heap space',
    'java.lang.OutOfMemoryError: unable to create native thread: possibly out of memory',
  ],
  [
    'heap-exhausted',
    'java.lang.OutOfMemoryError: unable to create new native thread\n-XX:+ExitOnOutOfMemoryError',
    'java.lang.OutOfMemoryError: Java heap space',
  ],
  [
    'jvm-option-refused',
    'OpenJDK 64-Bit Server VM warning: Ignoring option UseConcMarkSweepGC; support was removed in 14.0\nError: Could not create the Java Virtual Machine.',
    "Unrecognized VM option 'UseConcMarkSweepGC'",
    'Unrecognized option: --add-opens',
    'Invalid maximum heap size: -Xmx1Gi',
    'Error occurred during initialization of VM\nInitial heap size set to a larger value than the maximum heap size',
    'Error opening zip file or JAR manifest missing : /agents/jmx.jar',
  ],
  ['too-many-open-files', 'max open files: 1048576', 'accept: too many open files'],
];

const PROBER = 'prober detected unhealthy status","remote-peer-id":"91aa","error":"';
const ETCD_STARTED = 'starting an etcd server\nready to serve client requests';
const LEADER_LOST = 'raft.node: 1 lost leader 2 at term 3';
const LEADER_ELECTED = 'raft.node: 1 elected leader 2 at term 3';
const SHORT_READ = 'Short read or OOM loading DB. Unrecoverable error, aborting now.';
const AOF_BASE = 'Reading RDB base file on AOF loading...\nRDB age 1 seconds';
const ELECTION =
  'master not discovered or elected yet, an election requires 2 nodes with ids [a, b], ';
const FOLLOWER_TIMEOUT =
  'Exception when following the leader\njava.net.SocketTimeoutException: Read timed out';
const UNINHERITABLE = 'org.apache.nifi.controller.UninheritableFlowException';
const FLOW_REFUSED = `ERROR [main] o.a.nifi.controller.StandardFlowService Failed to load flow from cluster\n${UNINHERITABLE}: Failed to connect node to cluster`;
const FLOW_REFUSED_BECAUSE = `${FLOW_REFUSED}\nCaused by: ${UNINHERITABLE}: `;
const FLOW_NOT_REPLACED = `${FLOW_REFUSED_BECAUSE}Proposed flow is not inheritable by the flow controller and cannot completely replace the current flow due to: `;

const WILDCARD_BIND = 'My election bind port: /0.0.0.0:3888';
const DROPPED = 'Have smaller server identifier, so dropping the connection:';
const COMMIT_LOG_EXCEPTION =
  'org.apache.cassandra.db.commitlog.CommitLogReadHandler$CommitLogReadException: Mutation checksum failure at 1024 in CommitLog-7-1.log';

/** Repeats a message with timestamps that are some seconds apart. `{n}` becomes the number of the line. */
export function repeatLine(message: string, count: number, everySeconds: number): string {
  return Array.from({ length: count }, (_, index) => {
    const time = new Date(Date.UTC(2026, 0, 5) + index * everySeconds * 1000).toISOString();
    return `${time} ${message.replace('{n}', `${index + 1}`)}`;
  }).join('\n');
}

/** Creates an example whose message counts only if it is repeated as often as the second pair of numbers says. */
function createRepeatedExample(
  code: string,
  message: string,
  harmless: readonly [count: number, everySeconds: number],
  lasting: readonly [count: number, everySeconds: number],
): Example {
  return [code, repeatLine(message, ...harmless), repeatLine(message, ...lasting)];
}

export const UNKNOWN_PEER = 'warn failed to find remote peer in cluster';
const INVALID_SNAPSHOT = 'INFO Invalid snapshot snapshot.50{n}. len = 8126, byte = 0';
const NO_FAILOVER = 'Currently unable to failover:';
const GC_OVERHEAD = '[o.e.m.j.JvmGcMonitorService] [a] [gc][{n}] overhead, spent [1s] collecting';

export const EXAMPLES: Readonly<Record<string, readonly Example[]>> = {
  'clickhouse-keeper': [
    [
      'no-leader',
      'should be alive to proceed commit\nconfig at index 7 is committed',
      'at least 2 nodes (including leader) should be alive to proceed commit',
    ],
  ],
  zookeeper: [
    [
      'snapshots-incomplete',
      repeatLine(INVALID_SNAPSHOT.replace('{n}', '0'), 5, 1),
      repeatLine(INVALID_SNAPSHOT, 3, 0),
      repeatLine('INFO Invalid snapshot /data/version-2/snapshot.50{n} len = 0 byte = 0', 3, 0),
    ],
    createRepeatedExample('unknown-member-connects', 'WARN Invalid server id: 4', [5, 1], [3, 10]),
    [
      'server-login-failed',
      'Server successfully logged in.',
      'SASL configuration did not allow the  ZooKeeper server to authenticate itself',
    ],
    [
      'slow-fsync',
      'fsync-ing the write ahead log in SyncThread:3 took 12ms',
      'fsync-ing the write ahead log in SyncThread:3 took 4210ms',
    ],
    [
      'client-connection-limit',
      'Too many connections from /10.0.0.1 - max is 60\nReading configuration from: zoo.cfg',
      'Too many connections from /10.0.0.1 - max is 60\nCommitting global session 0x1',
    ],
    [
      'client-tls-handshake-failed',
      'Cannot open channel to 1\nSSLHandshakeException: PKIX',
      'NettyServerCnxnFactory - Exception caught\nSSLHandshakeException: PKIX path validation failed',
    ],
    [
      'client-without-tls',
      'not an SSL/TLS record: 72756f6b0a',
      'not an SSL/TLS record: 0000002d00',
    ],
    [
      'data-dirs-mixed-up',
      'dataLogDir set to /datalog',
      'org.apache.zookeeper.server.persistence.FileTxnSnapLog$SnapDirContentCheckException: Snapshot directory has log files. Check if dataLogDir and dataDir configuration is correct.',
      'FileTxnSnapLog$LogDirContentCheckException: Log directory has snapshot files.',
    ],
    [
      'behind-clients',
      'as it has seen zxid 0x2100000340 our last zxid is 0x210000033f client must try another server\nas it has seen zxid 0x2200000000 our last zxid is 0x2100000340 client',
      'as it has seen zxid 0x2100000340 our last zxid is 0x200000004 client',
      'as it has seen zxid 0x100000002 our last zxid is 0x0 client',
      'as it has seen zxid 0x340 our last zxid is 0x4 client',
    ],
    [
      'no-leader',
      'ZooKeeperServer not running\nUsing checkIntervalMs=60000\nZK down\nEstablished session 0x1\nNotification time out: 400',
      'following - broadcast\nNotification time out: 60000 ms',
      'Close of session 0x0\njava.io.IOException: ZooKeeperServer not running',
      'java.io.IOException: ZK down',
    ],
    ['data-dir-not-writable', '/logs/zookeeper.log (Permission denied)'],
    ['myid-not-in-server-list', 'New election. My id = 1, proposed zxid=0x0'],
    ['myid-invalid', 'Creating the myid file'],
    ['invalid-configuration', 'QuorumPeerConfig - clientPortAddress is 0.0.0.0:2181'],
    ['standalone-mode', 'standaloneEnabled=false'],
    ['epoch-mismatch', 'currentEpoch not found! Creating with a reasonable default of 0'],
    ['epoch-ahead-of-leader', 'The accepted epoch, 1 is less than the current epoch, 2'],
    ['snapshot-missing', 'Reading snapshot /data/version-2/snapshot.0'],
    ['corrupt-snapshot', 'problem reading snap file /data/version-2/snapshot.2'],
    [
      'corrupt-transaction-log',
      'Exception when following the leader\nUnreasonable length = 1195725856',
    ],
    ['record-too-large', 'Unreasonable length = 1195725856'],
    ['database-unreadable', 'Snapshot loaded in 12 ms'],
    [
      'transaction-log-truncated',
      'Exception when following the leader\njava.io.EOFException',
      'Unexpected exception, exiting abnormally\njava.io.EOFException',
    ],
    ['own-name-unresolved', 'My election bind port: zk-0/<unresolved>:3888'],
    ['own-address-not-local', 'java.net.ConnectException: Cannot assign requested address'],
    ['port-in-use', 'binding to port 0.0.0.0/0.0.0.0:2181'],
    ['cannot-listen', 'My election bind port: /0.0.0.0:3888', "Couldn't bind to zk-0:2888"],
    [
      'election-listener-closed',
      'Leaving listener',
      "As I'm leaving the listener thread, I won't be able to participate in leader election any longer: zk-0:3888",
    ],
    [
      'wildcard-address-announced',
      `${WILDCARD_BIND}\n${DROPPED} (myId:1 --> sid:2)\nNotification time out: 6400`,
      `${WILDCARD_BIND}\n${DROPPED} (2, 1)\nNotification time out: 6400`,
      `${WILDCARD_BIND}\nNotification time out: 6400\n${DROPPED} (2, 1)`,
    ],
    ['duplicate-myid', 'Have smaller server identifier, so dropping the connection'],
    [
      'tls-hostname-mismatch',
      'Failed to verify host address: 10.0.0.1 attempting to verify host name\nFailed to verify host address: 10.0.0.1, but inetAddress a/10.0.0.1 has a hostname, trying that',
    ],
    [
      'tls-peer-is-loopback',
      '[nioEventLoopGroup-4-1] Failed to verify hostname: localhost',
      'Failed to verify host address: 127.0.0.6',
      'Failed to verify host address: 0:0:0:0:0:0:0:6',
    ],
    [
      'tls-handshake-failed',
      'NettyServerCnxnFactory - Exception caught\nSSLHandshakeException: Empty client certificate chain',
    ],
    ['sasl-failed', 'Successfully completed the authentication using SASL'],
    ['netty-null-pointer', 'AdminServer failed\njava.lang.NullPointerException'],
    ['peer-name-unresolved', 'Resolved hostname: zk-1 to address: zk-1/10.0.0.2'],
    ['peer-unreachable', FOLLOWER_TIMEOUT],
    ['peer-refuses-connections', 'Cannot push metrics\nConnection refused'],
    [
      'sync-timed-out',
      `${FOLLOWER_TIMEOUT}\nPeer state changed: following - broadcast`,
      `following - broadcast\n${FOLLOWER_TIMEOUT}\nLEADER ELECTION TOOK - 3 MS`,
      'Timeout while waiting for epoch to be acked by quorum',
      'LEADER ELECTION TOOK - 3 MS\nEnough followers present. Perhaps the initTicks need to be increased.\nLEADER ELECTION TOOK - 4 MS',
    ],
    [
      'followers-missing',
      'Timeout while waiting for epoch to be acked by quorum',
      'Timeout while waiting for epoch from quorum',
    ],
    ['peer-closes-connections', 'Unexpected exception from a client\nConnection reset'],
    ['reconfig-without-quorum', 'reconfigEnabled=false'],
    ['request-too-large', 'Len error 1195725856'],
  ],
  etcd: [
    [
      'unknown-member-connects',
      repeatLine(UNKNOWN_PEER, 50, 0.1),
      repeatLine(UNKNOWN_PEER, 200, 0.1),
      repeatLine('E | rafthttp: failed to find member 9a8b in cluster 77aa', 3, 10),
    ],
    createRepeatedExample('slow-fsync', 'warn slow fdatasync', [3, 3_600], [3, 20]),
    createRepeatedExample(
      'heartbeats-late',
      'warn leader failed to send out heartbeat on time',
      [6, 0],
      [5, 10],
    ),
    createRepeatedExample('clocks-differ', 'warn prober found high clock drift', [4, 1], [3, 30]),
    [
      'no-leader',
      `${LEADER_LOST}\n${LEADER_ELECTED}`,
      `${ETCD_STARTED}\n${LEADER_LOST}`,
      '71c0de55aa3b9f02 is starting a new election at term 310',
    ],
    [
      'data-dir-not-writable',
      'failed to apply request key:/service/pg/members/pg-0 error: auth: permission denied',
      'open /data/member/snap/db: permission denied',
    ],
    [
      'member-removed',
      'peer 91aa became inactive: the member has been permanently removed from the cluster',
    ],
    ['member-data-lost', 'the server is already initialized as member before'],
    [
      'corrupt-data',
      'apply request took too long key:/alerts/invalid database',
      'panic: freepages: failed to get all reachable pages',
    ],
    ['cluster-id-mismatch', 'ready to serve client requests\nrequest cluster ID mismatch'],
    [
      'quota-exceeded',
      '/health excluded alarm memberID:1 alarm:NOSPACE',
      'serving /health false due to an alarm","alarm":"memberID:1 alarm:NOSPACE',
      'message exceeded backend quota; raising alarm',
      `${ETCD_STARTED}\nalarm NOSPACE raised by peer 1\n${LEADER_LOST}\n${LEADER_ELECTED}`,
    ],
    [
      'initial-cluster-mismatch',
      'added member 91aa with peerURLs',
      'error validating peerURLs {ClusterID:1}: member count is unequal',
      `2027-01-06 05:36:53.006737 C | etcdmain: couldn't find local name "db-3" in the initial cluster configuration`,
    ],
    [
      'removed-member-connects',
      'removed remote peer 91aa',
      'rejected stream from remote peer because it was removed',
    ],
    ['tls-handshake-failed', 'starting with peer TLS', `${PROBER}x509: certificate has expired`],
    [
      'tls-connection-rejected',
      'rejected connection from "10.0.0.1:4" (error "EOF")',
      'rejected connection from "10.0.0.1:4" (error "remote error: tls: bad certificate")',
    ],
    [
      'peer-name-unresolved',
      'resolved URL Host kv-1:2380',
      `${PROBER}dial tcp: lookup kv-1: no such host`,
    ],
    [
      'peer-unreachable',
      `${PROBER}i/o timeout\n${LEADER_ELECTED}`,
      `${ETCD_STARTED}\n${LEADER_LOST}\n${PROBER}i/o timeout`,
      `${LEADER_ELECTED}\nfailed to publish local member to cluster through raft\n${PROBER}i/o timeout`,
    ],
    [
      'peer-refuses-connections',
      'grpc: dial tcp 127.0.0.1:2379: connection refused',
      `${PROBER}connect: connection refused`,
    ],
  ],
  'redis-cluster': [
    createRepeatedExample(
      'master-is-replica',
      "* Master is currently unable to PSYNC but should be in the future: -NOMASTERLINK Can't SYNC",
      [5, 1],
      [20, 1],
    ),
    [
      'replica-too-stale',
      `${NO_FAILOVER} Waiting for votes, but majority still not reached.`,
      `${NO_FAILOVER} Disconnected from master for longer than allowed.`,
    ],
    [
      'master-address-invalid',
      'Connecting to MASTER :0\nConnecting to MASTER ::1:6379',
      'Connecting to MASTER :6379',
      'Connecting to PRIMARY cache-0:0',
      'Connecting to MASTER .cache.svc:6379',
    ],
    [
      'cluster-state-fail',
      'Cluster state changed: fail\nCluster state changed: ok',
      'Cluster state changed: fail\nDB saved on disk\nMASTER <-> REPLICA sync: Finished with success',
      'Cluster state changed: fail\nRedis is starting\nReady to accept connections',
    ],
    [
      'failover-aborted',
      '-failover-abort-not-elected master a 10.0.0.1 6379\n+switch-master a 10.0.0.1 6379 10.0.0.2 6379',
      '-failover-abort-no-good-slave master a 10.0.0.1 6379\n+odown master a 10.0.0.1 6379 #quorum 2/2',
    ],
    [
      'master-down',
      '+sdown master a 10.0.0.1 6379\n-sdown master a 10.0.0.1 6379\n+sdown slave b',
      '+sdown master a 10.0.0.1 6379\n-sdown slave b',
      '+sdown master a 10.0.0.1 6379\n+tilt #tilt mode entered\n-tilt #tilt mode exited',
    ],
    [
      'tilt-mode',
      '+tilt #tilt mode entered\nRedis is starting\nSentinel ID is 437e',
      '+tilt #tilt mode entered\n+sentinel sentinel b 10.0.0.2 26379',
    ],
    ['data-dir-not-writable', 'Failed to write PID file: Permission denied'],
    [
      'configured-name-unresolved',
      "Failed to resolve hostname 'cache-0'",
      "*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\nCan't resolve instance hostname.",
      "*** FATAL CONFIG FILE ERROR ***\nCan't resolve master instance hostname.",
    ],
    ['invalid-configuration', 'Configuration loaded'],
    [
      'data-file-not-readable',
      'Fatal error loading the DB: Invalid argument. Exiting.',
      "Fatal error: can't open the RDB file dump.rdb for reading: Permission denied",
    ],
    [
      'data-from-newer-version',
      'Loading RDB produced by version 7.0.15',
      "Can't handle RDB format version 12",
    ],
    [
      'data-format-unknown',
      'Bad file format reading the append only file appendonly.aof.1.incr.aof',
    ],
    [
      'replication-load-failed',
      SHORT_READ,
      `MASTER <-> REPLICA sync: Loading DB in memory\n${SHORT_READ}`,
    ],
    [
      'corrupt-append-only-base',
      `${AOF_BASE}\nRedis is starting\n${SHORT_READ}`,
      `${AOF_BASE}\n${SHORT_READ}`,
    ],
    ['corrupt-append-only-file', 'DB loaded from append only file'],
    ['corrupt-snapshot', `${AOF_BASE}\n${SHORT_READ}`],
    ['corrupt-cluster-config', 'No cluster configuration found'],
    ['replication-auth-failed', '(Non critical) Master does not understand REPLCONF capa'],
    [
      'replication-timed-out',
      'MASTER timeout: no data nor PING received...\nMaster accepted a Partial Resynchronization.',
      'Timeout receiving bulk data from PRIMARY...',
    ],
    [
      'replication-buffer-exceeded',
      'Client id=4 flags=P db=0 closed for overcoming of output buffer limits.',
      'Client id=4 flags=S db=0 closed for overcoming of output buffer limits.',
    ],
    [
      'master-unreachable',
      'Error condition on socket for SYNC: Connection refused\nMASTER MODE enabled',
      'Timeout connecting to the PRIMARY...',
    ],
    [
      'peer-name-unresolved',
      'sentinel resolve-hostnames yes',
      "Failed to resolve hostname 'cache-0'",
      "-sdown slave cache-1:6379 cache-1 6379 @ main cache-2 6379\nFailed to resolve hostname 'cache-0'",
    ],
  ],
  elasticsearch: [
    [
      'long-pauses',
      repeatLine(`[INFO ]${GC_OVERHEAD}`, 5, 1),
      repeatLine(`[WARN ]${GC_OVERHEAD}`, 3, 1),
    ],
    [
      'no-leader',
      'master not discovered yet\nmaster node changed {previous [], current [{a}]}',
      'master node changed {previous [{a}], current []}, term: 3',
      'cluster-manager not discovered yet: have discovered [{a}]',
    ],
    ['data-dir-not-writable', 'AccessDeniedException: /proc/sys/vm'],
    ['bootstrap-check-failed', 'publishing to a non-loopback address, enforcing bootstrap checks'],
    ['cluster-id-mismatch', 'cluster UUID set to [abc]'],
    [
      'data-from-newer-version',
      'upgraded from version [8.1.0]',
      'cannot downgrade a node from version [9.1.2] to version [8.19.0]',
    ],
    [
      'peer-name-unresolved',
      'java.net.UnknownHostException: geo.example.net',
      'failed to resolve host [masters]',
    ],
    ['cluster-not-bootstrapped', 'setting initial configuration to VotingConfiguration{a}'],
    [
      'master-quorum-missing',
      `${ELECTION}have discovered possible quorum [a, b]`,
      `${ELECTION}have discovered [a] which is not a quorum`,
    ],
    [
      'election-does-not-complete',
      `${ELECTION}have discovered [a] which is not a quorum`,
      `${ELECTION}have discovered [a, b] which is a quorum`,
    ],
    [
      'disk-watermark-exceeded',
      'flood stage disk watermark [95%] exceeded on [a]\nreleasing read-only block on indices [b] since they are now allocated to nodes with sufficient disk space\nflood stage disk watermark [95%] no longer exceeded',
    ],
  ],
  cassandra: [
    createRepeatedExample(
      'long-pauses',
      'WARN Not marking nodes down due to local pause of 7994062116 > 5000000000',
      [1, 0],
      [3, 60],
    ),
    ['data-dir-not-writable', 'permissions_validity=2s'],
    ['cluster-name-mismatch', 'ClusterName mismatch from /10.0.0.2:7000 a!=b'],
    ['commit-log-error-ignored', `ERROR Failed commit log replay\n${COMMIT_LOG_EXCEPTION}`],
    [
      'corrupt-commit-log',
      `ERROR Ignoring commit log replay error\n${COMMIT_LOG_EXCEPTION}`,
      `ERROR Exiting due to error while processing commit log during initialization.\n${COMMIT_LOG_EXCEPTION}`,
    ],
    [
      'address-already-in-ring',
      'Keyspace app already exists',
      'A node with address /10.0.0.2:7000 already exists, cancelling join.',
    ],
    [
      'peer-cluster-name-mismatch',
      'Startup complete\nClusterName mismatch from /10.0.0.2:7000 a!=b',
      'ClusterName mismatch from /10.0.0.2:7000 a!=b',
    ],
    [
      'seeds-unreachable',
      'Unable to gossip with any peers but continuing anyway\nUnable to gossip with any seeds but continuing since node is in its own seed list',
    ],
  ],
  'kafka-kraft': [
    createRepeatedExample(
      'duplicate-node-id',
      'INFO Unable to register broker 2 because the controller returned error DUPLICATE_BROKER_REGISTRATION',
      [12, 1],
      [20, 2],
    ),
    [
      'zookeeper-unreachable',
      'Unable to read additional data from server\nSession establishment complete',
      'kafka.zookeeper.ZooKeeperClientTimeoutException: Timed out waiting for connection',
    ],
    [
      'no-leader',
      'In the new epoch 4, the leader is (none).\nIn the new epoch 5, the leader is 2.',
      'Completed transition to Leader(localId=1)\nIn the new epoch 4, the leader is (none).',
      'Election has timed out, backing off for 1000ms',
    ],
    [
      'data-dir-not-writable',
      '/logs/server.log (Permission denied)',
      'java.nio.file.AccessDeniedException: /data/meta.properties.tmp',
    ],
    [
      'storage-not-formatted',
      'Log directory /data is already formatted',
      'No readable meta.properties files found.',
    ],
    [
      'node-id-mismatch',
      'node.id = 1',
      "Stored node id 1 doesn't match previous node id 2 in /data",
    ],
    [
      'cluster-id-mismatch',
      'Cluster ID: abc',
      'Unexpected error INCONSISTENT_CLUSTER_ID in VOTE response',
      'Invalid cluster.id in: /data/meta.properties. Expected a, but read b',
    ],
    [
      'data-dir-locked',
      'Loading logs from log dirs /data',
      'Failed to acquire lock on file .lock in /data.',
    ],
    [
      'log-dirs-failed',
      'Stopping serving logs in dir /data/1',
      'Shutdown broker because all log dirs in /data have failed',
    ],
    [
      'node-not-in-voters',
      'controller.quorum.voters = [1@a:9093]',
      'the node id 4 must be included in the set of voters',
    ],
    [
      'cannot-listen',
      'Awaiting socket connections on 0.0.0.0:9093',
      'Socket server failed to bind to a:9093: Address already in use.',
    ],
    [
      'peer-authentication-failed',
      'Failed authentication with /10.0.0.9 (SSL handshake failed)',
      'Connection to node 1 (a:9093) failed authentication due to: SSL handshake failed',
      'Connection to node -2 (a:9093) failed authentication due to: SSL handshake failed',
    ],
    [
      'peer-name-unresolved',
      'Cannot push metrics\nUnknownHostException: metrics',
      'Error connecting to node a:9093\njava.net.UnknownHostException: a',
    ],
    [
      'peer-unreachable',
      '[Producer clientId=metrics] Connection to node -2 (a:9092) could not be established.\nConnection to node -1 (a:9092) could not be established.',
      'Connection to node 1 (a:9093) could not be established.\nKafka Server started',
      'Connection to node -10 (a:9093) could not be established.',
    ],
    [
      'controller-quorum-unreachable',
      'Successfully registered broker 1',
      'Shutting down because we were unable to register with the controller quorum.',
      'High watermark set to 3 for the first time for epoch 1\nShutting down because we were unable to register with the controller quorum.',
    ],
  ],
  rabbitmq: [
    [
      'paused-in-minority',
      'Cluster minority/secondary status detected - awaiting recovery\nServer startup complete',
      'Server startup complete\nCluster minority/secondary status detected - awaiting recovery',
    ],
    [
      'cookie-file-unusable',
      'cookie hash : abc',
      'Cookie file /var/lib/rabbitmq/.erlang.cookie must be accessible by owner only',
    ],
    ['own-name-unresolved', 'epmd monitor knows us', 'ERROR: epmd error for host bus-0: nxdomain'],
    ['node-name-type-mismatch', 'node : rabbit@bus-0.bus', '** Hostname bus-0.bus is illegal **'],
    [
      'cookie-mismatch',
      'Server startup complete\nInvalid challenge reply.',
      '** Connection attempt from node rabbit@b rejected. Invalid challenge reply. **',
    ],
    [
      'cluster-membership-conflict',
      'node rabbit@b up',
      "Node rabbit@a thinks it's clustered with node rabbit@b, but rabbit@b disagrees",
    ],
    [
      'feature-flags-incompatible',
      'Feature flags: nodes are compatible',
      '{error,incompatible_feature_flags}',
    ],
    [
      'network-partition',
      'cluster_partition_handling = autoheal',
      'mnesia_event got {inconsistent_database, running_partitioned_network, rabbit@b}',
    ],
    [
      'waiting-for-majority',
      'Server startup complete\n{error,timeout_waiting_for_leader}',
      'BOOT FAILED\n===========\nException during startup:\n\nexit:timeout_waiting_for_leader\n\n    rabbit_khepri:setup/1, line 317',
    ],
    [
      'waiting-for-peers',
      'Waiting for Mnesia tables for 30000 ms, 9 retries left',
      'Error while waiting for Mnesia tables: {timeout_waiting_for_tables,[rabbit_user]}',
    ],
  ],
  nifi: [
    [
      'no-leader',
      "There is currently no Cluster Coordinator.\nSetting Flow Controller's Node ID: a:8443",
      'No node has yet been elected Cluster Coordinator. Cannot establish connection to cluster',
      'Node reconnected.\nProtocolException: Unable to send heartbeat: Cluster Coordinator not found',
    ],
    [
      'sensitive-key-missing',
      'Generating Random Sensitive Properties Key [nifi.sensitive.props.key]',
      'Shared Sensitive Properties Key [nifi.sensitive.props.key] required for cluster nodes',
    ],
    [
      'sensitive-key-mismatch',
      'Key Derivation Function with Algorithm [AES/GCM]',
      'Decryption Failed with Algorithm [AES/GCM/NoPadding]',
    ],
    [
      'queued-data-blocks-join',
      'Proposed flow contains all connections that currently have data queued. Will backup existing flow',
      `${FLOW_NOT_REPLACED}Inheriting cluster's flow would mean removing Connection with ID 5f1c, and the connection has data queued`,
      `${FLOW_NOT_REPLACED}Proposed Flow does not contain a Connection with ID 5f1c but this instance has data queued in that connection`,
    ],
    [
      'flow-backup-failed',
      'Successfully created backup of existing flow to /archive before inheriting dataflow',
      `${FLOW_REFUSED_BECAUSE}Could not inherit flow because failed to make a backup of existing flow`,
    ],
    [
      'bundle-missing',
      'Bundle Compatibility check passed',
      `${FLOW_REFUSED_BECAUSE}Proposed flow could not be inherited because it references one or more Bundles that are not available in this NiFi instance: Processor with ID 1`,
      'Failed to connect node to cluster because cluster flow contains bundles that do not exist on the current node',
    ],
    [
      'authorizations-mismatch',
      'Authorizations are not inheritable, but Authorizer is a Managed Authorizer',
      `${FLOW_REFUSED_BECAUSE}Proposed Authorizer is not inheritable by the Flow Controller because NiFi has already started the dataflow`,
    ],
    [
      'connector-mode-mismatch',
      'Connector[id=1] is in Troubleshooting mode',
      `${FLOW_REFUSED_BECAUSE}Proposed flow is not inheritable by the flow controller because Connector[id=1] is not in Troubleshooting mode on this node but is in Troubleshooting mode in the cluster flow.`,
    ],
    [
      'components-not-stopped',
      'Successfully stopped all components in 12 milliseconds',
      `${FLOW_REFUSED_BECAUSE}Could not stop all affected components`,
      `${FLOW_REFUSED_BECAUSE}Could not disable all affected Controller Services`,
    ],
    [
      'flow-mismatch',
      'Authorizations are not inheritable. Will force inheritance',
      'UninheritableFlowException: Proposed flow is not inheritable by the flow controller',
      FLOW_REFUSED,
      `${FLOW_REFUSED_BECAUSE}Attempted to inherit an empty flow, but this NiFi instance already has a flow loaded.`,
    ],
    [
      'tls-handshake-failed',
      'InvokeHTTP[id=1] failed\nSSLHandshakeException: PKIX path building failed',
      'Failed processing protocol message from b due to SSLHandshakeException',
    ],
    [
      'coordinator-unreachable',
      'Failed to create socket due to: refused\nHeartbeat created at 10:00',
      'Failed to create socket to b:11443 due to: java.net.ConnectException',
      'Node reconnected.\nProtocolException: Failed to send message to Cluster Coordinator\nCaused by: java.net.ConnectException: Connection refused',
    ],
  ],
};
