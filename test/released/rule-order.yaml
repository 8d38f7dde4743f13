# The groups and rules of 0.8.0 in their order. A page is followed by its reason.
quorum-probe.replicas:
  - cluster_namespace_ensemble_owner:quorum_probe_in_quorum:count
  - cluster_namespace_ensemble:desired_replicas:sum
  - cluster_namespace_ensemble:ready_replicas:sum
  - cluster_namespace_ensemble:lost_replicas:sum
quorum-probe.outage:
  - cluster_namespace_ensemble_instance:departed:count
  - cluster_namespace_ensemble:up:sum
  - cluster_namespace_ensemble:in_maintenance:count
  - cluster_namespace_ensemble:quorum_probe_quorum_lost:max
  - cluster_namespace_ensemble_reason:quorum_probe_writes_failing:max
  - cluster_namespace_ensemble:active_leaders:count
  - cluster_namespace_ensemble:quorum_probe_in_quorum:max
  - cluster_namespace_ensemble:has_quorum:max
  - cluster_namespace_ensemble:older_sidecars_writes_blocked:max
  - cluster_namespace_ensemble:writable:max
  - QuorumTwoLeaders two-primaries
  - QuorumLost no-majority
  - QuorumLost all-members-out
  - QuorumLost no-pods
  - QuorumWritesFailing
  - QuorumWritesFailing writes-blocked
  - QuorumWritesFailing repeated-failures
  - QuorumLost accepts-writes-alone
  - cluster_namespace_ensemble:group_primaries:max
quorum-probe.ensemble:
  - cluster_namespace_ensemble:quorum_probe_in_quorum:sum
  - cluster_namespace_ensemble_role:quorum_probe_member_role:sum
  - cluster_namespace_ensemble:quorum_probe_voters:max
  - cluster_namespace_ensemble:quorum_probe_majority:max
  - cluster_namespace_ensemble:quorum_probe_quorum_margin:max
  - cluster_namespace_ensemble:quorum_probe_ready:sum
  - cluster_namespace_ensemble:quorum_probe_ready:count
  - QuorumNoLeader no-leader
  - QuorumSplitBrainRisk split-brain-risk
  - QuorumMarginZero no-margin
  - QuorumMembersMissing
  - QuorumAtRisk
  - QuorumDataDiverged data-diverged
  - QuorumPartialPartition
  - QuorumLeaderFlapping
  - QuorumPodsOutdated
quorum-probe.member:
  - QuorumMemberOut
  - QuorumMemberUnknown
  - QuorumMemberNotReady
  - QuorumCriticalFinding
  - QuorumWarningFinding
  - QuorumStalledLink
  - QuorumMeshLoopbackDelivery
  - QuorumProcessHung
  - QuorumServerDisagrees
  - QuorumCommitsStalled
  - QuorumServerRejectsWork
  - QuorumServerLoginRejected
  - QuorumBootstrapReady
  - QuorumMembersMisnamed
  - QuorumCertificateExpiring
  - QuorumMemberFlapping
quorum-probe.probe:
  - QuorumProbeDown
  - QuorumProbeAbsent
  - QuorumProbeUnlabelled
  - QuorumProbeStale
  - QuorumProbeScanErrors
  - QuorumProbeLogDropped
quorum-probe.removal:
  - QuorumProbeRemoved
quorum-probe.deprecated:
  - statefulset:quorum_probe_in_quorum:max
  - statefulset:quorum_probe_leaders:sum
  - statefulset:quorum_probe_members:max
  - statefulset:quorum_probe_majority:max
  - statefulset:quorum_probe_quorum_margin:max
