import type { LogRules } from '../../model/log-schema.ts';
import {
  createJvmOptionSignature,
  DATA_DIR_NOT_WRITABLE,
  defineRebuild,
  JVM_RESOURCE_SIGNATURES,
} from './common.ts';
import { ZTUNNEL_SIGNATURES } from './ztunnel.ts';

const STARTED = /Configuration location:/.source;

export const CASSANDRA_LOG_RULES: LogRules = {
  started: STARTED,
  joined: /Startup complete|Starting listening for CQL clients|Starting gossip by operator request/
    .source,
  // Gossiper announces every stop of gossip, also one by nodetool or by the disk failure policy.
  left: /Announcing shutdown|Stopping gossip|Stop listening for CQL clients/.source,
  signatures: [
    createJvmOptionSignature(STARTED),
    ...JVM_RESOURCE_SIGNATURES,
    ...ZTUNNEL_SIGNATURES,
    {
      ...DATA_DIR_NOT_WRITABLE,
      pattern:
        /Has no permission to create|Doesn't have write permissions|Insufficient permissions on directory|AccessDeniedException: \S{0,300}(?:data|commitlog|hints|saved_caches|\/var\/lib\/cassandra)/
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
      ...defineRebuild({
        quorumCheck: 'nodetool status must show them as UN',
        steps:
          'move only the segment that its log names to a backup folder, and restart the pod. Run nodetool repair when all nodes are up.',
        recovery:
          'Keep the SSTables, and move only the segment that the log names to a backup folder, on one node at a time. Run nodetool repair when all nodes are up. A write that was only in those segments is lost.',
      }),
    },
    // StorageService.checkForEndpointCollision throws this error.
    {
      code: 'address-already-in-ring',
      pattern: /already exists, cancelling join/.source,
      title: 'the ring already has a node with this address',
      cause: 'This node lost its data, or its pod received the IP address of another node.',
      remedy:
        'Find the faulty side first: look up the host ID of the address with nodetool status on a working node. If it belongs to another pod, recreate this pod to get a new address. Set cassandra.replace_address_first_boot only if that node is down and its volume is lost.',
      suspected: true,
    },
    // GossipDigestSynVerbHandler logs this warning on the node that receives the gossip.
    {
      code: 'peer-cluster-name-mismatch',
      pattern: /ClusterName mismatch from/.source,
      title: 'two nodes have different cluster names',
      cause:
        'This node received gossip with another cluster_name. Either node may be the misconfigured one.',
      remedy:
        'Find the faulty side first: compare nodetool describecluster on this node and on the quoted address. Correct cluster_name or the seed list on the node that differs from the majority.',
      onlyWhileOut: true,
      symptom: true,
    },
    {
      code: 'seeds-unreachable',
      pattern: /Unable to gossip with any (?:peers|seeds)|seed provider lists no seeds/.source,
      // The first seed logs the same words on every normal start. Gossiper then adds "but continuing
      // anyway", or "but continuing since" in older releases.
      unless: /but continuing/.source,
      title: 'no seed node is reachable',
      cause: 'The seeds are down, their names do not resolve, or the storage port is blocked.',
      remedy:
        'Check the seed list, start a seed node first, and allow the storage port (7000) between the pods.',
    },
  ],
};
