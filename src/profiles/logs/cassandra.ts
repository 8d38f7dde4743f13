import type { LogRules } from '../../model/log-schema.ts';
import { DATA_DIR_NOT_WRITABLE, DISK_FULL, HEAP_EXHAUSTED, TOO_MANY_OPEN_FILES } from './common.ts';

export const CASSANDRA_LOG_RULES: LogRules = {
  started: /Configuration location:/.source,
  joined: /Startup complete|Starting listening for CQL clients/.source,
  signatures: [
    DISK_FULL,
    HEAP_EXHAUSTED,
    TOO_MANY_OPEN_FILES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /Has no permission to create|Doesn't have write permissions|Insufficient permissions on directory|AccessDeniedException/
          .source,
    },
    {
      code: 'cluster-name-mismatch',
      pattern: /Saved cluster name .{1,200} != configured name/.source,
      title: 'cluster_name does not match the data',
      cause: 'The volume was initialized with another cluster name.',
      remedy:
        'Set cluster_name in cassandra.yaml back to the saved name, or mount the volume that belongs to this cluster.',
    },
    {
      code: 'corrupt-commit-log',
      pattern: /CommitLogRe(?:ad|play)Exception/.source,
      title: 'a commit log segment is corrupt',
      cause: 'A commit log segment was damaged, for example by a crash or a full disk.',
      remedy:
        'First check that the other members have a quorum: nodetool status must show them as UN. Only then move the segment that the log names to a backup folder, restart the pod, and run nodetool repair.',
    },
    {
      code: 'seeds-unreachable',
      pattern: /Unable to gossip with any (?:peers|seeds)|seed provider lists no seeds/.source,
      title: 'no seed node is reachable',
      cause: 'The seeds are down, their names do not resolve, or the storage port is blocked.',
      remedy:
        'Check the seed list, start a seed node first, and allow the storage port (7000) between the pods.',
    },
  ],
};
