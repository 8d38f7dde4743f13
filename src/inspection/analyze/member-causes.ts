import { groupBy } from '../../model/collections.ts';
import { quoteShellArgument } from '../../model/shell.ts';
import { computeMajorityThreshold } from '../../quorum/members/resolve-members.ts';
import { formatSockets } from '../../report/format.ts';
import { joinWithAnd } from '../../util/terminal.ts';
import { describeContainerState } from './containers.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  findServerContainerState,
  findSocketsOfHungServer,
  isMemberDown,
} from './evaluate-member.ts';
import { findReadinessFailure } from './event-causes.ts';
import type { DiagnosedProblem } from './schema.ts';

export function findDownMembers({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  const down = members.filter(isMemberDown);
  const [first] = down;
  if (first === undefined) return [];
  const names = down.map(({ name }) => name);
  return [
    createDiagnosedProblem({
      code: 'member-down',
      members: names,
      headline: `${joinWithAnd(names)} ${names.length === 1 ? 'is' : 'are'} not running`,
      summary: `${profile.title} is not running in ${joinWithAnd(names)}.`,
      evidence: down.map((member) => `${member.name}: ${describeDownMember(member)}`),
      ...explainDownMember(first, members),
    }),
  ];
}

/** Says what is known about a member that is down for an unknown reason. A restart never helps it. */
function explainDownMember(
  member: EvaluatedMember,
  members: readonly EvaluatedMember[],
): Pick<DiagnosedProblem, 'cause' | 'remedy'> {
  const server = findServerContainerState(member);
  if (member.phase === 'Absent') {
    const blocker = findCreationBlocker(member, members);
    return blocker === undefined
      ? {
          cause: 'The pod was deleted, and it is unknown why it has not been created again.',
          remedy: 'If the pod does not appear, read the events in kubectl describe statefulset.',
        }
      : {
          cause: `With OrderedReady, the controller creates the pod only after ${blocker.name} is Ready.`,
          remedy: `Repair ${blocker.name} first. The controller then creates the missing pods.`,
        };
  }
  if (server?.lastExit || server?.reason === 'CrashLoopBackOff') {
    return {
      cause: 'It is unknown why the server exits. Kubernetes already restarts it.',
      remedy: `Read the whole log with kubectl logs ${quoteShellArgument(member.name)} --previous. If the failure began with a change to the pod template or the configuration, revert that change.`,
    };
  }
  return server?.isRunning
    ? {
        cause:
          'The container runs, but it is unknown why the server does not listen. It may still be starting, or its start script may be waiting.',
        remedy: `Follow the log with kubectl logs ${quoteShellArgument(member.name)} -f. If the server uses other ports, set --ports.`,
      }
    : {
        cause: "The server's container has not started, and the reason is unknown.",
        remedy: `Read all events and conditions with kubectl describe pod ${quoteShellArgument(member.name)}.`,
      };
}

/** Returns the unready pod for which an OrderedReady StatefulSet would wait before it creates `missing`. */
function findCreationBlocker(
  missing: EvaluatedMember,
  members: readonly EvaluatedMember[],
): EvaluatedMember | undefined {
  return members.slice(0, members.indexOf(missing)).find(({ ready }) => ready === false);
}

/** A pod that is unready for a shorter time may only wait for its first readiness check. */
const DEADLOCK_GRACE_MS = 30_000;

/**
 * Reports a StatefulSet that waits for a running pod to become ready, while the pods that exist are
 * too few for a quorum.
 */
export function findOrderedStartDeadlock({
  members,
  profile,
}: AnalysisContext): DiagnosedProblem[] {
  const missing = members.filter(({ phase }) => phase === 'Absent');
  const [first] = missing;
  const blocker = first && findCreationBlocker(first, members);
  const isWaitingForPeers =
    blocker?.report?.findings.some(({ code }) => code === 'no-quorum') === true &&
    blocker.details.unreadyMs > DEADLOCK_GRACE_MS &&
    blocker.details.containers.every(({ role, isRunning }) => isRunning || role === 'init');
  const areTooFew = members.length - missing.length < computeMajorityThreshold(members.length);
  if (blocker === undefined || !isWaitingForPeers || !areTooFew) return [];
  const names = missing.map(({ name }) => name);
  const failure = findReadinessFailure(blocker);
  return [
    createDiagnosedProblem({
      code: 'ordered-start-deadlock',
      certainty: 'suspected',
      members: names,
      headline: `${blocker.name} cannot become ready without a quorum, so ${joinWithAnd(names)} ${names.length === 1 ? 'is' : 'are'} never created`,
      summary: `${profile.title} runs in ${blocker.name}, but the pod is not Ready, and the StatefulSet waits for it.`,
      cause:
        'The readiness check needs a quorum, but with podManagementPolicy OrderedReady, the next pod is created only after this one is Ready.',
      remedy:
        'Use a readiness check that passes without a quorum, such as tcpSocket, and delete the unready pod. Or set podManagementPolicy: Parallel with updateStrategy OnDelete. Because the policy is immutable, first delete the StatefulSet with --cascade=orphan.',
      evidence: failure === null ? [] : [`${blocker.name}: ${failure}`],
    }),
  ];
}

/** Reports running members that the StatefulSet has released because their labels have changed. */
export function findReleasedPods({ members }: AnalysisContext): DiagnosedProblem[] {
  return members.flatMap(({ name, details: { missingLabels } }) => {
    if (missingLabels === undefined) return [];
    const labels = missingLabels.map(quoteShellArgument).join(' ');
    return createDiagnosedProblem({
      code: 'pod-not-selected',
      severity: 'warning',
      members: [name],
      headline: `${name} exists, but lacks the label ${joinWithAnd(missingLabels)} that its StatefulSet selects`,
      summary: `The StatefulSet no longer manages ${name}, and cannot create another pod with that name.`,
      cause:
        'A label of the pod was removed or changed. Services and budgets that select the label have lost the pod too, so its DNS name may be gone.',
      remedy: `Run kubectl label pod ${quoteShellArgument(name)} --overwrite ${labels}, and restart no member until then.`,
      evidence: [],
    });
  });
}

function describeDownMember(member: EvaluatedMember): string {
  const { phase, restarts, report, details } = member;
  if (phase === 'Absent') return 'the pod does not exist';
  const server = findServerContainerState(member);
  return [
    `the pod is ${details.isTerminating ? 'Terminating' : phase} (restarts: ${restarts})`,
    ...(server && (!server.isRunning || server.lastExit) ? [describeContainerState(server)] : []),
    ...(report === null ? [] : ['the server is not listening on any of its expected ports']),
  ].join('; ');
}

export function findHungMembers({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  return members.flatMap((member) => {
    const sockets = findSocketsOfHungServer(member, profile);
    if (sockets.length === 0) return [];
    const { name } = member;
    return createDiagnosedProblem({
      code: 'hung',
      members: [name],
      headline: `${name} is hung`,
      summary: `The server in ${name} does not read from its sockets. Received data stayed queued between two snapshots of the sockets.`,
      evidence: formatSockets(sockets).map((row) => `${name}: ${row}`),
      cause:
        'The process is stopped, starved of CPU, in a long garbage collection, or waiting for a disk.',
      remedy: `Check the CPU throttling, memory and disk of ${name}, and take a thread dump. If the server does not recover, delete the pod.`,
    });
  });
}

/**
 * Short descriptions of common problems, by problem code, for the first line of the `diagnose`
 * output. Other problems use the first sentence of their summary.
 */
const HEADLINES: Readonly<Record<string, (members: string, cause: string) => string>> = {
  'quorum-at-risk': (_, cause) => getFirstSentence(cause),
  'mesh-refuses-peers': (_, cause) =>
    `the service mesh rejects connections between members: ${getFirstSentence(cause)}`,
  'mesh-loopback-delivery': (members) => `the mesh delivers peer traffic to loopback on ${members}`,
  'loopback-only-listener': (members) =>
    `the server on ${members} listens for peers only on a loopback address`,
  'client-port-closed': (members) => `the client port is closed on ${members}`,
  'peer-port-closed': (members) => `a port that peers need is closed on ${members}`,
  'no-quorum': (members) => `${members} cannot join a quorum`,
  'stalled-link': (members) => `connections of ${members} are stalled`,
  'peer-connecting': (members) => `connection attempts of ${members} get no response`,
  'srvr-disagrees': (members) =>
    `the status that the server on ${members} reports is inconsistent with its TCP connections`,
};

function getFirstSentence(text: string): string {
  const [first = text] = text.split(/\.(?: |$)/);
  return first.replace(/^(?:The|There|This|No|An?) /, (article) => article.toLowerCase());
}

/**
 * Merges the problems that were found on individual running members, so that each problem code,
 * such as `no-quorum`, is reported once with all affected members.
 */
export function groupMemberProblemsByCode(
  { members }: AnalysisContext,
  down: ReadonlySet<string>,
): DiagnosedProblem[] {
  const all = members
    .filter(({ name }) => !down.has(name))
    .flatMap(({ name, report }) => (report?.findings ?? []).map((finding) => ({ finding, name })));
  return [...groupBy(all, ({ finding }) => finding.code)].flatMap(([code, group]) => {
    const [first] = group;
    if (first === undefined) return [];
    const names = [...new Set(group.map(({ name }) => name))];
    const { severity, summary, cause, remedy } = first.finding;
    // One sidecar cannot know that every other member rejects work too.
    const isOutage = code === 'server-rejects-work' && names.length === members.length;
    const others = names.length === 1 ? '' : ` The same applies to ${joinWithAnd(names.slice(1))}.`;
    return createDiagnosedProblem({
      code,
      severity: isOutage ? 'critical' : severity,
      certainty: group.every(({ finding }) => finding.certainty === 'confirmed')
        ? 'confirmed'
        : 'suspected',
      members: names,
      headline:
        HEADLINES[code]?.(joinWithAnd(names), cause) ??
        `${first.name}: ${getFirstSentence(summary)}`,
      summary: `${first.name}: ${summary}${others}`,
      cause,
      remedy,
      evidence: group.flatMap(({ finding, name }) =>
        finding.evidence.map((row) => `${name}: ${row}`),
      ),
    });
  });
}

/**
 * Reports failures that only a member's quorum-probe sidecar has detected. The sidecar watches
 * continuously, whereas `diagnose` takes only two socket snapshots and can miss a fault.
 */
export function findFailuresReportedBySidecars(
  members: readonly EvaluatedMember[],
  explained: ReadonlySet<string>,
): DiagnosedProblem[] {
  const broken = members.filter(
    ({ name, probe }) => probe?.verdict === 'broken' && !explained.has(name),
  );
  if (broken.length === 0) return [];
  const names = broken.map(({ name }) => name);
  const report = `quorum-probe sidecar of ${joinWithAnd(names)} reports its member as broken`;
  return [
    createDiagnosedProblem({
      code: 'reported-broken',
      certainty: 'suspected',
      members: names,
      headline: `the ${report}`,
      summary: `The ${report}, but diagnose found no cause in the pods' sockets.`,
      evidence: broken.map(
        ({ name, probe }) =>
          `${name}: the quorum-probe sidecar reports the role ${probe?.role ?? 'unknown'}, ${probe?.inQuorum === true ? '' : 'not '}in the quorum, at ${probe?.at ?? 'an unknown time'}`,
      ),
      cause:
        'The quorum-probe sidecar watches continuously and may have detected a fault that the two socket snapshots of diagnose miss, such as a silent peer. Its report may also be a few seconds old.',
      remedy: `Run kubectl port-forward pod/${quoteShellArgument(names[0] ?? 'POD')} 4888 and read the findings at http://localhost:4888. Run diagnose again after ten seconds.`,
    }),
  ];
}
