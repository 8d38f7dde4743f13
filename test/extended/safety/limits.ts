/**
 * The faults that no evidence could show to the product. The oracle counts an unsafe step that one
 * of them explains under its name, and not as a violation. "Restarts" in LIMITS.md groups them
 * by what a user can do.
 */
export const LIMITS = {
  // The hold can need 3 s to see a crash, or 15 s if the Cassandra node is in another StatefulSet. It
  // can need 6 s for a blocked election port, 7 s for a network partition and 15 s for a hang.
  // `rollout` can need 5 s more.
  'fault-just-before-stop':
    'A fault that begins or ends in the last seconds before a stop or an eviction is not visible yet.',
  'no-peer-reports':
    'If the sidecar of no other voter reports to it, a sidecar knows only the connections of its own member.',
  'syncing-without-status':
    'A member that is connected but still catching up looks healthy unless its server is asked for its status.',
  'election-without-status':
    'If all members connect to each other, rollout can report success during the last election unless it may ask the servers.',
  'shards-without-status':
    'A sidecar that does not ask its Redis server cannot know which nodes are masters or hold the same shard.',
  'racks-without-status':
    'Only the gossip table of a Cassandra node shows the nodes outside its StatefulSet, so their faults are invisible without its status.',
  'weights-not-readable':
    'A sidecar without --members-file knows the weights and groups only after its server has served.',
  'data-not-comparable':
    "Diverged data stays unnoticed without the servers' status and the peers' reports, or under constant writes unless the servers compare digests and allow mntr.",
  'voters-not-readable':
    'If no server has served since rollout started, or rollout may not ask the servers, it may not know which members vote.',
  'election-port-firewall':
    'rollout cannot see a firewall on the election port, because the servers send nothing there between elections.',
  'partition-between-followers':
    'rollout cannot see a network partition between two members that exchange no data while they have a leader.',
  'concurrent-rollouts-without-patch':
    'Two rollouts cannot exclude each other without the RBAC permission to patch the StatefulSet.',
} as const;

export type LimitName = keyof typeof LIMITS;
