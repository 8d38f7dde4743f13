import type { LogRules } from '../../model/log-schema.ts';
import { DATA_DIR_NOT_WRITABLE, DISK_FULL, HEAP_EXHAUSTED, TOO_MANY_OPEN_FILES } from './common.ts';

/**
 * The patterns that identify problems in an Elasticsearch log. They also match OpenSearch, which
 * calls the master a cluster manager.
 */
export const ELASTICSEARCH_LOG_RULES: LogRules = {
  started: /version\[\d[^\]]{0,40}\], pid\[/.source,
  joined: /node changed \{previous \[.{0,2000}current \[\{/.source,
  left: /current \[\]\}|(?:master|manager) not discovered/.source,
  signatures: [
    DISK_FULL,
    HEAP_EXHAUSTED,
    TOO_MANY_OPEN_FILES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern: /AccessDeniedException: \S{0,300}data|failed to obtain node locks/.source,
    },
    {
      code: 'bootstrap-check-failed',
      pattern:
        /bootstrap check failure \[|bootstrap checks failed|vm\.max_map_count \[\d+\] is too low/
          .source,
      title: 'a bootstrap check failed',
      cause: 'A kernel limit or a setting does not meet the requirements for production.',
      remedy:
        'Fix the failed bootstrap check that the log describes. The most common fix is to raise the sysctl vm.max_map_count on the node.',
      onlyWhileOut: true,
    },
    {
      code: 'cluster-id-mismatch',
      pattern: /different cluster (?:uuid|with UUID)/.source,
      title: 'the node belongs to another cluster',
      cause: 'The node bootstrapped its own cluster, or the master nodes lost their data.',
      remedy:
        'First check that the other members have a quorum and all your indices: _cluster/health and _cat/indices. Only then move the data directory of this node to a backup folder, remove cluster.initial_master_nodes, and restart it.',
      onlyWhileOut: true,
    },
    {
      code: 'cluster-not-bootstrapped',
      pattern:
        /initial_\w{1,20}_nodes\] is empty on this node|to bootstrap a cluster: have discovered/
          .source,
      title: 'the node has never joined a cluster',
      cause:
        'The node finds no existing master, and it has not discovered enough master-eligible nodes for the first election.',
      remedy:
        'Check discovery.seed_hosts and the headless Service. Only for a new cluster, set cluster.initial_master_nodes to the exact node names.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'master-quorum-missing',
      pattern: /an election requires/.source,
      title: 'too few master-eligible nodes are reachable',
      cause: 'The node cannot find a majority of the voting configuration.',
      remedy:
        'Start the missing master-eligible nodes with their original volumes, and check discovery.seed_hosts and the transport port.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'disk-watermark-exceeded',
      pattern: /flood.stage disk watermark \[.{1,40}\] exceeded/.source,
      title: 'a data volume is almost full',
      cause:
        'The disk usage is above the flood-stage watermark, so indices on that node are read-only.',
      remedy:
        'Expand the PersistentVolumeClaim of the node that the log names. The write block ends when the usage falls below the high watermark.',
    },
  ],
};
