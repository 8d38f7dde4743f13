/**
 * The remedy of each cause, as `diagnose` prints it and as the runbook's chapter "Causes" shows it. A finder
 * adds to it, or replaces it, only if its evidence allows a more specific step.
 */

import type { RemedyValues } from '../../../common/problems/remedy.ts';
import {
  addRequirement,
  createStep,
  fillInSteps,
  type Step,
  type StepAction,
  type Steps,
} from '../../../common/problems/steps.ts';

const CHECK_NETWORK = createStep(
  'check',
  'Check the network policies on both sides (kubectl get networkpolicy). If none applies, check the routes and firewalls of the nodes that `kubectl get pod -o wide` shows.',
  { topic: 'NetworkPolicy' },
);
const FIX_LOGGED_ERROR = 'Fix the error that `kubectl logs POD -c CONTAINER --previous` shows.';
const ALLOW_ONE_EVICTION =
  'Set `maxUnavailable: 1` in the PodDisruptionBudget, and remove any `minAvailable`.';

export const RESTORE_VOTER_LIST = addRequirement('no-quorum', [
  createStep('change-setting', 'Restore the voter list with which the ensemble last worked.'),
  createStep(
    'restart',
    'Then restart the members that have another list, one at a time and with their volumes.',
  ),
]);

export const KEEP_RUNNING_MEMBERS = createStep(
  'check',
  'Replace no running member until the quorum is back.',
  { requires: ['no-quorum'] },
);

/** The remedies that only read something, wait, or say what must not be done. */
const CHECKS = {
  'member-down': 'Read all events and conditions with `kubectl describe pod POD`.',
  'data-server-down':
    'Read its log with `kubectl logs POD -c CONTAINER --previous`, and restart no other pod meanwhile.',
  'dns-unavailable':
    'Check CoreDNS (`kubectl -n kube-system get pods -l k8s-app=kube-dns`), and that egress rules allow port 53, or 5353 on OpenShift, over UDP and TCP. Restart no member meanwhile, because it would resolve nothing either.',
  'start-failed':
    "Check the quoted command in the container's script, and the program, file or variable that it needs.",
  'unrecognized-error':
    "Read the log around the quoted lines, and correct the setting, file or host that the error names. The server's documentation explains its errors.",
  'earlier-error': 'No action is needed if the error does not return.',
  'last-log-lines':
    'If the server fails and these lines do not say why, pass a longer log or the logs of the other members.',
  'blocked-by-script':
    'Follow the steps that `diagnose` prints. Restart no master that lacks an append-only file, because its replicas would lose their data too.',
  'restart-loop':
    'Read the end of the previous run with `kubectl logs POD -c CONTAINER --previous`, and the events with `kubectl describe pod POD`.',
  'pod-terminating':
    "If this outlasts the grace period, check the finalizers in `kubectl get pod POD -o yaml`, and the node's kubelet and disks. Force-delete the pod only after its process is gone, because otherwise two servers can run with one identity.",
  'replica-not-synced':
    "Do not restart the primary. Read the log of each replica's data server, and run `diagnose` again after any full copy has ended.",
  'reported-broken':
    'Run `kubectl port-forward pod/POD 4888` and read the findings at `http://localhost:4888`. Run `diagnose` again after ten seconds.',
  'reported-outage':
    'If you have just repaired the fault, run `diagnose` again until the sidecar has seen that it does not return. Otherwise follow the remedy that `quorum-probe explain REASON` prints. To see the next failure and its cause, run `diagnose` with `--watch`.',
  'policies-not-checked':
    'Before you restart a member, check that the NetworkPolicies and any AuthorizationPolicies allow the peer ports between all members. In ambient mode, the NetworkPolicies must allow port 15008 instead.',
  'mesh-resources':
    'If running members cannot connect, check first the resource that changed last.',
  'pods-outdated': 'Do not replace these pods until every updated pod works.',
};

/** The remedies that are one change for which `selectSteps` adds no restart. */
const CHANGES = {
  'scaled-below-voters':
    'Scale the StatefulSet back to `SIZE` replicas before any rollout. If the ensemble should shrink, then remove one voter at a time.',
  'voter-never-started':
    'While there is a quorum, remove that voter with the command that `diagnose` prints. Without a quorum, add it to the configured members, and scale the StatefulSet so that its pod starts.',
  'scaled-beyond-voters':
    'Scale the StatefulSet back to `SIZE` replicas, and edit no file of the added pods. If the ensemble should grow, then add one voter at a time.',
  'peer-ports-changed':
    'Restore the previous ports. If they must change, plan a short outage and delete all pods together, because no order of restarts keeps the quorum.',
  'client-port-changed':
    'Change the Services, the readiness checks and the clients together with the pods.',
  'half-open':
    'Enable TCP keepalive, so that idle connections are checked. If the connection remains, restart the member that still has it.',
  'cluster-not-created':
    "If the cluster has worked before, first check that the pods mount their original volumes. Otherwise read the log of the Job that creates the cluster, or run `--cluster create` of the server's own CLI with the addresses of all pods.",
  'member-not-added':
    "If the pod has lost its volume, first try to restore that volume, because it may have the only copy of some slots. Otherwise add the server with `--cluster add-node` of the server's own CLI.",
  'revision-changed':
    'Run the commands that `diagnose` prints, in their order, and restart no working member. They restore the earlier revision and delete the failing pods.',
  'configmap-changed':
    'Compare the ConfigMap with your previous version, restore it, and delete the failing pods. Restart no working member until then, because it would read the new content too.',
  'pod-spec-differs':
    'Correct the source of the difference. If a controller manages the pod, then delete the pod.',
  'pod-creation-failed':
    'Change the pod template, or the quota or policy that the `FailedCreate` event names. If a call to a webhook failed, restore the pods of that webhook. The StatefulSet controller retries automatically.',
  'storage-class-missing':
    'Create that StorageClass (`kubectl get storageclass` lists the existing ones). To use another class, recreate the StatefulSet with `--cascade=orphan` and a corrected `volumeClaimTemplates`, and delete only the claims that are Pending, with their pods. A new volume is empty, so give one to only one member of an existing ensemble at a time.',
  'volume-mount-failed':
    'Resolve the error that the event gives. If a persistent volume does not attach, check with `kubectl get volumeattachments` whether it is still attached to another node.',
  'pod-sandbox-failed':
    "If the event names a setting, such as a sysctl or a runtime class, correct it. If it names the network, check the node's CNI pods and its free IP addresses.",
  'pod-evicted':
    "Free the resource that the eviction message names on the node, or raise the pod's request and limit for that resource.",
  'node-not-ready':
    'Restore the node. Force-delete the pod only after the node is powered off, because otherwise two servers can run with one identity.',
  'pod-not-ready': 'Correct the check that `kubectl describe pod POD` shows as failing.',
  'service-missing':
    "Create a headless service `SERVICE` (`clusterIP: None`, `publishNotReadyAddresses: true`) that selects the pods; a StatefulSet's `serviceName` cannot be changed later.",
  'service-without-member':
    'Compare the selector of the service `SERVICE` with the labels of the pods, and set `publishNotReadyAddresses: true` on it unless an operator manages it.',
  'client-service-without-endpoints':
    'Change `spec.selector` of the Service `SERVICE` to the labels of the pods. If no client uses the Service, delete it.',
  'client-service-foreign-endpoints':
    "Add a label to `spec.selector` of the Service `SERVICE` that only the members have (`kubectl get pods -l SELECTOR --show-labels`). Keep the other pod's data, because it may hold acknowledged writes.",
  'client-service-wrong-port':
    "Set `targetPort` of the Service `SERVICE` to the server's client port, and `protocol` to TCP. No pod needs a restart.",
  'names-of-no-pod': 'Correct `MEMBER_LIST`.',
  'policy-blocks-peers':
    'Restart no member yet. Allow `PORTS` between the members in `POLICY`, or restore the policy that did so. If the pods need no isolation, delete all the named policies together.',
  'policy-blocks-clients':
    'Allow `PORTS` for the clients in `POLICY`, or restore the policy that did so. No pod needs a restart.',
  'policy-blocks-tunnel':
    'Allow TCP port 15008 between the members in `POLICY`, in each direction that it restricts.',
  'policy-denies-peers':
    'Allow `PORTS` between all members before you restart one. Use a rule without HTTP fields, because ztunnel cannot evaluate them.',
  'roll-out-takes-several':
    'Set `updateStrategy.rollingUpdate.maxUnavailable` to 1 in the StatefulSet, or remove the field.',
  'no-disruption-budget': 'Create a PodDisruptionBudget with `maxUnavailable: 1`.',
  'disruption-budget-too-wide': ALLOW_ONE_EVICTION,
  'disruption-budget-blocks-evictions': ALLOW_ONE_EVICTION,
  'disruption-budgets-overlap':
    'Keep one budget with `maxUnavailable: 1`. Delete the others, or narrow their selectors.',
  'quorum-on-one-node':
    'Add a required `podAntiAffinity` with the `topologyKey` `kubernetes.io/hostname`. A pod with a local volume cannot move to another node.',
  'quorum-in-one-zone':
    'Spread the voters over three zones with `topologySpreadConstraints` on `topology.kubernetes.io/zone`. A pod with a zonal volume cannot move to another zone.',
};

/** The remedies that change the pod template. `selectSteps` adds OnDelete and the replacement of the failing pods. */
const TEMPLATE_CHANGES = {
  'cpu-throttled': 'Raise or remove `resources.limits.cpu`.',
  'command-returns':
    'Run the server in the foreground: end the script with `exec`, and turn off any setting that makes the server a daemon.',
  'oom-killed':
    'Raise `resources.limits.memory`, or lower the heap or cache size to about three quarters of the limit.',
  'image-pull-failed': 'Push the image, or correct its name or the `imagePullSecrets`.',
  'container-start-failed':
    "Correct the command, security context, Secret or ConfigMap that the container's error message names.",
  'init-container-failed': FIX_LOGGED_ERROR,
  'liveness-probe-failed':
    'Correct or remove the probe that fails. A liveness probe must reach a port or command that exists, and must pass without a quorum. A `startupProbe` must allow for the slowest start.',
  'pod-unschedulable':
    'Fix the constraint that the scheduler names: add or uncordon a node, lower the requests, correct the selector, affinity or tolerations, or provision the volume of one member at a time (`kubectl describe pvc`).',
  'scheduler-missing':
    'Start that scheduler, or remove `schedulerName` from the pod template to use the default one.',
  'sidecar-failing': FIX_LOGGED_ERROR,
};

/** The other remedies, which have several steps, a command or a condition. */
const PROCEDURES = {
  'split-brain': [
    createStep(
      'back-up',
      'Stop all clients and back up the data of both sides. Restart, reconnect or empty no member before that, because the side that joins the other loses its writes.',
    ),
    createStep(
      'follow-guide',
      "Then choose the side to keep, and replace each member of the other side with the system's own procedure for one member (GUIDE). Do not use its procedure for a lost majority, which would make that side a cluster again. Writes that only the other side accepted must be restored from the backup.",
    ),
  ],
  'voter-lists-differ': [
    createStep(
      'restart',
      'Replace the outdated pods with `quorum-probe rollout`, which restarts the leader last.',
      { requires: ['quorum'] },
    ),
    ...RESTORE_VOTER_LIST,
  ],
  'peer-ports-swapped': [
    createStep('change-setting', 'Restore the order of the ports in `MEMBER_LIST`.'),
  ],
  partition: [CHECK_NETWORK],
  'one-way-loss': [CHECK_NETWORK],
  hung: [
    createStep(
      'check',
      'Check the CPU throttling, memory and disk of `POD` (`kubectl top pod POD --containers`), and take a thread dump.',
    ),
    createStep('restart', 'If the server does not recover, delete the pod `POD`.'),
  ],
  'majority-without-quorum': [
    createStep(
      'check',
      'Restart no running member. If the result is the same after a minute, check the network policies, the DNS names and the member lists of the running members.',
      { topic: 'NetworkPolicy' },
    ),
  ],
  'ordered-start-deadlock': [
    createStep(
      'change-template',
      'Use a readiness check that passes without a quorum, such as `tcpSocket`. Or set `podManagementPolicy: Parallel` with `updateStrategy` OnDelete. Because the policy is immutable, first delete the StatefulSet with `--cascade=orphan`.',
    ),
    createStep('restart', 'After a change of the check, delete the unready pod `POD`.'),
  ],
  'secret-rejected': [
    createStep(
      'change-setting',
      'Restore the previous password in the Secret `SECRET`, and restart no working member until then. To rotate a password, change it in the running servers first.',
    ),
  ],
  'pod-not-selected': [
    createStep('configure', 'Restore the labels of the pod, and restart no member until then.', {
      commands: ['kubectl label pod POD --overwrite LABELS'],
    }),
  ],
  'shared-volume': [
    createStep(
      'back-up',
      'Back up the shared volume. Do not edit, move or delete files on it, because that affects every member.',
    ),
    createStep(
      'configure',
      "Then revert the change that replaced the pods' own volumes, or give each pod one with `volumeClaimTemplates` and copy the data into it before the pod starts.",
    ),
  ],
  'slot-migration-open': [
    createStep(
      'force',
      "Let a running resharding finish. Otherwise close the slots with `--cluster fix` of the server's own CLI. Start no failover until then.",
    ),
  ],
  'claim-being-deleted': [
    createStep(
      'back-up',
      'Delete none of these pods, because each would return without its data. Take a backup.',
    ),
    createStep(
      'configure',
      'Set `persistentVolumeReclaimPolicy: Retain` on the volumes, so that they outlive their claims.',
    ),
    createStep(
      'follow-guide',
      "Before you replace a pod, restore any lost quorum, and read the system's own procedure for a member without data (`quorum-probe explain systems`).",
    ),
  ],
  'policy-outdated': [
    createStep(
      'configure',
      'If the change to the StatefulSet is intended, update the policy. OPTIONS are those of the installation. Otherwise undo that change, and stop here.',
      { commands: ['UPDATE_COMMAND'] },
    ),
    createStep('restart', 'Then restart the pods.', { commands: ['RESTART_COMMAND'] }),
  ],
  'service-hides-unready': [
    createStep(
      'configure',
      'Set `publishNotReadyAddresses` on the Service, and add the field to your manifest.',
      {
        commands: [
          'kubectl patch service SERVICE -p \'{"spec":{"publishNotReadyAddresses":true}}\'',
        ],
      },
    ),
  ],
  'strict-mtls-without-sidecar': [
    createStep(
      'restart',
      'Recreate `POD`, one pod at a time. A new pod gets a sidecar if its namespace has the label `istio-injection=enabled` or `istio.io/rev`.',
    ),
  ],
  'parallel-gated-set': [
    createStep(
      'configure',
      'Turn off automatic updates, so that Kubernetes replaces no running member.',
      {
        commands: [
          'kubectl patch statefulset NAME -p \'{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}\'',
        ],
      },
    ),
    createStep('restart', 'Then replace the pods with `quorum-probe rollout TARGET`.', {
      requires: ['quorum'],
    }),
    KEEP_RUNNING_MEMBERS,
  ],
} satisfies Record<string, Steps>;

function mapToSteps(action: StepAction, texts: Record<string, string>): Record<string, Steps> {
  return Object.fromEntries(
    Object.entries(texts).map(([code, text]) => [code, [createStep(action, text)]]),
  );
}

export const CAUSE_REMEDIES: Readonly<Record<string, Steps>> = {
  ...mapToSteps('check', CHECKS),
  ...mapToSteps('configure', CHANGES),
  ...mapToSteps('change-template', TEMPLATE_CHANGES),
  ...PROCEDURES,
};

type CauseCode = keyof (typeof CHECKS &
  typeof CHANGES &
  typeof TEMPLATE_CHANGES &
  typeof PROCEDURES);

export function listCauseSteps(code: CauseCode, values?: RemedyValues): Step[] {
  return fillInSteps(CAUSE_REMEDIES[code] ?? [], values);
}
