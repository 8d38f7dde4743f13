import { isReadable } from '../../../../common/model/server-status.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import type { ContainerState } from '../../collect/collection.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { describeContainerState, findFailedDataServer, isContainerFailing } from '../containers.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findServerContainerState,
  isFailing,
  isInQuorum,
  isMemberDown,
  isMissedByLeader,
} from '../evaluate-member.ts';
import type { MemberFailureExplanation } from '../explanations.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { explainEvents } from './event-causes.ts';
import { explainExit, explainLog, isQuotedError, mergeExplanationsByQuote } from './log-causes.ts';
import { explainRestartLoop } from './restart-causes.ts';

/**
 * Searches the container states, server logs and Kubernetes events for the reasons why members are
 * not in the quorum, or keep restarting.
 */
export function findPodFailureCauses(context: AnalysisContext): DiagnosedProblem[] {
  const { members, namespace } = context;
  const explanations = members.flatMap((member) => {
    if (!isFailing(member, members)) return [];
    // Ignore an earlier crash if the server is running and has recovered. A server has recovered if
    // its log shows that it joined the cluster, or if its pod is ready and it is not known to be
    // out of the quorum.
    const seemsToWork = member.ready === true && isInQuorum(member) !== false;
    const hasRecovered = member.log?.state === 'joined' || seemsToWork;
    const fromContainers = !isMemberDown(member) && hasRecovered ? null : explainContainers(member);
    const fromEvents = seemsToWork ? null : explainEvents(member);
    // A pod on a lost node also stays Terminating, and the node is then the cause.
    if (member.details.isTerminating)
      return fromEvents?.code === 'node-not-ready'
        ? fromEvents
        : explainTermination(member, namespace);
    const fromLog = explainLog(member, members.length);
    const fromKubernetes =
      explainCpuThrottling(member) ??
      fromEvents ??
      explainPendingPod(member) ??
      explainSilentNode(member, members);
    const isLogConclusive =
      fromLog?.follows === false && (!isQuotedError(fromLog) || fromLog.certainty === 'confirmed');
    if (fromContainers !== null) return fromContainers;
    if (isLogConclusive) return fromLog;
    return fromKubernetes ?? explainReturnedCommand(member, fromLog) ?? fromLog ?? [];
  });
  const failures = [...explanations, ...members.flatMap(explainDataServer)];
  return mergeExplanationsByQuote([...failures, ...explainRestartLoops(context, failures)]);
}

function explainRestartLoops(
  { members, restartLoops, profile }: AnalysisContext,
  failures: readonly MemberFailureExplanation[],
): MemberFailureExplanation[] {
  return members.flatMap((member) => {
    const loop = restartLoops?.get(member.name);
    if (!loop || failures.some((one) => one.member === member.name && !one.follows)) return [];
    return explainRestartLoop(member, loop, explainContainer(member.name, loop.container), profile);
  });
}

/** A pod's separate data server is a server like the voter, so the same signatures explain its exit. */
function explainDataServer({
  name,
  details,
  dataLog,
}: EvaluatedMember): MemberFailureExplanation[] {
  const container = findFailedDataServer(details.containers);
  if (container === undefined || details.isTerminating) return [];
  const explanation = explainContainer(name, container) ?? explainExit(name, container, dataLog);
  return explanation === null ? [] : [explanation];
}

/** The words with which a server logs that it was told to stop, after which it may also exit with 0. */
const SIGNAL_RECEIVED = /\bSIG(?:TERM|INT)\b|received signal|requested shutdown/i;

function explainReturnedCommand(
  member: EvaluatedMember,
  fromLog: MemberFailureExplanation | null,
): MemberFailureExplanation | null {
  const { name, restarts, log } = member;
  const server = findServerContainerState(member);
  const hasReturned = server?.isRunning === false && server.lastExit?.reason === 'Completed';
  const hasOtherReason =
    fromLog?.follows === false || log?.tail?.some((line) => SIGNAL_RECEIVED.test(line));
  // A container ends before a server in its background could join or answer.
  const hasRun = log?.state === 'joined' || isReadable(member.server ?? undefined);
  if (!hasReturned || restarts === 0 || hasOtherReason || hasRun) return null;
  return {
    member: name,
    code: 'command-returns',
    certainty: 'suspected',
    title: `container ${server.name} keeps exiting with code 0, so its command returns`,
    summary: `In ${name}, ${describeContainerState(server)}.`,
    cause:
      'The start script probably starts the server in the background. A container ends as soon as its command returns.',
    steps: listCauseSteps('command-returns'),
    evidence: log?.tail ?? [],
  };
}

/** A scheduler that rejects a pod says so in an event and a condition, so this pod has had no scheduler. */
function explainPendingPod({
  name,
  phase,
  node,
  details,
}: EvaluatedMember): MemberFailureExplanation | null {
  if (phase !== 'Pending' || node !== null || details.areEventsUnread || details.events.length > 0)
    return null;
  const { scheduler } = details;
  const subject = scheduler === undefined ? 'its scheduler' : `the scheduler ${scheduler}`;
  return {
    member: name,
    code: 'scheduler-missing',
    certainty: 'suspected',
    title: `the pod has no node, and ${subject} has not handled it`,
    summary: `${name} is Pending, and no scheduler has placed or rejected it.`,
    cause: 'The scheduler that spec.schedulerName names is not installed or is not running.',
    steps: listCauseSteps('scheduler-missing'),
    evidence: scheduler === undefined ? [] : [`schedulerName: ${scheduler}`],
  };
}

/** Kubernetes shows a lost node as Ready for about 50 s, but neither the leader nor kubectl reaches it. */
function explainSilentNode(
  member: EvaluatedMember,
  members: readonly EvaluatedMember[],
): MemberFailureExplanation | null {
  const { name, node, isKubeletSilent, unread } = member;
  const isNodeRead = members.some((other) => other.node === node && other.reads.length > 0);
  if (!isKubeletSilent || isNodeRead || !isMissedByLeader(member, members)) return null;
  return {
    member: name,
    code: 'node-not-ready',
    certainty: 'suspected',
    title: `the pod's node ${node} does not answer`,
    summary: `Neither the leader nor kubectl gets an answer from ${name} on node ${node}.`,
    cause: 'The node is down or cut off. Kubernetes shows such a node as Ready for about 50 s.',
    steps: [
      ...listCauseSteps('node-not-ready'),
      createStep('note', 'Do not drain another node meanwhile.'),
    ],
    evidence: unread === null ? [] : [unread],
  };
}

function explainTermination(
  member: EvaluatedMember,
  namespace: AnalysisContext['namespace'],
): MemberFailureExplanation {
  const { name, details } = member;
  const common = { member: name, code: 'pod-terminating', evidence: [] };
  const pod = quoteShellArgument(name) + formatNamespaceFlag(namespace);
  const finalizers = joinWithAnd(details.finalizers ?? []);
  const hasExited = details.containers.every(({ isRunning }) => !isRunning);
  if (hasExited && finalizers !== '') {
    return {
      ...common,
      title: `the pod stays Terminating because of the finalizer ${finalizers}`,
      summary: `The containers of ${name} have exited, but the pod still has the finalizer ${finalizers}.`,
      cause: 'The StatefulSet cannot replace the pod until the finalizer has been removed.',
      steps: [
        createStep(
          'configure',
          `Repair the controller that owns the finalizer. If that controller no longer exists, remove the finalizer with kubectl edit pod ${pod}.`,
        ),
      ],
    };
  }
  return {
    ...common,
    certainty: 'suspected',
    title: 'the pod is Terminating',
    summary: `${name} was deleted, and the StatefulSet cannot replace it until it is gone.`,
    cause: hasExited
      ? 'The containers have exited. A finalizer, or a volume that cannot be unmounted, may keep the pod.'
      : 'The server is shutting down, a preStop hook delays it, or it is blocked by a stalled disk.',
    steps: listCauseSteps('pod-terminating', { POD: pod }),
  };
}

/**
 * A server counts as starved if it has reached its CPU limit in this share of the periods in which it
 * ran. A normal start can do that too, but not for 200 periods, which are 20 s by default.
 */
const STARVATION = { minShare: 0.8, minThrottledPeriods: 200 };

function explainCpuThrottling({
  name,
  details: { cpu },
}: EvaluatedMember): MemberFailureExplanation | null {
  if (cpu === undefined || cpu.throttledPeriods < STARVATION.minThrottledPeriods) return null;
  const share = cpu.throttledPeriods / cpu.periods;
  if (share < STARVATION.minShare) return null;
  return {
    member: name,
    code: 'cpu-throttled',
    certainty: 'suspected',
    title: `the CPU limit of ${cpu.limit} starves the server`,
    summary: `The server in ${name} has reached its CPU limit of ${cpu.limit} in ${Math.round(share * 100)} % of the periods in which it ran.`,
    cause: 'A throttled server starts slowly and misses the timeouts of its peers.',
    steps: listCauseSteps('cpu-throttled'),
    evidence: [`cpu.stat: nr_periods ${cpu.periods}, nr_throttled ${cpu.throttledPeriods}`],
  };
}

/**
 * Explains which container failure keeps the server from running. The failing container is the
 * server's own, or an init container or native sidecar that must start before it.
 */
function explainContainers(member: EvaluatedMember): MemberFailureExplanation | null {
  const server = findServerContainerState(member);
  const blocker =
    server?.reason === 'PodInitializing'
      ? member.details.containers.find(isContainerFailing)
      : undefined;
  if (blocker !== undefined)
    return explainContainer(member.name, blocker) ?? describeCrash(member.name, blocker);
  return server === undefined ? null : explainContainer(member.name, server);
}

/**
 * Explains a failure that is visible in a container's status: a failed image pull, an OOM kill or a
 * start error. Returns null for other failures.
 */
export function explainContainer(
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
      steps: listCauseSteps('image-pull-failed'),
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
      steps: listCauseSteps('oom-killed'),
    };
  }
  if (/^(?:Create|Run)Container/.test(reason) || lastExit?.reason === 'StartError') {
    return {
      ...common,
      code: 'container-start-failed',
      title: `container ${name} cannot be started`,
      cause: message || "The container runtime rejected the container's configuration.",
      steps: listCauseSteps('container-start-failed'),
    };
  }
  return null;
}

export function describeCrash(member: string, container: ContainerState): MemberFailureExplanation {
  return {
    member,
    code: 'init-container-failed',
    title: `container ${container.name} keeps exiting`,
    summary: `In ${member}, ${describeContainerState(container)}.`,
    cause: 'The server starts only after all init containers have succeeded.',
    steps: listCauseSteps('init-container-failed', {
      POD: quoteShellArgument(member),
      CONTAINER: quoteShellArgument(container.name),
    }),
    evidence: container.logTail ?? [],
  };
}
