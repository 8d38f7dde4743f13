import type { LogRules } from '../../common/model/log-schema.ts';
import { createStep } from '../../common/problems/steps.ts';
import {
  createJvmOptionSignature,
  DATA_DIR_NOT_WRITABLE,
  defineRebuild,
  defineSettingChange,
  defineSteps,
  JVM_RESOURCE_SIGNATURES,
  LONG_PAUSES,
  OUTAGE,
} from '../shared/logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { ELASTICSEARCH_GUIDES } from './guides.ts';

/** The words with which ClusterFormationFailureHelper says that no node is missing. */
const QUORUM_DISCOVERED = /which is a quorum|have discovered possible quorum/.source;

const STARTED = /version\[\d[^\]]{0,40}\], pid\[/.source;

const JOINED = /node changed \{previous \[.{0,2000}current \[\{/.source;

const LEFT = /current \[\]\}|(?:master|manager) not discovered/.source;

/**
 * Returns the patterns that identify problems in the log of Elasticsearch, or of OpenSearch, which calls the
 * master a cluster manager. OpenSearch has Elasticsearch's node tool under another name, and does not document it.
 */
export function createSearchLogRules(nodeTool: string): LogRules {
  return {
    started: STARTED,
    joined: JOINED,
    left: LEFT,
    signatures: [
      createJvmOptionSignature(STARTED),
      ...JVM_RESOURCE_SIGNATURES,
      ...ZTUNNEL_SIGNATURES,
      {
        ...DATA_DIR_NOT_WRITABLE,
        pattern: /AccessDeniedException: \S{0,300}data|failed to obtain node locks/.source,
        title: 'the server cannot write to or lock its data directory',
        cause: `${DATA_DIR_NOT_WRITABLE.cause} A lock also fails if another process uses the directory.`,
      },
      {
        code: 'bootstrap-check-failed',
        pattern:
          /bootstrap check failure \[|bootstrap checks failed|vm\.max_map_count \[\d+\] is too low/
            .source,
        title: 'a bootstrap check failed',
        cause: 'A kernel limit or a setting does not meet the requirements for production.',
        ...defineSettingChange(
          'Fix the failed bootstrap check that the log describes. The most common fix is to raise the sysctl vm.max_map_count on the node.',
        ),
        onlyWhileOut: true,
      },
      // Coordinator and JoinValidationService report the conflict, and both nodes log it.
      {
        code: 'cluster-id-mismatch',
        pattern: /different cluster (?:uuid|with UUID)/.source,
        title: 'two nodes have different cluster UUIDs',
        cause:
          'One node bootstrapped its own cluster, or the master nodes lost their data. Both sides log this error.',
        ...defineRebuild({
          before:
            'Find the faulty side first: compare cluster_uuid in GET / and _cat/indices on every node. If the master nodes lost their data, restore their volumes.',
          recovery: `Empty no node while an index is red or missing, because that node may have the only copy of a shard. If the original volumes are gone, follow Elasticsearch's procedure completely, with the program ${nodeTool} (${ELASTICSEARCH_GUIDES.nodeTool}).`,
        }),
        onlyWhileOut: true,
        suspected: true,
      },
      // NodeMetadata refuses to open the data of a newer version.
      {
        code: 'data-from-newer-version',
        pattern: /cannot downgrade a node from version/.source,
        title: 'the data was written by a newer version',
        cause: 'The image is older than the version that last used this volume.',
        ...defineSteps(
          createStep(
            'change-template',
            'Run the newer version that the log names. To downgrade, restore a snapshot into a new cluster.',
          ),
        ),
      },
      // SeedHostsResolver logs this warning.
      {
        code: 'peer-name-unresolved',
        pattern: /failed to resolve host \[/.source,
        title: 'a seed host does not resolve in DNS',
        cause: 'A name in discovery.seed_hosts is wrong, or its Service publishes no address.',
        ...defineSettingChange(
          'Correct discovery.seed_hosts, and set publishNotReadyAddresses: true on the headless Service.',
        ),
        onlyWhileOut: true,
        symptom: true,
      },
      {
        code: 'cluster-not-bootstrapped',
        pattern:
          /initial_\w{1,20}_nodes\] is empty on this node|to bootstrap a cluster: have discovered/
            .source,
        title: 'the node has never joined a cluster',
        cause:
          'The node finds no existing master, and it has not discovered enough master-eligible nodes for the first election.',
        ...defineSettingChange(
          'Check discovery.seed_hosts and the headless Service. Only for a new cluster, set cluster.initial_master_nodes to the exact node names.',
        ),
        onlyWhileOut: true,
        symptom: true,
      },
      {
        code: 'master-quorum-missing',
        pattern: /an election requires/.source,
        unless: QUORUM_DISCOVERED,
        title: 'too few master-eligible nodes are reachable',
        cause: 'The node cannot find a majority of the voting configuration.',
        remedy:
          'Start the missing master-eligible nodes with their original volumes, and check discovery.seed_hosts and the transport port.',
        onlyWhileOut: true,
        symptom: true,
      },
      {
        code: 'election-does-not-complete',
        pattern: QUORUM_DISCOVERED,
        title: 'the election fails although a quorum was discovered',
        cause:
          'The node found enough master-eligible nodes, but they cannot connect back to it or publish the cluster state in time.',
        remedy:
          "Check that every node's publish address (network.publish_host) is reachable from the other nodes, and look for join or publication failures in their logs.",
        onlyWhileOut: true,
        symptom: true,
      },
      {
        code: 'disk-watermark-exceeded',
        pattern: /flood.stage disk watermark \[.{1,40}\] exceeded/.source,
        // DiskThresholdMonitor lifts the block by itself, and repeats the warning for a node that is still full.
        until: /releasing read-only block on indices/.source,
        title: 'a data volume is almost full',
        cause:
          'The disk usage is above the flood-stage watermark, so indices on that node are read-only.',
        remedy:
          'Expand the PersistentVolumeClaim of the node that the log names. The write block ends when the usage falls below the high watermark.',
      },
      // JvmGcMonitorService logs this line as a warning if the collections take half of the time, and as INFO below that.
      { ...LONG_PAUSES, pattern: /\bWARN\b.{0,300}\[gc\]\[\d{1,12}\] overhead, spent/.source },
      {
        ...OUTAGE,
        code: 'no-leader',
        pattern: `${LEFT}|(?:Master|ClusterManager)NotDiscoveredException|SERVICE_UNAVAILABLE/2/no (?:master|cluster-manager)`,
        until: JOINED,
        title: 'the node knows no elected master',
        cause:
          'The cluster elects a master only if a majority of the master-eligible nodes reach each other. These lines do not show what prevents that.',
        remedy:
          'Check that a majority of the master-eligible nodes run, and that this node reaches them on the transport port (9300). Then read their logs.',
        onlyWhileOut: true,
      },
    ],
  };
}

export const ELASTICSEARCH_LOG_RULES: LogRules = createSearchLogRules('elasticsearch-node');
