import type { LogRules } from '../../common/model/log-schema.ts';
import { createStep } from '../../common/problems/steps.ts';
import {
  DISK_FULL,
  defineFileChange,
  defineSettingChange,
  defineSteps,
  OUTAGE,
} from '../shared/logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { RABBITMQ_GUIDES } from './guides.ts';

/** rabbit_node_monitor logs this line before it pauses the node. */
const IN_MINORITY = /Cluster minority\/secondary status detected/.source;

const JOINED = /Server startup complete/.source;

export const RABBITMQ_LOG_RULES: LogRules = {
  started: /Starting RabbitMQ \d/.source,
  joined: JOINED,
  // rabbit_mnesia and rabbit_node_monitor log these lines.
  startsAlone: /Starting as a blank standalone node/.source,
  peerJoined: /rabbit on node \S{1,300} up\b/.source,
  left: `${IN_MINORITY}|RabbitMQ is asked to stop`,
  signatures: [
    DISK_FULL,
    ...ZTUNNEL_SIGNATURES,
    // Erlang's auth module logs these errors.
    {
      code: 'cookie-file-unusable',
      pattern: /must be accessible by owner only|Error when reading \S{1,300}\.erlang\.cookie/
        .source,
      title: 'the Erlang cookie file has the wrong permissions',
      cause:
        "The file must be readable by the server's user and by nobody else. fsGroup adds group permissions when the volume is mounted.",
      ...defineFileChange(
        "Set the owner of .erlang.cookie to the server's user and its mode to 600 in an init container.",
      ),
    },
    // rabbit_prelaunch_errors logs this error.
    {
      code: 'own-name-unresolved',
      pattern: /epmd error for host/.source,
      title: 'the node cannot resolve or reach its own host name',
      cause: 'DNS does not know the host in the node name, or epmd is not reachable there.',
      ...defineSettingChange(
        'Check RABBITMQ_NODENAME and the cluster domain, set publishNotReadyAddresses: true on the headless Service, and allow port 4369.',
      ),
    },
    // Erlang's inet_tcp_dist logs this error.
    {
      code: 'node-name-type-mismatch',
      pattern: /Hostname \S{1,253} is illegal/.source,
      title: 'long and short node names are mixed',
      cause: 'One node or CLI tool uses fully qualified names, and the other does not.',
      ...defineSettingChange(
        'Set RABBITMQ_USE_LONGNAME=true on every node if the node names contain dots.',
      ),
      onlyWhileOut: true,
      suspected: true,
    },
    // dist_util logs the rejection on the accepting node, in older releases as a "disallowed node", and
    // rabbit_nodes_common prints the hint on the dialing node.
    {
      code: 'cookie-mismatch',
      pattern:
        /Invalid challenge reply|Connection attempt from disallowed node|TCP connection succeeded but Erlang distribution failed/
          .source,
      // A rejected CLI tool does not keep the node out of its cluster.
      unless: /Connection attempt from (?:disallowed )?node '?rabbitmqcli/.source,
      title: 'an Erlang connection is rejected, probably because the cookies differ',
      cause:
        'Two nodes, or a node and a CLI tool, have different cookies. This node may have the right one.',
      ...defineSettingChange(
        'Find the faulty side first: compare the cookie hash that each node logs at startup. Give all nodes the same cookie from one Secret.',
      ),
      onlyWhileOut: true,
      suspected: true,
    },
    // rabbit_mnesia reports this conflict.
    {
      code: 'cluster-membership-conflict',
      pattern: /thinks it's clustered with node .{1,300} disagrees/.source,
      title: 'two nodes disagree about the membership',
      cause: 'One of the nodes was reset, was removed from the cluster, or lost its volume.',
      ...defineSteps(
        createStep(
          'check',
          'Find the faulty side first: compare rabbitmqctl cluster_status and the queues on the running nodes.',
        ),
        createStep('back-up', 'Back up both volumes, because either node may have the only copy.'),
        createStep(
          'follow-guide',
          `Then follow RabbitMQ's procedures for the faulty node (${RABBITMQ_GUIDES.resetNode}), for its removal from the cluster (${RABBITMQ_GUIDES.removeNode}) and for the replicas of its quorum queues (${RABBITMQ_GUIDES.queueMembers}).`,
        ),
      ),
      changesData: true,
      suspected: true,
    },
    // rabbit_feature_flags returns this error.
    {
      code: 'feature-flags-incompatible',
      pattern: /incompatible_feature_flags/.source,
      title: 'the nodes have incompatible feature flags',
      cause: 'A feature flag is enabled on one side and is not supported on the other.',
      ...defineSteps(
        createStep(
          'change-template',
          'Run the version of the other nodes. Enable all stable feature flags before an upgrade, and do not skip a release series.',
        ),
      ),
      onlyWhileOut: true,
    },
    // mnesia_monitor reports this event on both sides.
    {
      code: 'network-partition',
      pattern: /inconsistent_database, ?running_partitioned_network/.source,
      title: 'the cluster had a network partition',
      cause:
        'The nodes kept running on both sides of a partition, so their data may differ (split brain).',
      remedy: `Check rabbitmqctl cluster_status for partitions. Restart no node before you have backed up both sides, because a restarted node loses its changes. Then follow RabbitMQ's procedure (${RABBITMQ_GUIDES.partitions}).`,
      suspected: true,
    },
    // rabbit_khepri exits with this reason. Khepri is the default metadata store since 4.2.
    {
      code: 'waiting-for-majority',
      pattern: /timeout_waiting_for_leader/.source,
      title: 'the node waits for a majority of the nodes',
      cause:
        'The metadata store (Khepri) elects a leader only if a majority of the nodes run and reach each other. With OrderedReady, the next pod is not created until this one is ready.',
      remedy:
        'Start all pods together with podManagementPolicy: Parallel, and check that they can reach each other on ports 4369 and 25672. Do not reset a node, because it may have the only copy of recent changes.',
      onlyWhileOut: true,
      symptom: true,
    },
    // rabbit_table logs this error.
    {
      code: 'waiting-for-peers',
      pattern: /timeout_waiting_for_tables/.source,
      title: 'the node waits for peers that do not start',
      cause:
        'A restarted node needs the node that stopped last. With OrderedReady, that pod is not created until this one is ready.',
      remedy:
        'Start all pods together with podManagementPolicy: Parallel, and check that they can reach each other. Avoid force_boot, because it can lose recent changes.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      ...OUTAGE,
      code: 'paused-in-minority',
      pattern: IN_MINORITY,
      until: JOINED,
      title: 'the node has paused because it does not reach a majority',
      cause:
        'The other nodes are down, or a network partition separates them from this node. cluster_partition_handling then stops the node to prevent a split brain.',
      remedy:
        'Check that the other nodes run, and that this node reaches them on ports 4369 and 25672. The node resumes by itself, so do not reset it.',
    },
  ],
};
