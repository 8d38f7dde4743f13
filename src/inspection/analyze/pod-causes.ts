import { quoteShellArgument } from '../../model/shell.ts';
import { joinWithAnd } from '../../util/terminal.ts';
import type { ContainerState, PodFailureDetails } from '../collect/collection.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  findServerContainerState,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';
import { type MemberFailureExplanation, mergeFailureExplanationsByCode } from './explanations.ts';
import { explainLog } from './log-causes.ts';
import type { DiagnosedProblem } from './schema.ts';

type PodEvent = PodFailureDetails['events'][number];

interface EventRule extends Pick<MemberFailureExplanation, 'code' | 'title' | 'cause' | 'remedy'> {
  /** The pattern is tested against a Kubernetes event in the form `REASON: MESSAGE`. */
  readonly pattern: RegExp;
  /**
   * Returns true if the pod is still in the state that the event describes. This check is needed
   * because Kubernetes keeps an event after the problem is resolved.
   */
  readonly appliesTo: (member: EvaluatedMember) => boolean;
}

function isBeingCreated({ phase, addresses }: EvaluatedMember): boolean {
  return phase === 'Pending' && addresses.length === 0;
}

const EVENT_RULES: readonly EventRule[] = [
  {
    code: 'pod-creation-failed',
    pattern: /^FailedCreate:/,
    appliesTo: ({ phase }) => phase === 'Absent',
    title: 'the pod cannot be created',
    cause: 'A quota, a Pod Security level or an admission webhook rejects the pod.',
    remedy:
      'Change the pod template, or the quota or policy that the FailedCreate event names. The StatefulSet controller retries automatically.',
  },
  {
    code: 'pod-unschedulable',
    pattern: /^FailedScheduling:/,
    appliesTo: ({ node }) => node === null,
    title: 'the pod cannot be scheduled',
    cause: "No node satisfies the pod's resource requests, placement rules and volumes.",
    remedy:
      'Fix the constraint that the scheduler names: add or uncordon a node, lower the requests, correct the affinity or tolerations, or provision the volume (kubectl describe pvc).',
  },
  {
    code: 'pod-evicted',
    pattern: /^Evicted:/,
    appliesTo: isMemberDown,
    title: 'the kubelet evicted the pod',
    cause: 'The node ran short of a resource, or the pod exceeded its ephemeral storage limit.',
    remedy:
      "Free the resource that the eviction message names on the node, or raise the pod's request and limit for that resource.",
  },
  {
    code: 'volume-mount-failed',
    pattern: /^Failed(?:Mount|AttachVolume):/,
    appliesTo: isBeingCreated,
    title: 'a volume cannot be mounted',
    cause: 'A ConfigMap or Secret is missing, or the storage driver cannot attach the volume.',
    remedy:
      'Create the missing ConfigMap or Secret. For a persistent volume, check with kubectl get volumeattachments whether it is still attached to another node.',
  },
  {
    code: 'pod-sandbox-failed',
    pattern: /^FailedCreatePodSandBox:/,
    appliesTo: isBeingCreated,
    title: 'the pod sandbox cannot be created',
    cause: 'The container runtime or the network plugin of the node is failing.',
    remedy: "Check the node's CNI pods and its free IP addresses.",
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
    remedy:
      'Restore the node. Force-delete the pod only after the node is powered off, because otherwise two servers can run with one identity.',
  },
  {
    code: 'liveness-probe-failed',
    pattern: /^Killing: .*failed (?:liveness|startup) probe/,
    appliesTo: (member) =>
      KUBELET_KILL_EXIT_CODES.includes(findServerContainerState(member)?.lastExit?.code ?? -1),
    title: 'the kubelet restarts the server because a liveness or startup probe fails',
    cause:
      'The liveness or startup probe is misconfigured, depends on the quorum, or gives the server too little time to load its data.',
    remedy:
      'Use a liveness probe that works without a quorum, and a startupProbe that allows for the slowest start.',
  },
];

/**
 * The exit codes of a container that the kubelet has stopped: 0 for a clean shutdown, 137 for
 * SIGKILL, and 143 for SIGTERM.
 */
const KUBELET_KILL_EXIT_CODES = [0, 137, 143];

function formatEvent({ reason, message }: PodEvent): string {
  return `${reason}: ${message}`;
}

/** Returns true if an event can explain a failing pod. Other events are not collected. */
export function isPodFailureEvent(event: PodEvent): boolean {
  return EVENT_RULES.some(({ pattern }) => pattern.test(formatEvent(event)));
}

/**
 * Searches the container states, server logs and Kubernetes events for the reasons why members are
 * not in the quorum.
 */
export function findPodFailureCauses({ members }: AnalysisContext): DiagnosedProblem[] {
  const explanations = members.flatMap((member) => {
    if (isInQuorum(member) === true) return [];
    // Ignore an earlier crash if the server is running and has recovered. A server has recovered if
    // its log shows that it joined the cluster, or if its pod is ready and its quorum state is
    // unknown.
    const hasRecovered =
      member.log?.state === 'joined' || (member.ready === true && isInQuorum(member) === null);
    const fromContainers = !isMemberDown(member) && hasRecovered ? null : explainContainers(member);
    const fromEvents = member.ready === true ? null : explainEvents(member);
    const fromLog = explainLog(member, members.length);
    return (
      fromContainers ?? (fromLog?.follows ? (fromEvents ?? fromLog) : (fromLog ?? fromEvents)) ?? []
    );
  });
  return mergeFailureExplanationsByCode(explanations);
}

function explainEvents(member: EvaluatedMember): MemberFailureExplanation | null {
  const events = member.details.events.map(formatEvent);
  for (const { pattern, appliesTo, ...texts } of EVENT_RULES) {
    const summary = events.find((event) => pattern.test(event));
    if (summary !== undefined && appliesTo(member))
      return { ...texts, member: member.name, summary, evidence: [] };
  }
  return null;
}

/**
 * Explains which container failure keeps the server from running. The failing container is the
 * server's own, or an init container or native sidecar that must start before it.
 */
function explainContainers(member: EvaluatedMember): MemberFailureExplanation | null {
  const server = findServerContainerState(member);
  const blocker =
    server?.reason === 'PodInitializing' ? member.details.containers.find(isFailing) : undefined;
  if (blocker !== undefined)
    return explainContainer(member.name, blocker) ?? describeCrash(member.name, blocker);
  return server === undefined ? null : explainContainer(member.name, server);
}

const STARTING_REASONS = ['', 'ContainerCreating', 'PodInitializing'];

function isFailing({ role, isReady, reason, lastExit }: ContainerState): boolean {
  if (isReady || (role === 'init' && reason === 'Completed')) return false;
  return lastExit !== null || !STARTING_REASONS.includes(reason);
}

export function describeContainerState({
  name,
  isRunning,
  reason,
  lastExit,
}: ContainerState): string {
  const state = isRunning ? 'has restarted' : `is not running (${reason})`;
  const exit =
    lastExit === null ? '' : `; its last exit was ${lastExit.reason} with code ${lastExit.code}`;
  return `container ${name} ${state}${exit}`;
}

/**
 * Explains a failure that is visible in a container's status: a failed image pull, an OOM kill or a
 * start error. Returns null for other failures.
 */
function explainContainer(
  member: string,
  container: ContainerState,
): MemberFailureExplanation | null {
  const { name, reason, message, lastExit, memoryLimit } = container;
  const common = {
    member,
    summary: `In ${member}, ${describeContainerState(container)}.`,
    evidence: [],
  };
  if (/Image/.test(reason)) {
    return {
      ...common,
      code: 'image-pull-failed',
      title: `the image of container ${name} cannot be pulled`,
      cause: 'The image does not exist, or the node cannot reach or log in to its registry.',
      remedy: `Push the image, or correct its name or the imagePullSecrets. ${REPLACE_POD_ADVICE}`,
      evidence: message === '' ? [] : [message],
    };
  }
  if (reason === 'OOMKilled' || lastExit?.reason === 'OOMKilled') {
    return {
      ...common,
      code: 'oom-killed',
      title: `container ${name} ran out of memory (OOMKilled)`,
      cause:
        memoryLimit === null
          ? 'The container or its node ran out of memory.'
          : `The container needs more than its memory limit of ${memoryLimit}.`,
      remedy: `Raise resources.limits.memory, or lower the heap or cache size to about three quarters of the limit. ${REPLACE_POD_ADVICE}`,
    };
  }
  if (/^(?:Create|Run)Container/.test(reason) || lastExit?.reason === 'StartError') {
    return {
      ...common,
      code: 'container-start-failed',
      title: `container ${name} cannot be started`,
      cause: message || "The container runtime rejected the container's configuration.",
      remedy: `Correct the command, security context, Secret or ConfigMap that the container's error message names. ${REPLACE_POD_ADVICE}`,
    };
  }
  return null;
}

/**
 * Advice that follows every fix to the pod template. The user must delete the pods, because the
 * StatefulSet controller does not replace an unready pod when its template changes.
 */
const REPLACE_POD_ADVICE =
  'After a change to the template, delete the failing pods one at a time, lowest ordinal first, and wait until each has rejoined.';

function describeCrash(member: string, container: ContainerState): MemberFailureExplanation {
  return {
    member,
    code: 'init-container-failed',
    title: `container ${container.name} keeps exiting`,
    summary: `In ${member}, ${describeContainerState(container)}.`,
    cause: 'The server starts only after all init containers have succeeded.',
    remedy: `Fix the error that kubectl logs ${quoteShellArgument(member)} -c ${quoteShellArgument(container.name)} --previous shows. ${REPLACE_POD_ADVICE}`,
    evidence: [],
  };
}

/**
 * How long a pod must be unready before `diagnose` reports it. The grace period allows for the
 * initial delay of a readinessProbe.
 */
const UNREADY_GRACE_MS = 90_000;

/** Reports pods that Services do not route to although their server is running. */
export function findUnreadyPods({ members }: AnalysisContext): DiagnosedProblem[] {
  const unready = members.filter(
    (member) => member.ready === false && !isMemberDown(member) && !member.details.isTerminating,
  );
  const hasEndpoints = members.some(({ ready }) => ready === true);
  const severity = hasEndpoints ? 'warning' : 'critical';
  const impact = hasEndpoints ? '' : ', so the client Service has no endpoints';
  const sidecars = unready.flatMap((member): MemberFailureExplanation[] => {
    const { name, details } = member;
    const sidecar = details.containers.find(
      (container) => container.role === 'sidecar' && isFailing(container),
    );
    // A running quorum-probe sidecar is unready on purpose while its member is outside the quorum,
    // so that is not a sidecar failure.
    if (sidecar === undefined || (sidecar.isRunning && isInQuorum(member) !== true)) return [];
    const failure = explainContainer(name, sidecar) ?? describeCrash(name, sidecar);
    const cause =
      'A failing sidecar makes its pod unready, so Services send no clients to the running server.';
    return [
      { ...failure, code: 'sidecar-failing', severity, title: failure.title + impact, cause },
    ];
  });
  const names = unready
    .filter((member) => isInQuorum(member) === true && member.details.unreadyMs > UNREADY_GRACE_MS)
    .map(({ name }) => name)
    .filter((name) => !sidecars.some(({ member }) => member === name));
  if (names.length === 0) return mergeFailureExplanationsByCode(sidecars);
  return [
    ...mergeFailureExplanationsByCode(sidecars),
    createDiagnosedProblem({
      code: 'pod-not-ready',
      severity,
      members: names,
      headline: `${joinWithAnd(names)}: the readiness check fails${impact}`,
      summary: `The server in ${joinWithAnd(names)} is in the quorum, but its pod is not Ready.`,
      cause: 'A readiness probe or a readiness gate fails for a reason other than the quorum.',
      remedy: `Correct the check that kubectl describe pod ${quoteShellArgument(names[0] ?? 'POD')} shows as failing.`,
      evidence: [],
    }),
  ];
}
