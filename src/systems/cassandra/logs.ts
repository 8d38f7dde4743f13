import type { LogRules } from '../../common/model/log-schema.ts';
import { REPLACE_PODS } from '../../common/problems/restart-steps.ts';
import { createStep, VOLUME_REPAIR_HINT } from '../../common/problems/steps.ts';
import {
  createJvmOptionSignature,
  DATA_DIR_NOT_WRITABLE,
  defineSettingChange,
  defineSteps,
  JVM_RESOURCE_SIGNATURES,
  LONG_PAUSES,
} from '../shared/logs/common.ts';
import { ZTUNNEL_SIGNATURES } from '../shared/logs/ztunnel.ts';
import { CASSANDRA_GUIDES } from './guides.ts';

const STARTED = /Configuration location:/.source;

const COMMIT_LOG_ERROR = /CommitLogRe(?:ad|play)Exception/.source;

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
      ...defineSettingChange(
        'Set cluster_name in cassandra.yaml back to the saved name, or mount the volume that belongs to this cluster.',
      ),
    },
    // CommitLogReplayer logs this message before the exception if it continues the replay.
    {
      code: 'commit-log-error-ignored',
      pattern: COMMIT_LOG_ERROR,
      context: /Ignoring commit log replay error/.source,
      title: 'the node has skipped an unreadable part of its commit log',
      cause:
        'A crash often leaves the end of a segment incomplete. The node continues its start, but it may lack some recent writes.',
      remedy: 'Change no file. Run nodetool repair --full when all nodes are up.',
      advisory: true,
    },
    {
      code: 'corrupt-commit-log',
      pattern: COMMIT_LOG_ERROR,
      title: 'a commit log segment is corrupt',
      cause: 'A commit log segment was damaged, for example by a crash or a full disk.',
      ...defineSteps(
        createStep(
          'back-up',
          'Back up the commitlog directory. Keep the segment in place, because its readable writes would be lost with it.',
        ),
        VOLUME_REPAIR_HINT,
        createStep(
          'discard-data',
          'Start only the damaged nodes once with -Dcassandra.commitlog.ignorereplayerrors=true, which skips what they cannot read. The next steps do that.',
        ),
        createStep('change-template', 'Add that option to JVM_EXTRA_OPTS in the pod template.'),
        REPLACE_PODS,
        createStep(
          'change-template',
          'Wait until nodetool status shows those nodes as UN, and remove the option from the pod template.',
        ),
        createStep(
          'restart',
          'Then restart {pods} once more, one pod at a time, so that the option no longer applies.',
        ),
        createStep('configure', 'Run nodetool repair --full when all nodes are up.'),
      ),
      changesData: true,
    },
    // StorageService.checkForEndpointCollision throws this error.
    {
      code: 'address-already-in-ring',
      pattern: /already exists, cancelling join/.source,
      title: 'the ring already has a node with this address',
      cause: 'This node lost its data, or its pod received the IP address of another node.',
      remedy: `Find the faulty side first: look up the host ID of the address with nodetool status on a working node. If it belongs to another pod, recreate this pod to get a new address. If this node has lost its volume, try to restore that volume. Otherwise back up the other nodes, and follow Cassandra's procedure for a dead node (${CASSANDRA_GUIDES.replaceNode}).`,
      suspected: true,
    },
    // GossipDigestSynVerbHandler logs this warning on the node that receives the gossip.
    {
      code: 'peer-cluster-name-mismatch',
      pattern: /ClusterName mismatch from/.source,
      title: 'two nodes have different cluster names',
      cause:
        'This node received gossip with another cluster_name. Either node may be the misconfigured one.',
      ...defineSettingChange(
        'Find the faulty side first: compare nodetool describecluster on this node and on the quoted address. Correct cluster_name or the seed list on the node that differs from the majority.',
      ),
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
    // FailureDetector logs this line after a pause of more than five seconds.
    { ...LONG_PAUSES, pattern: /Not marking nodes down due to local pause/.source },
  ],
};
