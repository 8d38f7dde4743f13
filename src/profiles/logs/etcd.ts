import type { LogRules } from '../../model/log-schema.ts';
import { DATA_DIR_NOT_WRITABLE, DISK_FULL, TOO_MANY_OPEN_FILES } from './common.ts';

const REPLACE_MEMBER =
  "First check that the other members have a quorum: etcdctl endpoint health must succeed on them. Only then move this member's data directory to a backup folder, register it again with etcdctl member remove and member add, and start it with --initial-cluster-state=existing.";

export const ETCD_LOG_RULES: LogRules = {
  started: /starting an etcd server|etcd Version:/.source,
  joined: /published local member|ready to serve client requests/.source,
  signatures: [
    DISK_FULL,
    TOO_MANY_OPEN_FILES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /cannot access data directory|(?:member|wal|snap).{0,200}(?:permission denied|read-only file system)/
          .source,
    },
    {
      code: 'member-removed',
      pattern: /permanently removed from the cluster/.source,
      title: 'the member was removed from the cluster',
      cause: 'The data directory belongs to an etcd member ID that the cluster has removed.',
      remedy: REPLACE_MEMBER,
    },
    {
      code: 'member-data-lost',
      pattern: /has already been bootstrapped|tocommit\(\d+\) is out of range/.source,
      title: 'the member lost its data',
      cause: 'The cluster knows this member, but its data directory is empty or outdated.',
      remedy: REPLACE_MEMBER,
    },
    {
      code: 'corrupt-data',
      pattern:
        /crc mismatch|failed to (?:read|repair) WAL|failed to recover v3 backend|invalid database/
          .source,
      title: 'the data directory is corrupt',
      cause: 'The write-ahead log or the database file is damaged.',
      remedy: REPLACE_MEMBER,
    },
    {
      code: 'cluster-id-mismatch',
      pattern: /cluster ID mismatch/.source,
      title: 'the member belongs to another cluster',
      cause:
        'This member was bootstrapped with a different --initial-cluster or --initial-cluster-token than its peers.',
      remedy: REPLACE_MEMBER,
      onlyWhileOut: true,
    },
    {
      code: 'quota-exceeded',
      pattern: /alarm raised.{0,20}NOSPACE|alarm NOSPACE raised|database space exceeded/.source,
      title: 'the database exceeds its quota',
      cause: 'etcd raised the NOSPACE alarm and rejects writes.',
      remedy:
        'First check that the members have a quorum: etcdctl endpoint status must show a leader. Then save a snapshot, compact, defragment one member at a time, and run etcdctl alarm disarm.',
    },
  ],
};
