import type { LogRules } from '../../model/log-schema.ts';
import { DATA_DIR_NOT_WRITABLE, DISK_FULL } from './common.ts';

const CHECK_FAILOVER =
  'First check that the other members have a quorum and that one of them is now the master of this data (CLUSTER NODES or SENTINEL MASTER).';

export const REDIS_LOG_RULES: LogRules = {
  started: /(?:Redis|Valkey) is starting/.source,
  joined:
    /Ready to accept connections|Cluster state changed: ok|sync: Finished with success|DB saved on disk/
      .source,
  signatures: [
    DISK_FULL,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /(?:Can't (?:open|chdir)|Failed opening|is not writable).{0,300}(?:Permission denied|Read-only file system)/
          .source,
    },
    {
      code: 'invalid-configuration',
      pattern: /FATAL CONFIG FILE ERROR/.source,
      title: 'the configuration is invalid',
      cause: 'The server does not accept a directive in its configuration file or arguments.',
      remedy:
        'Correct the directive that the log shows after FATAL CONFIG FILE ERROR, and restart the pod.',
    },
    {
      code: 'corrupt-append-only-file',
      pattern: /(?:Bad file format|Unexpected end of file) reading the append only file/.source,
      title: 'the append-only file is corrupt',
      cause: 'The append-only file was damaged, for example by a crash or a full disk.',
      remedy: `${CHECK_FAILOVER} Only then move the append-only files to a backup folder and restart the pod. If no other member has the data, run redis-check-aof --fix on a copy.`,
    },
    {
      code: 'corrupt-snapshot',
      pattern:
        /Short read or OOM loading DB|Wrong RDB checksum|Wrong signature trying to load DB|Internal error in RDB reading/
          .source,
      title: 'the RDB snapshot is corrupt',
      cause: 'The snapshot file is truncated or damaged.',
      remedy: `${CHECK_FAILOVER} Only then move dump.rdb to a backup folder and restart the pod. If no other member has the data, restore a backup.`,
    },
    {
      code: 'corrupt-cluster-config',
      pattern: /corrupted cluster config file/.source,
      title: 'nodes.conf is corrupt',
      cause: 'The file that stores the node ID and the cluster membership is damaged.',
      remedy: `${CHECK_FAILOVER} Only then move nodes.conf and the data files to a backup folder, restart the pod, and add it with CLUSTER MEET and CLUSTER REPLICATE.`,
    },
    {
      code: 'replication-auth-failed',
      pattern:
        /Unable to AUTH to (?:MASTER|PRIMARY)|(?:MASTER|PRIMARY) aborted replication with an error: NOAUTH/
          .source,
      title: 'the master rejects the replication password',
      cause: "masterauth does not match the master's password.",
      remedy: 'Set the same requirepass and masterauth on every member.',
    },
  ],
};
