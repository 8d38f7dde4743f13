import { CAUSE_REMEDIES, type CauseCode } from '../../../src/model/cause-remedies.ts';

interface CauseEntry {
  readonly meaning: string;
  /** Further steps and links, which follow the remedy that the program prints. */
  readonly more?: string;
}

const REPLACE_PODS =
  'After a change to the template, [replace the failing pods](OPERATIONS.md#recovering-from-a-broken-revision).';
const CHECK_RESTART =
  '[Check that the restart is safe](OPERATIONS.md#is-it-safe-to-restart-this-pod) first.';

const ENTRIES: Readonly<Record<CauseCode, CauseEntry>> = {
  'split-brain': {
    meaning:
      'Two sides of the ensemble accept writes independently, so their data is diverging. The sides can be two leaders, two Redis masters, or standalone servers.',
    more: '[QuorumTwoLeaders](#quorumtwoleaders) has the steps for each system.',
  },
  'voter-lists-differ': {
    meaning:
      'The members disagree about which servers vote. Either a resize is unfinished, or the list of one member is wrong.',
    more: 'If only a failing member has a wrong list, correct it and restart only that member. If a gated update hangs during a [resize](OPERATIONS.md#resizing), delete the pod that `diagnose` names. Writes pause for an election, which can leave the update stuck once more, so run `diagnose` again.',
  },
  'scaled-below-voters': {
    meaning:
      'The voter list includes pods that `replicas` no longer covers, so they count as failed voters.',
    more: 'See [Removing a voter](OPERATIONS.md#removing-a-voter).',
  },
  'peer-ports-changed': {
    meaning:
      'The configuration names other peer ports than a running server uses, so a restarted member cannot join the running ones.',
  },
  'peer-ports-swapped': {
    meaning:
      "A member that is out of the quorum listens on the working members' quorum port instead of their election port. A former leader that could not bind its election port looks the same.",
  },
  'client-port-changed': {
    meaning:
      'The configuration names another client port than a running server uses, so the port will change at the next restart.',
  },
  partition: {
    meaning: 'A network partition separates some members from all others.',
    more: 'Do not shrink the member list, because that can cause a split brain.',
  },
  'one-way-loss': {
    meaning:
      'The network drops the packets from one member to another, while the other direction seems to work.',
  },
  'half-open': {
    meaning: 'One member has an established connection that no longer exists on the other member.',
    more: CHECK_RESTART,
  },
  hung: {
    meaning: 'The server does not read from its sockets.',
    more: CHECK_RESTART,
  },
  'cpu-throttled': {
    meaning: 'The CPU limit starves the server, which then misses heartbeats.',
    more: REPLACE_PODS,
  },
  'member-down': {
    meaning:
      'The server is not running, or its pod does not exist, and `diagnose` has found no reason. The sidecar reports this fault as [client-port-closed](#client-port-closed).',
    more: 'Also read `kubectl logs POD --previous`. If the pod does not exist, repair the unready pod with the lowest ordinal first, and then read `kubectl describe statefulset`. Never delete a volume to make a member start.',
  },
  'data-server-down': {
    meaning:
      'The Redis server beside a Sentinel is not running, so the pod holds no current copy of the data.',
  },
  'command-returns': {
    meaning:
      "The server's container keeps exiting with code 0, probably because its script starts the server in the background.",
    more: REPLACE_PODS,
  },
  'majority-without-quorum': {
    meaning:
      'The running voters are a majority but form no quorum, so the stopped members do not explain the outage.',
    more: 'In a mesh, also check the TLS mode of any DestinationRule.',
  },
  'cluster-not-created': {
    meaning: 'No node of a Redis Cluster owns a hash slot.',
  },
  'member-not-added': {
    meaning:
      'A node of a Redis Cluster knows no other node, because it is new or has lost its volume.',
  },
  'ordered-start-deadlock': {
    meaning:
      'The readiness check needs a quorum, but an `OrderedReady` StatefulSet creates the other pods only after this one is Ready.',
    more: '[The gate](OPERATIONS.md#the-gate) also lets a new StatefulSet start.',
  },
  'revision-changed': {
    meaning:
      'The failing pods have a revision of the pod template that no working pod has. As a warning, this code names a difference that is less likely to be the cause.',
    more: 'If a newer server version has written data, first check that the system supports a downgrade. Also revert the change in your GitOps tool, operator or Helm values, but avoid `helm rollback`, which can keep the change or start a rolling update. If only the working pods have the new revision, do not roll back. `kubectl get controllerrevision NAME -o yaml` shows the values that `diagnose` hides.',
  },
  'configmap-changed': {
    meaning:
      'A ConfigMap was written before the failing servers started, and no working server has started since. The update may have changed only a label.',
  },
  'pod-spec-differs': {
    meaning:
      'The failing pod differs from all working pods in the listed fields, because of an edit, an operator, an admission webhook or a LimitRange.',
  },
  'pod-not-selected': {
    meaning:
      'The pod has lost a label that its StatefulSet selects, although its server may still vote or lead.',
  },
  'shared-volume': {
    meaning:
      'Several members write to the same volume, and one of them fails. Ignore this cause if the volume holds no data of the servers, but for example backups.',
  },
  'dns-unavailable': {
    meaning:
      "A member cannot resolve names that the headless Service publishes, so the fault is in the cluster's DNS or in the path to it.",
    more: "Also check that the pod's `dnsPolicy` is `ClusterFirst`, or `ClusterFirstWithHostNet` with `hostNetwork`.",
  },
  'start-failed': {
    meaning:
      "A command of the start script failed, the image's setup script rejected a setting, or the JVM could not load the server. As a warning, this code names an error after which the script continued.",
    more: 'If working members log the same line, look up the later error instead.',
  },
  'unrecognized-error': {
    meaning:
      "The server's log has an error that no signature explains. `diagnose` says whether the server exited with it.",
    more: 'Do not move or delete data because of this code alone. You can [add a signature](CUSTOM-PROFILES.md#adding-a-log-signature) for the error.',
  },
  'earlier-error': {
    meaning:
      'The log shows an error before a later start or join. Either the server has recovered, or the later lines come from another server.',
    more: 'If the input mixes several servers, pass each log separately.',
  },
  'last-log-lines': {
    meaning: 'No signature explains the log, and the log does not show that the server works.',
  },
  'oom-killed': {
    meaning:
      'The kernel killed a container because it exceeded its memory limit, or because its node ran out of memory.',
    more: REPLACE_PODS,
  },
  'image-pull-failed': {
    meaning:
      "A container's image does not exist, or the node cannot reach or log in to its registry.",
    more: `${REPLACE_PODS} If a policy adds the container, follow [sidecar-failing](#sidecar-failing) instead.`,
  },
  'container-start-failed': {
    meaning: 'The container runtime cannot create or start a container.',
    more: REPLACE_PODS,
  },
  'init-container-failed': {
    meaning: 'An init container keeps failing, so the server does not start.',
    more: REPLACE_PODS,
  },
  'liveness-probe-failed': {
    meaning: 'The kubelet restarts the server because its liveness or startup probe fails.',
  },
  'pod-creation-failed': {
    meaning: 'A quota, a Pod Security level or an admission webhook rejects the pod.',
    more: "If the sidecar from quorum-probe's policy is the reason, [delete that policy](#changing-a-sidecar-that-a-policy-adds) first.",
  },
  'pod-unschedulable': {
    meaning:
      "No node satisfies the pod's resource requests, placement rules and volumes, or the pod has a scheduling gate.",
    more: 'If the sidecar is what does not fit, `diagnose` and `rollout` name it. If a policy adds it, [delete that policy](#changing-a-sidecar-that-a-policy-adds) before you delete the pod, because the next pod would get the same sidecar.',
  },
  'scheduler-missing': {
    meaning:
      'No scheduler has placed or rejected the pod. A pod that was created a moment ago looks the same.',
    more: REPLACE_PODS,
  },
  'storage-class-missing': {
    meaning: 'A PersistentVolumeClaim names a StorageClass that does not exist.',
    more: 'Check first that such a claim has no `volumeName`, because deleting a bound claim can destroy its data.',
  },
  'volume-mount-failed': {
    meaning:
      'The kubelet cannot mount a volume, because a ConfigMap or Secret is missing or the storage driver cannot attach it.',
  },
  'pod-sandbox-failed': {
    meaning:
      "The node cannot create the pod's sandbox, because it rejects a setting of the pod, or because its runtime or network plugin fails.",
  },
  'pod-evicted': {
    meaning: 'The node ran short of a resource, or the pod exceeded its ephemeral storage limit.',
  },
  'pod-terminating': {
    meaning: 'The pod stays `Terminating`, so the StatefulSet cannot replace it.',
    more: 'Remove a finalizer only if its controller is no longer needed.',
  },
  'node-not-ready': {
    meaning:
      "The pod's node is down, or its kubelet cannot reach the API server. The server may still be running.",
  },
  'sidecar-failing': {
    meaning:
      'The server runs, but another container of its pod fails, so the pod is unready and receives no clients.',
    more: 'If it is the `quorum-probe` container, follow [QuorumProbeDown](#quorumprobedown). If a policy adds that container, [update or delete the policy](#changing-a-sidecar-that-a-policy-adds), and run `quorum-probe rollout statefulset/NAME --restart --only POD,POD` with all failing pods. If a rolling update is pending, delete one failing pod at a time instead, and a pod that still votes only while all others are in the quorum.',
  },
  'replica-not-synced': {
    meaning:
      "A Redis replica beside a Sentinel does not receive its master's writes. If no replica does, the master has the only current copy.",
    more: "Also check `masterauth` and the master's address.",
  },
  'slot-migration-open': {
    meaning:
      'A resharding of Redis Cluster is running or was interrupted. A failover can then make keys of that slot unreadable.',
  },
  'claim-being-deleted': {
    meaning:
      "A member's PersistentVolumeClaim has been deleted, so the next pod gets an empty volume.",
  },
  'policy-outdated': {
    meaning:
      'The admission policy gives the sidecar a number of members or a Secret that the StatefulSet no longer has.',
    more: 'See [Changing a sidecar that a policy adds](#changing-a-sidecar-that-a-policy-adds). `rollout` cannot keep the quorum of a single server, so delete that pod yourself.',
  },
  'pod-not-ready': {
    meaning:
      'The server is in the quorum, but its pod stays unready because of a readiness probe or a readiness gate.',
  },
  'reported-broken': {
    meaning:
      'A sidecar reports its member as broken, but neither its findings nor `diagnose` show why.',
  },
  'service-missing': {
    meaning:
      "The Service in the StatefulSet's `serviceName` does not exist, so the members cannot resolve each other.",
  },
  'service-hides-unready': {
    meaning:
      'The headless Service publishes only ready pods. If readiness depends on the quorum, the members cannot resolve each other to form one.',
  },
  'service-without-member': {
    meaning:
      'The endpoints of the headless Service omit a member, so its DNS name does not resolve.',
  },
  'client-service-without-endpoints': {
    meaning:
      'No Service for the client port selects a pod, so clients cannot connect even with a quorum.',
  },
  'client-service-foreign-endpoints': {
    meaning:
      'A client Service also selects other ready pods. Writes that reach such a pod are acknowledged, but are on no member.',
  },
  'client-service-wrong-port': {
    meaning:
      'A client Service sends clients to a port or a protocol on which the server does not listen.',
  },
  'names-of-no-pod': {
    meaning: "The server's configuration lists host names that match no pod of this ensemble.",
    more: 'Each name must have the form `POD.SERVICE.NAMESPACE.svc`. Then replace the pods with `rollout`.',
  },
  'strict-mtls-without-sidecar': {
    meaning: 'The mesh requires mutual TLS, but a member has no mesh proxy.',
    more: CHECK_RESTART,
  },
  'policy-blocks-tunnel': {
    meaning:
      'NetworkPolicies isolate members in [ambient mode](RECIPES.md#in-istios-ambient-mode) without allowing port 15008, on which all their traffic arrives. Some network plugins enforce no policies.',
    more: '`rollout` refuses with this code, unless a member has joined the quorum since the policies last changed. That shows that nothing enforces them, and the cause is then only a note. If you know that nothing does, add `--accept-risk policy-blocks-tunnel`.',
  },
  'policy-denies-peers': {
    meaning:
      'AuthorizationPolicies deny a peer port or a replication port in ambient mode, for the running pods or for those of the current template. Open connections can keep working until the next restart or election.',
    more: '`rollout` refuses with this code, which `--accept-risk` overrides. If a policy that cannot be read may allow the port, the cause is suspected, and `rollout` and `diagnose` only warn.',
  },
  'policies-not-checked': {
    meaning:
      'A policy in ambient mode could not be read or evaluated, for example because it needs a waypoint or names another trust domain.',
    more: '[rbac/diagnose.yaml](rbac/diagnose.yaml) lists the permissions for this check.',
  },
  'mesh-resources': {
    meaning:
      'The listed Istio resources may apply to the members. This note does not mean that one of them is wrong.',
  },
  'pods-outdated': {
    meaning:
      'Some pods were created from an earlier template. With OnDelete they stay that way, and the next drain starts a revision that nobody has tried.',
    more: 'Then run `quorum-probe rollout`, or let [a Job](OPERATIONS.md#running-it-as-a-job) run it after each change. With RollingUpdate, check whether a partition or an unready pod holds the update.',
  },
  'parallel-gated-set': {
    meaning:
      'A rolling update of this [Parallel StatefulSet](OPERATIONS.md#parallel-sets) can stop too many members. From Kubernetes 1.37, this cause is critical.',
  },
  'roll-out-takes-several': {
    meaning:
      "The StatefulSet's `maxUnavailable` lets a rolling update stop several members at once.",
  },
  'no-disruption-budget': {
    meaning:
      'No PodDisruptionBudget selects the pods, so a node drain can evict several members at once.',
  },
  'disruption-budget-too-wide': {
    meaning: 'The PodDisruptionBudget allows more evictions than the quorum tolerates.',
    more: "If an operator owns the budget, change it through the operator's resource.",
  },
  'disruption-budget-blocks-evictions': {
    meaning:
      'The PodDisruptionBudget allows no eviction even if all pods are ready, so node drains and `rollout` cannot proceed.',
    more: 'If the budget also selects other StatefulSets, check first that none of their pods is missing. If the ensemble cannot lose a member, [add voters](OPERATIONS.md#adding-a-voter) first.',
  },
  'disruption-budgets-overlap': {
    meaning: 'Two PodDisruptionBudgets select the same pod, which Kubernetes then never evicts.',
  },
  'quorum-on-one-node': {
    meaning: 'The failure of one node would end the quorum.',
    more: 'Check first that enough nodes exist, or a replaced pod stays `Pending`.',
  },
  'quorum-in-one-zone': {
    meaning: 'The failure of one zone would end the quorum.',
    more: 'Plan the move of each volume first, and move one member at a time.',
  },
};

/** Renders the runbook's entries for the causes of `diagnose`, with the remedies that the program prints. */
export function renderCauses(): string {
  const remedies = new Map(Object.entries(CAUSE_REMEDIES));
  return Object.entries(ENTRIES)
    .map(([code, { meaning, more }]) => {
      const steps = [remedies.get(code), more].filter((step) => step !== undefined);
      return `### ${code}\n\n${meaning}\n\n**Do:** ${steps.join(' ')}\n`;
    })
    .join('\n');
}
