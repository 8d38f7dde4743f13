import type { LogRules, LogSignature } from '../../common/model/log-schema.ts';
import { MESH_HINT_BY_KIND, MESH_HINTS } from '../../common/problems/mesh-advice.ts';
import { RESTORE_QUORUM_FIRST } from '../../common/problems/rebuild.ts';
import { createStep, VOLUME_REPAIR_HINT } from '../../common/problems/steps.ts';
import {
  createJvmOptionSignature,
  DATA_DIR_NOT_WRITABLE,
  defineFileChange,
  defineRebuild,
  defineSettingChange,
  defineSteps,
  JVM_RESOURCE_SIGNATURES,
  OUTAGE,
  SLOW_FSYNC,
  UNKNOWN_MEMBER_CONNECTS,
} from '../shared/logs/common.ts';
import { TUNNEL_REFUSED, ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { RESYNC } from './log-repairs.ts';
import { QUORUM_TLS_REMEDY } from './profile.ts';

const CHECK_NAMES =
  'Check the Service name, the namespace and the cluster domain (usually cluster.local) in the server.N lines. The headless Service needs publishNotReadyAddresses: true, unless an operator manages it.';

const REACHED_LEADER = /n\.state:LEADING|LEADING \(n\.state\)|LEADER ELECTION TOOK/.source;

/** Matches the classes and threads that serve only the client ports. */
const CLIENT_PORT_LOGGER = /ServerCnxn|NIOWorkerThread|EventLoopGroup|io\.netty\./.source;

/** At the level DEBUG, ZKTrustManager also logs a mismatched address before it tries the name. */
const NO_PEER_REJECTED = `${CLIENT_PORT_LOGGER}|attempting to verify host name|has a hostname, trying that`;

const STARTED = /Reading configuration from/.source;

const JOINED =
  /(?:leading|following|observing) - broadcast|Have quorum of supporters|Learner received UPTODATE|Learner@\d+\] - Getting a (?:diff|snapshot)|Committing global session/
    .source;

/**
 * ContainerManager logs the first line after a standalone server or a leader has loaded its data.
 * Release 3.4 has no ContainerManager, but it logs each session that it grants.
 */
const RUNNING = /Using checkIntervalMs=|Established session 0x/.source;

/**
 * The listener of the election port retries a failed bind. Since 3.6, it logs this line after a successful one.
 * Earlier releases log the port before each attempt.
 */
const ELECTION_PORT_OPEN = /is accepting connections now/.source;

/** FastLeaderElection doubles its timeout, and a normal election ends before it reaches a second. */
const LONG_ELECTION = /Notification time out: \d{4}/.source;

/** The releases with the fix for ZOOKEEPER-2164 write "(myId:1 --> sid:2)" instead. */
const DROPPED_BY_OLD_RELEASE = /so dropping the connection: \(\d{1,19}, \d{1,19}\)/.source;

/**
 * Since 3.5, a member announces the address of its own server.N line, and a peer with a higher ID dials that
 * address. The setting quorumListenOnAllIPs logs the bind as 0.0.0.0/0.0.0.0, and announces the real address.
 */
const WILDCARD_ADDRESS: Omit<LogSignature, 'pattern'> = {
  code: 'wildcard-address-announced',
  after: /My election bind port: \/(?:0\.0\.0\.0|\[?(?:0:){7}0\]?):\d/.source,
  // Only release 3.4 names its thread in this way, and it announces no address.
  unless: /QuorumPeer\[myid=\d{1,19}\]\//.source,
  title: 'the member announces a wildcard address, so its peers cannot connect back',
  cause:
    'Its own server.N line has the address 0.0.0.0. In ZooKeeper 3.5.0 to 3.5.7 and 3.6.0, such a member cannot rejoin after a restart (ZOOKEEPER-2164).',
  ...defineSettingChange(
    "Put this pod's DNS name into its own server.N line, and set quorumListenOnAllIPs=true. Or upgrade to 3.5.8, 3.6.1 or a later release.",
  ),
  onlyWhileOut: true,
  suspected: true,
  symptom: true,
};

/**
 * The patterns that identify problems in a ZooKeeper log. Since 3.6, a member logs a line such as
 * "following - broadcast" when it joins a quorum. `joined` also matches the equivalent lines of
 * older releases.
 */
export const ZOOKEEPER_LOG_RULES: LogRules = {
  started: STARTED,
  running: RUNNING,
  joined: JOINED,
  reachedLeader: REACHED_LEADER,
  left: /Peer state changed: looking|PeerState set to LOOKING|New election\. My id|Notification time out|Not sufficient followers synced|Exception when (?:following|observing) the leader/
    .source,
  diverged: /First digest mismatch on txn|Digests are not matching/.source,
  signatures: [
    createJvmOptionSignature(STARTED),
    ...JVM_RESOURCE_SIGNATURES,
    {
      code: 'tunnel-election-race',
      pattern: TUNNEL_REFUSED,
      context: /dst\.hbone_addr\W/.source,
      unless: /dst\.hbone_addr\W{1,4}[\w.:[\]-]{1,260}:(?!2888\b)\d{1,5}["\s]/.source,
      title: 'a follower connected through ztunnel before the leader listened',
      cause:
        'The follower gives up, which slows the election by 20 s or more. A stopped leader causes the same error.',
      remedy: QUORUM_TLS_REMEDY,
      suspected: true,
      symptom: true,
    },
    ...ZTUNNEL_SIGNATURES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /(?:Unable to create|Cannot write to) (?:data|snap) directory|(?:data|version-2|myid).{0,200}(?:Permission denied|Read-only file system)|EROFS/
          .source,
    },
    {
      code: 'myid-not-in-server-list',
      pattern: /My id -?\d+ not in the peer list/.source,
      title: 'myid is not in the server list',
      cause:
        'No server.N line has the number in the myid file. Either myid is wrong, or the server list is outdated.',
      ...defineFileChange(
        "Set myid to the N of this pod's server.N line. If that line is missing, add it to zoo.cfg, or to the zoo.cfg.dynamic file on the volume.",
      ),
    },
    {
      code: 'myid-invalid',
      pattern: /myid file is missing|serverid .{0,100} is not a number/.source,
      title: 'the myid file is missing or invalid',
      cause: 'The myid file in dataDir must contain only the number of this server.',
      ...defineFileChange(
        "Write the N of this pod's server.N line to myid, and check the script or variable that creates the file.",
      ),
    },
    {
      code: 'invalid-configuration',
      pattern: /QuorumPeerConfig\$ConfigException|^Invalid config, exiting/.source,
      title: 'the server cannot load its configuration',
      cause:
        'zoo.cfg or a file that it names is missing, is unreadable, or has an invalid setting.',
      ...defineSettingChange(
        'Correct the setting if the exception names one. If it names a missing file, check the mount or the script that provides the file.',
      ),
    },
    {
      code: 'standalone-mode',
      pattern: /in standalone mode/.source,
      title: 'the server runs in standalone mode',
      cause:
        'zoo.cfg lists fewer than two servers, so this server accepts writes without replicating them.',
      remedy:
        'If you run one server on purpose, change nothing. Otherwise give every member the same server.N lines. Standalone servers hold different data, so back up each dataDir first, and restart none before you have read quorum-probe explain split-brain.',
      notice: true,
    },
    // FileTxnSnapLog throws these errors only if dataDir and dataLogDir differ. A server that starts
    // without its transaction logs silently loses the writes since its last snapshot.
    {
      code: 'data-dirs-mixed-up',
      pattern:
        /(?:Snap|Log)DirContentCheckException|Snapshot directory has log files|Log directory has snapshot files/
          .source,
      title: 'dataDir and dataLogDir do not match the files on the volume',
      cause:
        'dataLogDir was added or changed, or the two settings were swapped. The data is intact.',
      ...defineSteps(
        createStep('change-setting', 'Revert the dataDir and dataLogDir settings.'),
        createStep(
          'edit-files',
          'To keep the new settings instead, back up both directories, and move log.* to dataLogDir/version-2 and the other files of version-2 to dataDir/version-2, one member at a time. Keep every log.* file, because it holds recent writes.',
        ),
        VOLUME_REPAIR_HINT,
        createStep('replace-pods', 'Then restart the pod.'),
      ),
      changesData: true,
    },
    // Without a logger, only this line on standard error remains. It also follows the more specific errors above.
    { ...DATA_DIR_NOT_WRITABLE, pattern: /^Unable to access datadir, exiting/.source },
    {
      code: 'epoch-mismatch',
      pattern:
        /is older than the last zxid|is less than the current epoch|Found .{0,100} in \S{1,300}(?:current|accepted)Epoch/
          .source,
      title: 'the epoch files do not match the data',
      cause:
        'currentEpoch or acceptedEpoch is outdated or damaged, usually after a crash during a sync.',
      ...defineRebuild(RESYNC),
    },
    {
      code: 'epoch-ahead-of-leader',
      pattern: /is less than (?:our )?accepted epoch/.source,
      title: "the member's epoch is newer than the leader's",
      cause:
        'The volume comes from another ensemble, or the other members lost their data. In that case this member has the only copy.',
      ...defineRebuild({
        ...RESYNC,
        before:
          "Find the faulty side first: check with zkCli.sh whether the other members have your recent data. If they do not, back up this member's volume and change nothing on it.",
      }),
      suspected: true,
    },
    {
      code: 'snapshot-missing',
      pattern: /No snapshot found, but there are log entries/.source,
      title: 'the snapshot is missing or truncated',
      cause: 'The data directory has transaction logs but no complete snapshot.',
      // A typed change would put OnDelete and a restart before every rebuild, although it concerns only one old release.
      ...defineRebuild({
        ...RESYNC,
        before:
          'After an upgrade from 3.4, only set snapshot.trust.empty=true and restart the failing pods.',
      }),
    },
    {
      code: 'corrupt-snapshot',
      pattern: /Not able to find valid snapshots/.source,
      title: 'the snapshot is corrupt',
      cause: 'No snapshot in the data directory can be read.',
      ...defineRebuild(RESYNC),
    },
    {
      code: 'corrupt-transaction-log',
      pattern:
        /CRC check failed|has invalid magic number|Failed to process transaction type|Unreasonable length = (?:-|\d{9})/
          .source,
      context: /Unable to load database|CRC check|magic number|process transaction/.source,
      title: 'the transaction log is corrupt',
      cause:
        'A transaction log on the volume is damaged, for example by a full disk or a storage fault.',
      ...defineRebuild(RESYNC),
    },
    {
      code: 'record-too-large',
      pattern: /Unreasonable length = \d{1,8}\b/.source,
      title: 'a record is larger than jute.maxbuffer',
      cause:
        'The data contains a record larger than jute.maxbuffer, or a corrupt file has a wrong record length.',
      // With a wrong length, a higher limit lets the server take that record for the end of its log. HotSpot reads
      // _JAVA_OPTIONS after the command line, so that variable works with every image and overrides an earlier value.
      ...defineSteps(
        createStep(
          'back-up',
          'Unless several members log the same length, back up the volume of {pods}, because a damaged file can cause this error too.',
          { requires: ['no-quorum'] },
        ),
        createStep(
          'change-template',
          'Set -Djute.maxbuffer to twice the logged length on all members. If the container already has _JAVA_OPTIONS, keep its other options.',
          {
            commands: [
              'kubectl set env {target} -c {container} _JAVA_OPTIONS=-Djute.maxbuffer=$((2 * {number}))',
            ],
          },
        ),
      ),
    },
    {
      code: 'database-unreadable',
      pattern: /Unable to load database on disk/.source,
      title: 'the database on disk cannot be loaded',
      cause: 'A file in the data directory is damaged, or the server cannot read it.',
      ...defineRebuild({
        ...RESYNC,
        before: 'Continue only if the exception shows a damaged file.',
      }),
    },
    // ZooKeeperServerMain logs the EOFException of FileHeader.deserialize without a file name.
    {
      code: 'transaction-log-truncated',
      pattern: /java\.io\.EOFException/.source,
      context: /Unexpected exception, exiting abnormally/.source,
      title: 'a transaction log is empty or truncated',
      cause: 'A full disk or a crash can leave a transaction log without a header.',
      ...defineSteps(
        createStep('back-up', 'Back up dataDir and dataLogDir.'),
        createStep(
          'check',
          'Look for a log.* file of zero bytes in version-2. If no file is empty, follow quorum-probe explain corrupt-transaction-log instead.',
        ),
        createStep(
          'edit-files',
          'Move only that empty file to a backup folder and restart the pod, one member at a time.',
        ),
        VOLUME_REPAIR_HINT,
      ),
      changesData: true,
      suspected: true,
    },
    {
      code: 'own-name-unresolved',
      // The first alternative precedes the exception, and is the only line that shows the name.
      pattern:
        /Exception while listening to address [\w.-]{1,253}\/<unresolved>|Unresolved address|UnresolvedAddressException/
          .source,
      until: ELECTION_PORT_OPEN,
      title: "the member's own DNS name does not resolve",
      cause:
        'The server cannot listen for peers because DNS does not know the name in its server.N line.',
      remedy: `Wait until the pod is a minute old, because DNS caches missing names. ${CHECK_NAMES} If the server has logged "leaving the listener thread" and still runs, restart it once the name resolves.`,
    },
    {
      code: 'own-address-not-local',
      pattern:
        /(?<!(?:Connect|NoRouteToHost)Exception: )(?:Cannot assign requested address|Address not available)/
          .source,
      until: ELECTION_PORT_OPEN,
      title: "myid selects an address that is not this pod's",
      cause:
        "myid is wrong or a duplicate of another member's, or the server.N line names a Service IP.",
      ...defineFileChange(
        "Set myid to the N of this pod's own server.N line. If that line names a ClusterIP Service on purpose, set quorumListenOnAllIPs=true.",
      ),
    },
    {
      code: 'port-in-use',
      pattern: /Address (?:already )?in use/.source,
      title: 'a port is already in use',
      cause:
        'Another container, a process on the host network, or a second setting uses the same port.',
      ...defineSettingChange(
        'Set the client, quorum, election and admin server ports to numbers that nothing else in the pod uses.',
      ),
    },
    {
      code: 'cannot-listen',
      pattern: /Couldn't bind to|Leader failed to initialize/.source,
      title: 'the server cannot listen on its own address',
      cause:
        "The server failed to open its quorum port, for example because the host name in its server.N line is not this pod's.",
      remedy: CHECK_NAMES,
    },
    // QuorumCnxManager gives up after three attempts. Release 3.4 then keeps running.
    {
      code: 'election-listener-closed',
      pattern: /As I'm leaving the listener thread/.source,
      title: 'the server has given up its election port',
      cause:
        'The server failed to listen on that port, usually because its own name did not resolve yet. It does not try again.',
      ...defineSteps(
        createStep(
          'check',
          "Check that the name in this member's server.N line resolves to its pod, and that the port is free.",
        ),
        createStep('replace-pods', 'Then restart the pod.'),
      ),
    },
    {
      code: 'duplicate-myid',
      pattern: /a server with our own ID/.source,
      title: 'two members have the same myid',
      cause:
        'A peer connected with the ID of this server. myid is a duplicate, or two server.N lines lead to one pod.',
      ...defineFileChange(
        'The member with the right ID also logs this error, so find the faulty side first: compare myid in each pod with the N of its own server.N line. Correct and restart only the pod that differs. Use quorumListenOnAllIPs=true instead of 0.0.0.0 in the server list.',
      ),
      suspected: true,
    },
    // The accepting member verifies the source address, which a sidecar proxy replaces. Istio uses
    // 127.0.0.6 or ::6.
    {
      code: 'tls-peer-is-loopback',
      pattern:
        /Failed to verify host(?:name| address): (?:(?:ip6-)?localhost|127\.\d|(?:0:){7}[16]\b)/
          .source,
      unless: NO_PEER_REJECTED,
      title: "TLS host name verification fails because a proxy hides the peer's address",
      cause:
        "The peer has a loopback address, as it does behind a service mesh proxy. A certificate with the pod's name cannot match that address.",
      ...defineSettingChange(
        'Exclude the ports 2888 and 3888 from the proxy, or set ssl.quorum.hostnameVerification=false on all members. With that setting, any trusted certificate can join, so trust only those of the members.',
      ),
      onlyWhileOut: true,
      suspected: true,
    },
    // ZKTrustManager logs the address and the name on both sides. Only the connecting member also logs
    // the exception with the word "both".
    {
      code: 'tls-hostname-mismatch',
      pattern:
        /Failed to verify (?:both )?host(?:name| address)|No subject alternative (?:DNS )?names? |No name matching \S{1,253} found/
          .source,
      unless: NO_PEER_REJECTED,
      title: 'TLS host name verification fails',
      cause:
        "A member's certificate contains neither its IP address nor the DNS name that peers verify.",
      ...defineSettingChange(
        'Reissue the certificates with POD.SERVICE.NAMESPACE.svc.DOMAIN as a subject alternative name, and check that reverse DNS returns that name.',
      ),
      onlyWhileOut: true,
    },
    {
      code: 'tls-handshake-failed',
      pattern:
        /SSLHandshakeException|unrecognized SSL message|Failed to create (?:Key|Trust)Manager/
          .source,
      context:
        /Cannot open (?:secure )?channel|connecting to|QuorumCnxManager|Learner|QuorumPeer\[|QuorumConnectionThread/
          .source,
      title: 'the TLS handshake between members fails',
      cause: 'A certificate is expired, unreadable or not trusted, or only some members use TLS.',
      ...defineSettingChange(
        'Check sslQuorum, ssl.quorum.keyStore and ssl.quorum.trustStore on every member, and the expiry dates of the certificates. Correct what is wrong.',
      ),
      onlyWhileOut: true,
    },
    {
      code: 'server-login-failed',
      pattern: /SASL configuration did not allow/.source,
      title: "the server's own SASL login fails",
      cause:
        'The server logs in with the JAAS section Server before it opens the client port, and that login failed.',
      ...defineSettingChange(
        'Check the section Server of the JAAS file against the quoted exception. With Kerberos, check that the keytab is readable and contains the principal (klist -k).',
      ),
    },
    {
      code: 'sasl-failed',
      pattern:
        /Failed to authenticate using SASL|Authentication failed against server addr|Failed to initialize authentication mechanism/
          .source,
      unless: CLIENT_PORT_LOGGER,
      title: 'SASL authentication between members fails',
      cause:
        'The members have different credentials or quorum.auth settings, or the JAAS file is missing.',
      ...defineSettingChange(
        'Give every member the same quorum.auth settings and a JAAS file whose QuorumLearner and QuorumServer sections match.',
      ),
      onlyWhileOut: true,
    },
    {
      code: 'netty-null-pointer',
      pattern: /NullPointerException/.source,
      context: /NettyServerCnxn/.source,
      title: 'a server bug breaks connections in Netty',
      cause:
        'Some releases throw a NullPointerException if a client connects while the member has no leader.',
      ...defineSteps(
        createStep(
          'change-template',
          'Upgrade to a current ZooKeeper release. Until then, restart the member if it does not rejoin.',
        ),
      ),
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-name-unresolved',
      pattern: /UnknownHostException|Failed to resolve address/.source,
      title: "a member's DNS name does not resolve",
      cause:
        'A host name in the server list is wrong, the pod does not exist, or the Service or the cluster DNS does not publish the name.',
      remedy: CHECK_NAMES,
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-unreachable',
      pattern: /[Cc]onnect(?:ion)? timed out|NoRouteToHostException|Network is unreachable/.source,
      title: 'connections to a peer time out or have no route',
      cause:
        'The peer is gone, or a NetworkPolicy, a firewall or a network partition drops the packets.',
      remedy:
        'Check that the peer runs at the quoted address. If it does, allow the quorum and election ports (2888 and 3888) between the members in both directions, and check the network of their nodes.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-refuses-connections',
      pattern: /Connection refused/.source,
      context: /Cannot open (?:secure )?channel|connecting to/.source,
      title: 'a peer refuses connections',
      cause: 'The peer is not running, or it does not listen on the address in its server.N line.',
      remedy:
        "Check that the peer runs and listens at the quoted address. If the other members reach it there, compare this member's configuration with theirs.",
      onlyWhileOut: true,
      symptom: true,
    },
    // QuorumCnxManager logs the first line when it cannot answer such a peer, and FastLeaderElection the second.
    {
      ...UNKNOWN_MEMBER_CONNECTS,
      pattern: /Invalid server id: \d|Ignoring notification (?:from|for) non-cluster member/.source,
      remedy:
        'Find the faulty side first: compare the server.N lines of all members, including those in a zoo.cfg.dynamic file on the volume. Then follow quorum-probe explain voter-lists-differ.',
    },
    // Leader logs this line before it sends any data, so a slow sync cannot cause it.
    {
      code: 'followers-missing',
      pattern: /Timeout while waiting for epoch from quorum/.source,
      title: 'too few followers reach the elected leader',
      cause:
        "The election succeeded, but a majority did not connect to the quorum port of the leader within initLimit. Something blocks that port, or the followers have stopped or are paused. Behind Istio's proxies or ztunnel, a follower also gives up if it loses the race and connects before the leader listens (slow-elections).",
      remedy: `Check that the members can connect to each other on the quorum port (2888). The log of a follower (kubectl logs) shows a timeout for a NetworkPolicy or a firewall, and a closed connection for a service mesh. ${MESH_HINT_BY_KIND.AuthorizationPolicy}`,
      onlyWhileOut: true,
      symptom: true,
      persistent: true,
    },
    // Follower, Observer and LearnerHandler log the read timeout, and Leader logs that the epoch was
    // not acknowledged or that connected followers did not finish their sync. A network partition
    // causes the same timeouts, so connection errors rank higher.
    {
      code: 'sync-timed-out',
      pattern:
        /Read timed out|Timeout while waiting for epoch to be acked|peer due to transaction timeout|initTicks need to be increased/
          .source,
      context:
        /Exception when (?:following|observing) the leader|LearnerHandler|exception causing shutdown while sock|Timeout while waiting for epoch|peer due to transaction timeout|Enough followers present/
          .source,
      title: 'the leader and a follower time out on each other',
      cause:
        'A sync took longer than initLimit, or a ping took longer than syncLimit. A large snapshot, a slow disk, a garbage collection pause or packet loss can cause this.',
      ...defineSettingChange(
        'Check the leader and the follower for slow fsync warnings, pauses and CPU throttling. If the snapshot is large, raise initLimit and syncLimit on all members.',
      ),
      onlyWhileOut: true,
      symptom: true,
      persistent: true,
    },
    {
      code: 'peer-closes-connections',
      pattern: /EOFException|Connection reset/.source,
      context: /Connection broken for id/.source,
      title: 'peers close the election connections',
      cause:
        'A service mesh proxy may accept connections that it then denies or cannot deliver. A restarting peer causes the same error.',
      remedy: `In a service mesh, check the resources that apply to the election port (3888), including the mesh-wide ones. ${MESH_HINTS} Set quorumListenOnAllIPs=true only if the proxy forwards that port to 127.0.0.1. Without a mesh, read the log of the peer.`,
      onlyWhileOut: true,
      symptom: true,
    },
    // Different threads log the two lines, so either can come first.
    { ...WILDCARD_ADDRESS, pattern: LONG_ELECTION, context: DROPPED_BY_OLD_RELEASE },
    { ...WILDCARD_ADDRESS, pattern: DROPPED_BY_OLD_RELEASE, context: LONG_ELECTION },
    {
      code: 'reconfig-without-quorum',
      pattern: /NewConfigNoQuorum|must be a connected and synced quorum in new configuration/
        .source,
      title: 'a reconfiguration was rejected',
      cause: 'A majority of the new server list is not connected to the leader.',
      ...defineSteps(
        RESTORE_QUORUM_FIRST,
        createStep(
          'configure',
          'Start the new members and wait until they have synced. Then add or remove one voter at a time.',
          { requires: ['quorum'] },
        ),
      ),
      symptom: true,
    },
    // The pattern accepts lengths of up to eight digits. A longer number means that ZooKeeper
    // misread the first bytes of another protocol, such as an HTTP health check, as a length.
    {
      code: 'request-too-large',
      pattern: /Len error(?:.{0,120} length of)? \d{1,8}\b/.source,
      title: 'a client request is larger than jute.maxbuffer',
      cause: 'The server disconnects clients whose requests are larger than jute.maxbuffer.',
      ...defineSettingChange(
        'Make the client send smaller requests, or raise -Djute.maxbuffer on all members and clients.',
      ),
      symptom: true,
    },
    // ZooKeeperServer logs this line. A healthy follower can be a few transactions behind a client, so
    // the pattern needs another epoch, which is the part of a zxid before its last eight digits. A
    // new leader reports the counter 0 before any follower has a transaction of its epoch. A standalone
    // server has no epoch, and it is never behind.
    {
      code: 'behind-clients',
      pattern:
        /has seen zxid 0x(?:([0-9a-f]{1,8})(?!0{8})[0-9a-f]{8} our last zxid is 0x(?!\1[0-9a-f]{8}\b)|[0-9a-f]{1,8} our last zxid)/
          .source,
      title: 'clients have seen newer data than this server has',
      cause:
        'This server is behind the rest of the ensemble, or the ensemble lost data or was recreated while the clients kept running.',
      remedy:
        'Compare Zxid in the output of srvr on all members. If another member is ahead, keep its volume unchanged and find out why this one does not follow it. If all are behind, check that they mount their original volumes. Restart the clients only if you accept the older data.',
      symptom: true,
    },
    {
      ...SLOW_FSYNC,
      pattern: /fsync-ing the write ahead log in .{1,100} took \d{4}/.source,
      cause:
        'Writes wait for this sync. A member can lose its place in the quorum if a sync takes longer than syncLimit.',
    },
    // SnapStream logs this line at the level INFO for each file that lacks its last bytes, and the server then
    // loads an older snapshot. One stop can leave one such file, which several threads report.
    {
      code: 'snapshots-incomplete',
      pattern: /Invalid snapshot \S{0,300}snapshot\.[0-9a-f]/.source,
      subject: /snapshot\.[0-9a-f]/.source,
      repeats: { lines: 3 },
      until: `${JOINED}|${RUNNING}`,
      title: 'several snapshots are incomplete',
      cause:
        'The server keeps being stopped while it writes a snapshot, or its disk is full. It starts from an older snapshot, and replays the transaction logs since then.',
      remedy:
        'Check the free space of dataDir, and the reason for the last exit in kubectl describe pod. If a probe or the memory limit ends the server, give it more time or memory. Keep the older snapshots and all transaction logs, because the server needs them.',
      onlyWhileOut: true,
      advisory: true,
    },
    {
      code: 'client-connection-limit',
      pattern: /Too many connections from \S{1,300} - max is/.source,
      title: 'the server refuses clients because of maxClientCnxns',
      cause:
        'One address has reached the connection limit. A client leaks connections, or many clients share the address of a proxy or a node.',
      remedy:
        'Find the client at the quoted address. Raise maxClientCnxns only if it needs that many connections.',
      advisory: true,
    },
    {
      code: 'client-tls-handshake-failed',
      pattern: /SSLHandshakeException/.source,
      context: CLIENT_PORT_LOGGER,
      title: 'TLS handshakes on the client port fail',
      cause: "A client and the server do not accept each other's certificates or TLS settings.",
      remedy:
        "Check the expiry dates and issuers of the client's certificate and of those in ssl.keyStore and ssl.trustStore, unless the quoted exception gives another reason.",
      advisory: true,
    },
    // A client's request starts with its length, unlike the text that a health check sends.
    {
      code: 'client-without-tls',
      pattern: /not an SSL\/TLS record(?:: 0000|$)/.source,
      title: 'a client connects to the secure client port without TLS',
      cause: 'The server received plain text on secureClientPort, and closed the connection.',
      remedy: 'Enable TLS in that client (zookeeper.client.secure=true in Java).',
      advisory: true,
    },
    // NIOServerCnxn and NettyServerCnxn refuse clients with "not running" and "ZK down".
    {
      ...OUTAGE,
      code: 'no-leader',
      pattern: `${LONG_ELECTION}|Not sufficient followers synced|ZooKeeperServer not running|\\bZK down|instance is not currently serving requests`,
      until: `${JOINED}|${RUNNING}|${REACHED_LEADER}|Getting a (?:diff|snapshot) from`,
      title: 'the member is not in a quorum',
      cause:
        'The member serves no clients until a majority has elected a leader. These lines do not show what prevents that.',
      remedy:
        'Check that a majority of the members run, that they have the same server.N lines, and that they reach each other on the election and quorum ports (3888 and 2888). Then read the logs of the other members.',
      onlyWhileOut: true,
    },
  ],
};
