import type { LogRules } from '../../common/model/log-schema.ts';
import { RESTORE_QUORUM_FIRST, RETURN_VOLUMES } from '../../common/problems/rebuild.ts';
import {
  addRequirement,
  createStep,
  type Steps,
  VOLUME_REPAIR_HINT,
} from '../../common/problems/steps.ts';
import {
  DATA_DIR_NOT_WRITABLE,
  DISK_FULL,
  defineRebuild,
  defineSettingChange,
  defineSteps,
  OUTAGE,
  SLOW_FSYNC,
  TOO_MANY_OPEN_FILES,
  UNKNOWN_MEMBER_CONNECTS,
} from '../shared/logs/common.ts';
import { createComparison } from '../shared/logs/comparison.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { joinRemedies } from '../shared/profile.ts';
import { ETCD_GUIDES } from './guides.ts';
import { ETCD_OUTAGE_REMEDIES } from './profile.ts';

/**
 * Without a quorum, the member list cannot change. An empty member with the state `existing` keeps its ID and
 * votes, but it starts no election before it has received the data. Beside a leader, that member would panic.
 */
const REJOIN: Steps = [
  createStep(
    'change-template',
    "Set the initial cluster state to existing, and leave the member list unchanged. If the container's command has --initial-cluster-state, change that flag instead.",
    { commands: ['kubectl set env {target} -c {container} ETCD_INITIAL_CLUSTER_STATE=existing'] },
  ),
  createStep('force', 'Register {pod} again with etcdctl member remove and member add.', {
    requires: ['quorum'],
  }),
  createStep('discard-data', 'Move the data directory of {pod} to a backup folder.'),
  VOLUME_REPAIR_HINT,
  createStep('restart', 'Restart only {pod}.'),
  createStep(
    'note',
    `If it does not rejoin, follow etcd's disaster recovery (${ETCD_GUIDES.recovery}).`,
    { requires: ['no-quorum'] },
  ),
];

/**
 * Either file can have the newest writes: the database is committed after the write-ahead log, and a damaged log can end early.
 * `snapshot status` checks every page, and prints nothing if one is damaged. etcd ships no reader for the log, so `entries` finds
 * the term and the index of each entry with data by their protobuf tags, also after the damage. In Raft, a member that has an
 * entry also has all earlier ones.
 */
const COMPARE_COPIES = createComparison({
  preparation:
    'Copy the folders member/snap and member/wal of {pods} to a local folder damaged/POD for each pod, and those of every undamaged member to intact/POD. The image of etcd has no tar for kubectl cp, so read each member through a copy of its pod (quorum-probe explain comparing-copies). Run these commands in one shell beside those folders, with etcdutl in the PATH (etcdctl before 3.5).',
  functions: [
    `revision() { ETCDCTL_API=3 "$(command -v etcdutl || echo etcdctl)" snapshot status "$1/snap/db" -w json | grep -oE '"revision":[0-9]+' | cut -d: -f2 | grep . || fail "etcdutl cannot read the database of $1."; }`,
    `varint='( [89a-f].)* [0-7].'; entry=" 10$varint 18$varint 22"`,
    String.raw`entries() { ls "$1"/wal/*.wal | tail -2 | xargs cat | od -An -tx1 | tr -s ' \n' ' ' | grep -oE "08 02 10$varint 1a$varint( 08 0.)?$entry" | grep -oE "$entry$"; }`,
    'has_revision() { own=$(revision "$1") && kept=$(revision "$2") && { [ "$own" -le "$kept" ] || fail "$1 has the revision $own, but $2 ends at $kept."; }; }',
    'is_contained() { has_revision "$1" "$2" && { last=$(entries "$1" | tail -1 | grep .) || fail "The log of $1 has no readable entry."; } && { entries "$2" | grep -qxF "$last" || fail "The last two logs of $2 lack the last entry of $1."; }; }',
  ],
  otherwise: `Empty no member, keep the copies, and follow etcd's disaster recovery with the copy that has the newest data (${ETCD_GUIDES.recovery}).`,
});

/** Before 3.5.30 and 3.6.11, `mayAddMember` (etcdserver/server.go) requires a connection to every voter, but a removal does not. */
const CHECK_OTHER_MEMBERS = createStep(
  'check-members',
  `Continue only if every member other than {pod} works, as etcdctl endpoint health --cluster shows, because etcd may otherwise refuse to add {pod} again. Bring the others back first. If that is impossible, change nothing yet, and follow etcd's guide to reconfiguration (${ETCD_GUIDES.replaceMember}).`,
  { requires: ['quorum'] },
);

function defineReplacement(first: Steps, before?: string) {
  return defineRebuild({
    ...(before !== undefined && { before }),
    quorumCheck: 'etcdctl endpoint health must succeed on them',
    repair: [...first, CHECK_OTHER_MEMBERS, ...REJOIN],
    recovery: `Follow etcd's disaster recovery (${ETCD_GUIDES.recovery}).`,
  });
}

/** etcd quotes the keys of slow and failed requests, and a key can contain any text. */
const CLIENT_REQUEST = /auth: permission denied|etcdserver: permission denied|took too long|key:/
  .source;

/** Builds a pattern for an error on a connection to a peer (rafthttp and cluster_util.go). */
function matchPeerError(error: RegExp): string {
  const operation =
    /prober detected unhealthy status|health check for peer|failed to dial|failed to reach the peer URL|failed to get cluster response|rejected connection on peer endpoint/;
  return `(?:${operation.source}).{0,500}(?:${error.source})`;
}

const JOINED =
  /published local member|ready to serve client requests|elected leader [0-9a-f]|changed leader from/
    .source;

const LEFT =
  /lost leader [0-9a-f]|is starting a new election at term|failed to publish local member|etcdserver: publish error/
    .source;

export const ETCD_LOG_RULES: LogRules = {
  started: /starting an etcd server|etcd Version:/.source,
  // The raft library (node.go) logs each change of the leader. A member publishes itself only once
  // after its start, and a failure to do so shows that it hears a leader but cannot commit.
  joined: JOINED,
  left: LEFT,
  // rafthttp (peer_status.go) logs this line.
  reachedLeader: /became active/.source,
  signatures: [
    DISK_FULL,
    ...ZTUNNEL_SIGNATURES,
    TOO_MANY_OPEN_FILES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /cannot access data directory|\b(?:open|mkdir|rename|remove|write|sync) \S{0,300}(?:member|wal|snap)[^:]{0,300}: (?:permission denied|read-only file system)/
          .source,
    },
    // EtcdServer.run logs this error when it stops. Other lines can quote the error of a peer.
    {
      code: 'member-removed',
      pattern:
        /(?:server error.{0,20}|etcdserver: )the member has been permanently removed from the cluster/
          .source,
      title: 'the member was removed from the cluster',
      cause: 'The data directory belongs to an etcd member ID that the cluster has removed.',
      ...defineSteps(
        RESTORE_QUORUM_FIRST,
        ...addRequirement('quorum', [
          createStep(
            'check',
            "Check that etcdctl member list on the other members lacks this member's ID.",
          ),
          createStep('back-up', 'If the member should return, back up its volume.'),
          VOLUME_REPAIR_HINT,
          createStep(
            'follow-guide',
            `Follow etcd's procedure for a new member (${ETCD_GUIDES.addMember}).`,
          ),
        ]),
      ),
      changesData: true,
    },
    {
      code: 'member-data-lost',
      pattern: /has already been bootstrapped|tocommit\(\d+\) is out of range/.source,
      title: 'the member lost its data',
      cause: 'The cluster knows this member, but its data directory is empty or outdated.',
      ...defineReplacement(addRequirement('no-quorum', [RETURN_VOLUMES])),
    },
    {
      code: 'corrupt-data',
      pattern:
        /crc mismatch|failed to (?:read|repair) WAL|failed to recover v3 backend|invalid database|freepages: failed to get all reachable pages|failed to find database snapshot file/
          .source,
      unless: CLIENT_REQUEST,
      title: 'the data directory is corrupt',
      cause: 'The write-ahead log or the database file is damaged.',
      ...defineReplacement(addRequirement('no-quorum', [COMPARE_COPIES])),
    },
    // The sender (rafthttp/stream.go) and the receiver (rafthttp/http.go) both log the mismatch.
    {
      code: 'cluster-id-mismatch',
      pattern: /cluster ID mismatch/.source,
      title: 'this member and a peer have different cluster IDs',
      cause:
        'One of the two was bootstrapped separately, or an etcd of another cluster dials this address. Both sides log this error, so this member may be healthy.',
      ...defineReplacement(
        [],
        "Find the faulty side first: compare the cluster ID in each member's log or in etcdctl endpoint status -w json. Leave the members with your data alone. If the peer is not one of your members, only correct its peer URLs.",
      ),
      onlyWhileOut: true,
      suspected: true,
    },
    {
      code: 'quota-exceeded',
      // Since 3.6, only the quota check (storage/quota.go) and /health (etcdhttp) name the alarm.
      pattern:
        /alarm raised.{0,20}NOSPACE|alarm NOSPACE raised|database space exceeded|message exceeded backend quota|false due to an alarm.{0,80}NOSPACE|ALARM NOSPACE/
          .source,
      title: 'the database exceeds its quota',
      cause: 'etcd raised the NOSPACE alarm and rejects writes.',
      ...defineSteps(
        RESTORE_QUORUM_FIRST,
        createStep('follow-guide', joinRemedies(ETCD_OUTAGE_REMEDIES), { requires: ['quorum'] }),
      ),
      changesData: true,
      persistent: true,
    },
    // ValidateClusterAndAssignIDs (membership/cluster.go) returns the first error, and VerifyJoinExisting the second.
    {
      code: 'initial-cluster-mismatch',
      pattern: /error validating peerURLs|couldn't find local name/.source,
      title: '--initial-cluster does not match the member list',
      cause:
        'The initial cluster lacks this member, or its peer URLs differ from the registered ones.',
      ...defineSteps(
        createStep(
          'change-setting',
          'Compare --initial-cluster with etcdctl member list. Register a new member with etcdctl member add before you start it, and use the values that the command prints. If the command reports an unhealthy cluster, bring back the other members first.',
          { requires: ['quorum'] },
        ),
        createStep(
          'change-setting',
          'Give this member an initial cluster with all registered members and their peer URLs, including its own, and set its initial cluster state to existing. Add and remove no member until the quorum is back.',
          { requires: ['no-quorum'] },
        ),
      ),
    },
    // rafthttp logs this conflict on both sides (http.go and stream.go).
    {
      code: 'removed-member-connects',
      pattern:
        /permanently removed from the cluster|remote peer because it was removed|from removed member/
          .source,
      title: 'a removed member still connects to the cluster',
      cause:
        'One side of the connection uses a member ID that the cluster has removed. This member may be healthy.',
      remedy:
        'Find the faulty side first: look up both logged IDs in etcdctl member list. Read the log of the member that is not listed, and leave the listed members alone.',
      onlyWhileOut: true,
      symptom: true,
    },
    // rafthttp/http.go logs this line, in its second form before 3.5. A member that shuts down logs it for a few milliseconds.
    {
      ...UNKNOWN_MEMBER_CONNECTS,
      pattern: /failed to find (?:remote peer|member [0-9a-f]{1,16}) in cluster/.source,
      until: /added (?:member|remote peer|peer [0-9a-f])/.source,
      remedy:
        "Find the faulty side first: compare etcdctl member list on each member, and look for the peer's ID in it. If a working majority lists that ID, check that this member reaches the leader, from which it gets the list. Otherwise check the peer's --initial-cluster and its volume.",
    },
    {
      code: 'tls-handshake-failed',
      pattern: matchPeerError(/x509: |tls: |HTTP response to HTTPS client/),
      title: 'the TLS handshake between members fails',
      cause:
        "A peer certificate is expired, is not trusted or lacks the peer's name, or only some members use TLS.",
      ...defineSettingChange(
        'Check --peer-cert-file, --peer-trusted-ca-file and the scheme of the peer URLs on every member. Each certificate needs the name in its peer URL, and both server and client usage.',
      ),
      onlyWhileOut: true,
      symptom: true,
    },
    // embed/config_logging.go logs this line. Older releases do not say whether a peer or a client
    // connected.
    {
      code: 'tls-connection-rejected',
      pattern: /rejected connection.{0,500}(?:x509: |tls: )/.source,
      title: 'TLS connections to this member fail',
      cause:
        "A peer or a client and this member do not accept each other's certificates, or one side does not use TLS.",
      remedy:
        'Find the pod that has the quoted remote address. Check the CA, the expiry date and the subject alternative names of the certificates on both sides.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-name-unresolved',
      pattern: matchPeerError(/no such host|server misbehaving/),
      title: "a peer's DNS name does not resolve",
      cause:
        'A peer URL is wrong, the pod does not exist, or the Service does not publish the name.',
      remedy:
        'Compare the peer URLs with the names of the pods and the headless Service, and set publishNotReadyAddresses: true on the Service.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-unreachable',
      pattern: matchPeerError(
        /i\/o timeout|no route to host|network is unreachable|connection timed out/,
      ),
      title: 'connections to a peer time out or have no route',
      cause:
        'The peer is gone, or a NetworkPolicy, a firewall or a network partition drops the packets.',
      remedy:
        'Check that the peer runs at the quoted address, and allow the peer port (2380) between the members in both directions.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'peer-refuses-connections',
      pattern: matchPeerError(/connection refused/),
      title: 'a peer refuses connections',
      cause: 'The peer is not running, or it does not listen on its advertised peer URL.',
      remedy: 'Read the log of the peer at the quoted address, and check its --listen-peer-urls.',
      onlyWhileOut: true,
      symptom: true,
    },
    // wal.go logs this line for a sync of more than a second.
    {
      ...SLOW_FSYNC,
      pattern: /slow fdatasync|sync duration of \S{1,30}, expected less than/.source,
      repeats: { lines: 3 },
      cause:
        'Writes wait for this sync. The members elect another leader if a sync outlasts the election timeout.',
    },
    // etcdserver/raft.go logs this line once for each follower, so one late heartbeat can give several.
    {
      code: 'heartbeats-late',
      pattern: /failed to send out heartbeat on time/.source,
      repeats: { lines: 5, seconds: 15 },
      title: 'the leader keeps sending its heartbeats late',
      cause:
        'Its disk is slow, or it gets too little CPU time. The followers start an election if a heartbeat is later than the election timeout.',
      remedy:
        "Check etcd_disk_wal_fsync_duration_seconds and the container's CPU throttling on this member.",
      advisory: true,
    },
    // rafthttp/probing_status.go logs this line for a difference of more than a second, which a slow answer can also cause.
    {
      code: 'clocks-differ',
      pattern: /prober found high clock drift|clock difference against peer/.source,
      repeats: { lines: 3, seconds: 60 },
      title: "this member's clock keeps differing from that of a peer",
      cause: 'The clock of a node is not synchronized, or the peer answers very slowly.',
      remedy: 'Check the time synchronization on the nodes of both members.',
      advisory: true,
    },
    {
      ...OUTAGE,
      code: 'no-leader',
      pattern: `${LEFT}|etcdserver: no leader|RAFT NO LEADER`,
      unless: /key:/.source,
      until: JOINED,
      title: 'the member is not in a quorum',
      cause:
        'The member commits nothing until it reaches a leader that a majority follows. These lines do not show what prevents that.',
      remedy:
        'Check that a majority of the members run, and that they reach each other on the peer port (2380). Then read the logs of the other members.',
      onlyWhileOut: true,
    },
  ],
};
