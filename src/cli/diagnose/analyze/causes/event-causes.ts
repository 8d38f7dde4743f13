import { createStep } from '../../../../common/problems/steps.ts';
import type { ContainerState, PodFailureDetails } from '../../collect/collection.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type EvaluatedMember,
  findServerContainerState,
  isMemberDown,
} from '../evaluate-member.ts';
import type { MemberFailureExplanation } from '../explanations.ts';

type PodEvent = PodFailureDetails['events'][number];

interface EventRule extends Pick<MemberFailureExplanation, 'code' | 'title' | 'cause' | 'steps'> {
  /** The pattern is tested against a Kubernetes event in the form `REASON: MESSAGE`. */
  readonly pattern: RegExp;
  /**
   * Returns true if the pod is still in the state that the event describes. This check is needed
   * because Kubernetes keeps an event after the problem is resolved.
   */
  readonly appliesTo: (member: EvaluatedMember, event: string) => boolean;
}

function isBeingCreated({ phase, addresses }: EvaluatedMember): boolean {
  return phase === 'Pending' && addresses.length === 0;
}

const UNBOUND_CLAIM = /^FailedScheduling:.* unbound .*PersistentVolumeClaims/;

const PROBE_KILL_EVENT = /^Killing: .*failed (liveness|startup) probe/;

export const PROBE_KILL = {
  code: 'liveness-probe-failed',
  title: 'the kubelet restarts the server because a liveness or startup probe fails',
  cause:
    'The liveness or startup probe is misconfigured, depends on the quorum, or gives the server too little time to load its data.',
  steps: listCauseSteps('liveness-probe-failed'),
} as const;

const EVENT_RULES: readonly EventRule[] = [
  {
    // Only the API server's rejections show that the template or a policy must change.
    code: 'pod-creation-failed',
    pattern: /^FailedCreate:(?!.*(?:forbidden|invalid|denied|webhook|quota|violates))/i,
    appliesTo: ({ phase }) => phase === 'Absent',
    title: 'the pod cannot be created',
    cause: 'The StatefulSet controller reports the quoted error for the pod or its volume claim.',
    steps: [
      createStep(
        'check',
        'Read the object that the error names with kubectl describe. The StatefulSet controller retries automatically.',
      ),
    ],
  },
  {
    code: 'pod-creation-failed',
    pattern: /^FailedCreate:/,
    appliesTo: ({ phase }) => phase === 'Absent',
    title: 'the pod cannot be created',
    cause:
      'The API server rejects the pod or its volume claim, for example because of an invalid field, a quota or an admission policy.',
    steps: listCauseSteps('pod-creation-failed'),
  },
  {
    code: 'storage-class-missing',
    pattern: /^ProvisioningFailed: storageclass\S* \S+ not found/,
    appliesTo: ({ node }) => node === null,
    title: "the storage class of the pod's volume does not exist",
    cause: 'A volume claim names a StorageClass that does not exist, so no volume is created.',
    steps: listCauseSteps('storage-class-missing'),
  },
  {
    code: 'pod-unschedulable',
    pattern: UNBOUND_CLAIM,
    appliesTo: ({ node }) => node === null,
    title: 'the pod cannot be scheduled because its volume claim is not bound',
    cause:
      'The storage class of the claim does not exist, there is no default class, or the provisioner has not created a volume.',
    steps: [
      createStep(
        'check',
        'Read the events of the Pending claim with kubectl describe pvc, and compare its storageClassName with kubectl get storageclass.',
      ),
    ],
  },
  {
    code: 'pod-unschedulable',
    pattern: /^FailedScheduling:.* scheduling gates/,
    appliesTo: ({ node }) => node === null,
    title: 'a scheduling gate holds the pod back',
    cause: 'The scheduler ignores a pod until a controller has removed its spec.schedulingGates.',
    steps: [
      createStep(
        'configure',
        'Repair the controller that the gate names, or remove the gate from the pod and from its template.',
      ),
    ],
  },
  {
    code: 'pod-unschedulable',
    pattern: /^FailedScheduling:/,
    appliesTo: ({ node }) => node === null,
    title: 'the pod cannot be scheduled',
    cause: "No node satisfies the pod's resource requests, placement rules and volumes.",
    steps: listCauseSteps('pod-unschedulable'),
  },
  {
    code: 'pod-evicted',
    pattern: /^Evicted:/,
    appliesTo: isMemberDown,
    title: 'the kubelet evicted the pod',
    cause: 'The node ran short of a resource, or the pod exceeded its ephemeral storage limit.',
    steps: listCauseSteps('pod-evicted'),
  },
  {
    code: 'volume-mount-failed',
    // If the password is a word such as `secret`, the message has the mask in its place.
    pattern: /^FailedMount:.*(?:(?:configmaps?|secrets?|\*{3}) \S+ not found|non-existent \S+ key)/,
    appliesTo: isBeingCreated,
    title: 'a volume cannot be mounted',
    cause: 'A ConfigMap, a Secret or one of their keys is missing.',
    steps: [
      createStep(
        'configure',
        'Create the object or key that the event names, or correct its name in the pod template.',
      ),
    ],
  },
  {
    code: 'volume-mount-failed',
    pattern: /^Failed(?:Mount|AttachVolume):/,
    appliesTo: isBeingCreated,
    title: 'a volume cannot be mounted',
    cause: 'The kubelet or the storage driver cannot provide the volume that the event names.',
    steps: listCauseSteps('volume-mount-failed'),
  },
  {
    code: 'pod-sandbox-failed',
    pattern: /^FailedCreatePodSandBox:/,
    appliesTo: isBeingCreated,
    title: 'the pod sandbox cannot be created',
    cause:
      "The node's container runtime or network plugin fails, or it rejects a setting of the pod.",
    steps: listCauseSteps('pod-sandbox-failed'),
  },
  {
    code: 'node-not-ready',
    pattern: /^Node(?:NotReady|Lost):/,
    // If a node is unreachable, the control plane marks its pods as unready. The containers still
    // appear ready, because only the kubelet updates container states.
    appliesTo: (member) =>
      member.ready === false && member.details.containers.every(({ isReady }) => isReady),
    title: "the pod's node is not ready",
    cause: 'The node is down, or its kubelet cannot reach the API server.',
    steps: listCauseSteps('node-not-ready'),
  },
  {
    ...PROBE_KILL,
    pattern: PROBE_KILL_EVENT,
    appliesTo: (member, event) => wasKilled(findServerContainerState(member), event),
  },
];

/**
 * The exit codes of a container that the kubelet has stopped: 0 for a clean shutdown, 137 for
 * SIGKILL, and 143 for SIGTERM.
 */
const KUBELET_KILL_EXIT_CODES = [0, 137, 143];

/** The event names its container, which may be a sidecar. */
function wasKilled(container: ContainerState | undefined, event: string): boolean {
  if (!container?.lastExit || !event.includes(` ${container.name} failed `)) return false;
  return KUBELET_KILL_EXIT_CODES.includes(container.lastExit.code);
}

/** Explains a container's last exit if an event shows that a failed probe caused it. */
export function explainProbeKill(
  member: EvaluatedMember,
  container: ContainerState,
): MemberFailureExplanation | null {
  const summary = member.details.events
    .map(formatEvent)
    .find((event) => PROBE_KILL_EVENT.test(event) && wasKilled(container, event));
  if (summary === undefined) return null;
  const evidence = quoteProbeFailure(member, summary);
  return { ...PROBE_KILL, member: member.name, summary, evidence };
}

/** If the event reports a kill after a failed probe, returns the kubelet's latest message with that probe's output. */
function quoteProbeFailure({ details }: EvaluatedMember, event: string): string[] {
  const kind = PROBE_KILL_EVENT.exec(event)?.[1];
  const failure = details.events.find(
    ({ message }) => kind !== undefined && message.toLowerCase().startsWith(`${kind} probe `),
  );
  return failure === undefined ? [] : [failure.message];
}

function formatEvent({ reason, message }: PodEvent): string {
  return `${reason}: ${message}`;
}

const MISSING_VOLUME =
  /^ProvisioningFailed:|^FailedCreate:.*create Claim|^FailedScheduling:.*(?: unbound .*PersistentVolumeClaims|persistent volumes to bind|persistentvolumeclaim \S+ (?:not found|is being deleted)|non-existent persistentvolume)/;

/** Returns true if the pod waits for a volume that does not exist, so that it will start without data. */
export function lacksVolume({ node, details }: EvaluatedMember): boolean {
  return node === null && details.events.some((event) => MISSING_VOLUME.test(formatEvent(event)));
}

/** Returns true if an event can explain a failing pod. */
export function isPodFailureEvent(event: PodEvent): boolean {
  const text = formatEvent(event);
  return READINESS_FAILURE.test(text) || EVENT_RULES.some(({ pattern }) => pattern.test(text));
}

const READINESS_FAILURE = /^Unhealthy: Readiness probe (?:failed|errored)/;

/** Returns the kubelet's latest message about a failed readiness check, which includes the check's output. */
export function findReadinessFailure({ details }: EvaluatedMember): string | null {
  return (
    details.events.find((event) => READINESS_FAILURE.test(formatEvent(event)))?.message ?? null
  );
}

/**
 * Returns the newest event that may still apply. A restart back-off is left out, because the
 * container's state shows it.
 */
export function findNewestWarning(member: EvaluatedMember): string | null {
  const isCurrent = (event: string): boolean => {
    const rule = EVENT_RULES.find(({ pattern }) => pattern.test(event));
    if (rule !== undefined) return rule.appliesTo(member, event);
    if (READINESS_FAILURE.test(event)) return member.ready === false && !isMemberDown(member);
    return !event.startsWith('BackOff: Back-off restarting');
  };
  return member.details.events.map(formatEvent).find(isCurrent) ?? null;
}

/**
 * Explains the first event that still applies. The pod's present conditions come first in the list,
 * followed by its events from the newest to the oldest.
 */
export function explainEvents(member: EvaluatedMember): MemberFailureExplanation | null {
  const explanations = member.details.events.map(formatEvent).flatMap((summary) => {
    const rule = EVENT_RULES.find(({ pattern }) => pattern.test(summary));
    if (!rule?.appliesTo(member, summary)) return [];
    const { code, title, cause, steps } = rule;
    const evidence = quoteProbeFailure(member, summary);
    return { code, title, cause, steps, member: member.name, summary, evidence };
  });
  const [first] = explanations;
  if (first === undefined) return null;
  // The claim's own event says why it is not bound.
  if (UNBOUND_CLAIM.test(first.summary)) {
    return explanations.find(({ code }) => code === 'storage-class-missing') ?? first;
  }
  // A pod that has become ready since the event may be out of the quorum for another reason.
  return member.ready === true && !isMemberDown(member)
    ? { ...first, certainty: 'suspected' }
    : first;
}
