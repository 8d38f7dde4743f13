import type { LogRules, LogSignature } from '../../../common/model/log-schema.ts';
import { createStep, type Steps } from '../../../common/problems/steps.ts';
import {
  DATA_DIR_NOT_WRITABLE,
  DISK_FULL,
  defineFileChange,
  defineRebuild,
  defineSettingChange,
  defineSteps,
  OUTAGE,
} from '../logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../logs/ztunnel.ts';
import { REDIS_GUIDES } from './guides.ts';
import { defineAppendOnlyRepair, SNAPSHOT_REPAIR } from './log-repairs.ts';

const RDB_READ_ERROR =
  /Short read or OOM loading DB|Wrong RDB checksum|Internal error in RDB reading/.source;

/** A save shows that the disk works, but it says nothing about the cluster. */
const SAVED = /DB saved on disk/.source;

/** A Sentinel that restarts or is reset forgets that the master was down. */
const MASTER_IS_BACK = /(?:-sdown|\+reset-master|-monitor) master |\+switch-master |Sentinel ID is/
  .source;

/** One Sentinel can monitor several masters. */
const MASTER_NAME = /(?<=(?: master|\+switch-master) )\S/.source;

/**
 * Matches the host name in a failed lookup, or in an event of the form TYPE NAME HOST PORT. An event
 * with an IP address has no subject, because that address may belong to the name.
 */
const HOST_NAME =
  /(?<=hostname '|(?:down|reboot|\+sentinel) (?:master|slave|sentinel) \S{1,300} )[a-z][\w.-]{0,252}[' ]/
    .source;

const STATE_PATTERNS = {
  started: /(?:Redis|Valkey) is starting/.source,
  joined:
    /Ready to accept connections|Cluster state changed: ok|sync: Finished with success|accepted a Partial Resynchronization|\+sentinel sentinel |\+switch-master |-odown master /
      .source,
  running: String.raw`${SAVED}|\+monitor master `,
  left: /Cluster state changed: fail|\+odown master |is now ready to exit/.source,
  // A Sentinel logs -sdown when an instance answers again. If the instance returns before it counts
  // as down, the Sentinel logs only its new run ID (+reboot) or its new address.
  reachedLeader:
    /replied to PING|(?:MASTER|PRIMARY) MODE enabled|(?:-sdown|\+reboot|\+sentinel-address-switch) (?:master|slave|sentinel) /
      .source,
};

function listSignatures(replaceMaster: Steps): LogSignature[] {
  return [
    { ...DISK_FULL, until: SAVED },
    ...ZTUNNEL_SIGNATURES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      until: SAVED,
      pattern:
        /(?:Can't (?:open|chdir)|Failed opening|is not writable).{0,300}(?:Permission denied|Read-only file system)/
          .source,
    },
    // sentinelCheckCreateInstanceErrors (sentinel.c) gives this reason for a configuration error.
    // Releases before 6.2 add the word "master".
    {
      code: 'configured-name-unresolved',
      pattern: /Can't resolve (?:master )?instance hostname/.source,
      title: 'Sentinel cannot resolve a host name in its configuration',
      cause:
        'Sentinel accepts only IP addresses by default. Older releases also exit if DNS does not know a name.',
      ...defineSettingChange(
        'Set sentinel resolve-hostnames yes. If it is already set, check the name, and set publishNotReadyAddresses: true on the headless Service.',
      ),
    },
    {
      code: 'invalid-configuration',
      pattern: /FATAL CONFIG FILE ERROR/.source,
      title: 'the configuration is invalid',
      cause: 'The server does not accept a directive in its configuration file or arguments.',
      ...defineSettingChange(
        'Correct the directive that the log shows after FATAL CONFIG FILE ERROR.',
      ),
    },
    // loadDataFromDisk (server.c) and rdbLoad (rdb.c) log these errors.
    {
      code: 'data-file-not-readable',
      pattern: /(?:Fatal error loading the DB|can't open the RDB file).{0,300}Permission denied/
        .source,
      title: 'the server has no permission to read its data file',
      cause: 'The file is intact, but it belongs to another user.',
      ...defineFileChange(
        "Set the pod's securityContext.fsGroup to the server's group, or correct the owner of the file.",
      ),
    },
    // rdbLoadRio (rdb.c) logs this error for a local file and for the data of a master.
    {
      code: 'data-from-newer-version',
      pattern: /Can't handle RDB format version/.source,
      title: 'the data was written by a newer or different server',
      cause:
        'This version cannot read the RDB format of its data file or of its master. The data is intact.',
      ...defineSteps(
        createStep(
          'change-template',
          'Run the product and version that wrote the data, or a newer one. Upgrade replicas before their master.',
        ),
      ),
    },
    // Valkey 9 starts its RDB files with VALKEY instead of REDIS. rdbLoadRio (rdb.c) rejects such a
    // file, and loadSingleAppendOnlyFile (aof.c) tries to read it as a list of commands.
    {
      code: 'data-format-unknown',
      pattern:
        /Wrong signature trying to load DB|Bad file format reading the append only file \S{1,300}\.base\.rdb/
          .source,
      title: 'the server does not recognize the format of the data',
      cause:
        'Redis and Valkey 8 cannot read the RDB format of Valkey 9, although the data is intact. A file with a damaged header gives the same error.',
      ...defineFileChange(
        'Keep the files unchanged, and check the header of the RDB file with head -c 9. If it starts with VALKEY, or if the data comes from a Valkey 9 master, run Valkey 9 or later. Otherwise the file is damaged, so back it up and follow quorum-probe explain corrupt-snapshot.',
      ),
      suspected: true,
    },
    // replication.c logs the `after` line before it loads the data of the master, so no local file
    // is at fault.
    {
      code: 'replication-load-failed',
      pattern: RDB_READ_ERROR,
      after: /sync: Loading DB in memory/.source,
      title: "the replica cannot load its master's data",
      cause: 'The transfer was interrupted, or the replica ran out of memory.',
      remedy:
        "Read the master's log for the same time, and check the replica's memory limit. The replica requests the data again by itself.",
      suspected: true,
    },
    // The base of an append-only file has the RDB format and the same errors
    // (loadSingleAppendOnlyFile in aof.c).
    {
      code: 'corrupt-append-only-base',
      pattern: RDB_READ_ERROR,
      after: /Reading RDB (?:base file on AOF loading|preamble from AOF file)/.source,
      title: 'the base of the append-only file is corrupt',
      cause:
        'The RDB part of the append-only files is truncated or damaged. The server does not load dump.rdb.',
      ...defineAppendOnlyRepair(replaceMaster),
    },
    {
      code: 'corrupt-append-only-file',
      pattern: /(?:Bad file format|Unexpected end of file) reading the append only file/.source,
      title: 'the append-only file is corrupt',
      cause: 'The append-only file was damaged, for example by a crash or a full disk.',
      ...defineAppendOnlyRepair(replaceMaster),
    },
    {
      code: 'corrupt-snapshot',
      pattern: RDB_READ_ERROR,
      title: 'the RDB snapshot is corrupt',
      cause: 'The snapshot file is truncated or damaged.',
      ...SNAPSHOT_REPAIR,
    },
    {
      code: 'corrupt-cluster-config',
      pattern: /corrupted cluster config file/.source,
      title: 'nodes.conf is corrupt',
      cause: 'The file that stores the node ID and the cluster membership is damaged.',
      ...defineRebuild({
        recovery: `Keep this member's data files, because they may be the only copy of its slots, and restore nodes.conf if you have a backup of it. Only if CLUSTER NODES shows another running master of those slots, follow Redis' guide to adding a replica (${REDIS_GUIDES.addReplica}).`,
      }),
    },
    {
      code: 'replication-auth-failed',
      pattern:
        /Unable to AUTH to (?:MASTER|PRIMARY)|(?:MASTER|PRIMARY) aborted replication with an error: NOAUTH/
          .source,
      title: 'the master rejects the replication password',
      cause: "masterauth does not match the master's password.",
      ...defineSettingChange('Set the same requirepass and masterauth on every member.'),
    },
    // The replica logs the address before each attempt, so the next attempt replaces this error.
    {
      code: 'master-address-invalid',
      pattern:
        /Connecting to (?:MASTER|PRIMARY) (?:(?:\?|\(?(?:nil|null)\)?|[$.]\S{0,253})?:\d{1,5}|\S{1,253}:0)(?!\S)/
          .source,
      until: /Connecting to (?:MASTER|PRIMARY) |(?:MASTER|PRIMARY) MODE enabled/.source,
      title: "the replica's master address is empty or invalid",
      cause:
        'The replica was given no usable host or port, for example because its start script got no answer when it looked up the master.',
      ...defineSettingChange(
        'Correct replicaof, or the script or variable that sets it. In cluster mode, look for a master with the flag noaddr in CLUSTER NODES.',
      ),
    },
    // replicationCron (replication.c) logs these timeouts.
    {
      code: 'replication-timed-out',
      pattern: /Timeout receiving bulk data from|(?:MASTER|PRIMARY) timeout: no data nor PING/
        .source,
      title: 'replication from the master times out',
      cause:
        'The master sent nothing for repl-timeout seconds, because it is blocked, its snapshot is slow, or the network drops packets.',
      ...defineSettingChange(
        "Check the master's log and SLOWLOG, and the network between the pods. If the data set is large, raise repl-timeout with CONFIG SET and in the configuration.",
      ),
      symptom: true,
      persistent: true,
    },
    // closeClientOnOutputBufferLimitReached (networking.c) logs this line. The flag S marks a
    // replica.
    {
      code: 'replication-buffer-exceeded',
      pattern: /flags=S\b.{0,1000}overcoming of output buffer limits/.source,
      until:
        /Synchronization with (?:replica|slave) .{1,300} succeeded|Partial resynchronization request from .{1,300} accepted/
          .source,
      title: 'the master disconnects a replica that falls behind',
      cause: "The writes that wait for the replica exceed the master's output buffer limit.",
      remedy:
        'Raise client-output-buffer-limit for the class replica with CONFIG SET and in the configuration, which needs no restart. Leave room for the buffer in the memory limit.',
      symptom: true,
    },
    // syncWithMaster and connectWithMaster (replication.c) log these errors.
    {
      code: 'master-unreachable',
      pattern:
        /Error condition on socket for SYNC|(?:Timeout connecting to the|Unable to connect to) (?:MASTER|PRIMARY)/
          .source,
      title: 'the replica cannot reach its master',
      cause: 'The master is down, its address has changed, or the network blocks the connection.',
      remedy:
        'Compare master_host in INFO replication with the address of the current master, and allow the port between the pods. If pod IP addresses change, announce host names.',
      symptom: true,
    },
    // replication.c logs this line as a notice once a second, also for a moment during a failover.
    {
      code: 'master-is-replica',
      pattern: /unable to PSYNC but should be in the future: -NO(?:MASTER|PRIMARY)LINK/.source,
      repeats: { lines: 3, seconds: 15 },
      until: /(?:MASTER|PRIMARY) MODE enabled/.source,
      title: "the replica's master is itself a replica without a master",
      cause:
        'The server follows itself, two servers follow each other, or it follows a former master that has lost its own master.',
      remedy:
        'Compare role and master_host in INFO replication on all members. If one is a master, give this replica its address. If none is, restart no member, and run quorum-probe diagnose on the StatefulSet.',
      symptom: true,
    },
    // createSentinelAddr (sentinel.c) logs this error.
    {
      code: 'peer-name-unresolved',
      pattern: /Failed to resolve hostname/.source,
      subject: HOST_NAME,
      title: "a member's DNS name does not resolve",
      cause:
        'The name is wrong, the pod does not exist, or Sentinel is not allowed to resolve names.',
      ...defineSettingChange(
        'Check the name, set publishNotReadyAddresses: true on the headless Service, and set sentinel resolve-hostnames yes.',
      ),
      symptom: true,
    },
    // clusterLogCantFailover logs this reason. Its other reasons are stages of a normal failover.
    {
      ...OUTAGE,
      code: 'replica-too-stale',
      pattern: /unable to failover: Disconnected from (?:master|primary) for longer than allowed/
        .source,
      until:
        /Cluster state changed: ok|Clear FAIL state|Failover election won|sync: Finished with success|accepted a Partial Resynchronization/
          .source,
      title: 'the master has failed, and this replica is too far behind to replace it',
      cause:
        'The replica has been disconnected for longer than cluster-replica-validity-factor allows, or it has not synced since its start.',
      remedy:
        'Start the master with its original volume. If that is impossible, run quorum-probe diagnose on the StatefulSet before you promote a replica, because it may lack writes.',
    },
    // clusterUpdateState logs each change. A node starts in the state "fail" without logging it, so a
    // restart does not end the outage.
    {
      ...OUTAGE,
      code: 'cluster-state-fail',
      pattern: /Cluster state changed: fail|Cluster is currently down/.source,
      until: /Cluster state changed: ok|Running mode=standalone/.source,
      title: 'the cluster is down',
      cause:
        'A hash slot has no working master, or this node does not reach a majority of the masters.',
      remedy:
        'Run CLUSTER NODES on this node, and look for masters with the flag fail or fail?. Start them with their original volumes, and check that the nodes reach each other on the cluster bus port (16379).',
    },
    // sentinel.c logs these events.
    {
      ...OUTAGE,
      code: 'failover-aborted',
      pattern: /-failover-abort-(?:not-elected|no-good-slave|slave-timeout)/.source,
      until: MASTER_IS_BACK,
      subject: MASTER_NAME,
      title: 'a failover of the master does not complete',
      cause:
        'The event not-elected means that no majority of the Sentinels voted for this one. The other events mean that no replica could be promoted.',
      remedy:
        'Run SENTINEL CKQUORUM and SENTINEL REPLICAS for this master. Start the missing Sentinels or replicas, and check that the listed addresses are current.',
    },
    {
      ...OUTAGE,
      code: 'master-down',
      pattern: /\+[so]down master /.source,
      until: MASTER_IS_BACK,
      subject: MASTER_NAME,
      title: 'the Sentinel has no working master',
      cause:
        'The master does not answer this Sentinel, and no failover has followed. A failover needs the agreement of enough Sentinels.',
      remedy:
        'Check that the master runs at the quoted address, and run SENTINEL CKQUORUM to see whether enough Sentinels are reachable.',
    },
    // sentinelCheckTiltCondition (sentinel.c) logs this event. It logs it again for each further pause.
    {
      ...OUTAGE,
      code: 'tilt-mode',
      pattern: /\+tilt #tilt mode entered/.source,
      loggedOnce: true,
      until: /-tilt #tilt mode exited|Sentinel ID is/.source,
      title: 'the Sentinel is in TILT mode and cannot start a failover',
      cause:
        'The Sentinel was paused for more than 2 seconds, or the system clock jumped. It detects no failures until it has run normally for 30 seconds.',
      remedy:
        'Check sentinel_tilt in INFO sentinel. If the mode lasts or returns, look for slow DNS lookups, CPU throttling, a slow disk and clock changes on the node.',
    },
  ];
}

/** Both modes write the same lines. They differ in the steps that replace a master. */
export function createRedisLogRules(replaceMaster: Steps): LogRules {
  return { ...STATE_PATTERNS, signatures: listSignatures(replaceMaster) };
}
