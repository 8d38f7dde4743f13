/** Finds members whose server is not running, or whose pod the StatefulSet does not create or manage. */

import { getStopRequirements } from '../../../../agent/evidence/server/stop-requirements.ts';
import { getMajority } from '../../../../agent/quorum/ensemble/voter-list.ts';
import { computeMajorityThreshold } from '../../../../agent/quorum/members/resolve-members.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { describeContainerState } from '../containers.ts';
import {
  type AnalysisContext,
  type CauseContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  findServerContainerState,
  isMemberDown,
} from '../evaluate-member.ts';
import { listProxyPorts } from '../member-findings.ts';
import { collectMembers } from '../ranking.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { findReadinessFailure } from './event-causes.ts';

export function findDownMembers(context: AnalysisContext): DiagnosedProblem[] {
  const { members, profile } = context;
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
      ...explainDownMember(first, context),
    }),
  ];
}

/**
 * Reports running voters that are a majority but form no quorum. The stopped members then do not
 * explain the outage, although their stop may have started it.
 */
export function findFailingMajority(context: CauseContext): DiagnosedProblem[] {
  const { members, profile, hasQuorum, voterList, podCauses } = context;
  // If the vote does not cover the data, a majority also fails while a part of the data is missing.
  const isMajorityEnough = getStopRequirements(profile).dataCheck === 'vote';
  const down = members.filter(isMemberDown).map(({ name }) => name);
  if (hasQuorum || !isMajorityEnough || down.length === 0 || !voterList || voterList.weights)
    return [];
  const explained = collectMembers(podCauses.filter(({ follows }) => !follows));
  const running = members.filter(
    ({ name, server }) =>
      server?.state === 'not-serving' && voterList.voters.includes(name) && !explained.has(name),
  );
  if (running.length < getMajority(voterList)) return [];
  const names = running.map(({ name }) => name);
  const rules = new Set(
    running
      .flatMap((member) => listProxyPorts(member, profile))
      .flatMap((port) => port?.sending.rule ?? [])
      .map(({ namespace, name }) => `DestinationRule ${namespace}/${name}`),
  );
  const rule = joinWithAnd([...rules]);
  const ruleAdvice =
    rule === ''
      ? []
      : [
          createStep(
            'note',
            `Start with tls.mode in ${rule}, which must be ISTIO_MUTUAL if the members require mutual TLS.`,
          ),
        ];
  return [
    createDiagnosedProblem({
      code: 'majority-without-quorum',
      certainty: 'suspected',
      members: names,
      headline: `${joinWithAnd(names)} run and are a majority, but form no quorum${rule === '' ? '' : `; ${rule} sets their TLS mode`}`,
      summary: `${joinWithAnd(names)} are enough for a quorum, so the absence of ${joinWithAnd(down)} does not explain the outage.`,
      cause: 'An election is in progress, or new connections between the running members fail.',
      steps: [...listCauseSteps('majority-without-quorum'), ...ruleAdvice],
      evidence: running.map(({ name, server }) => `${name}: ${server?.reason}`),
    }),
  ];
}

/** Says what is known about a member that is down for an unknown reason. A restart never helps it. */
function explainDownMember(
  member: EvaluatedMember,
  context: AnalysisContext,
): Pick<DiagnosedProblem, 'cause' | 'steps'> {
  const server = findServerContainerState(member);
  if (member.phase === 'Absent') {
    const blocker = findCreationBlocker(member, context);
    return blocker === undefined
      ? {
          cause: 'The pod was deleted, and it is unknown why it has not been created again.',
          steps: [
            createStep(
              'check',
              'If the pod does not appear, read the events in kubectl describe statefulset.',
            ),
          ],
        }
      : {
          cause: `With OrderedReady, the controller creates the pod only after ${blocker.name} is Ready.`,
          steps: [
            createStep(
              'check',
              `Repair ${blocker.name} first. The controller then creates the missing pods.`,
            ),
          ],
        };
  }
  if (server?.lastExit || server?.reason === 'CrashLoopBackOff') {
    return {
      cause: 'It is unknown why the server exits. Kubernetes already restarts it.',
      steps: [
        createStep(
          'check',
          `Read the whole log with kubectl logs ${quoteShellArgument(member.name)} --previous. If the failure began with a change to the pod template or the configuration, revert that change.`,
        ),
      ],
    };
  }
  return server?.isRunning
    ? {
        cause:
          'The container runs, but it is unknown why the server does not listen. It may still be starting, or its start script may be waiting.',
        steps: [
          createStep(
            'check',
            `Follow the log with kubectl logs ${quoteShellArgument(member.name)} -f. If the server uses other ports, set --ports.`,
          ),
        ],
      }
    : {
        cause: "The server's container has not started, and the reason is unknown.",
        steps: listCauseSteps('member-down', { POD: quoteShellArgument(member.name) }),
      };
}

/** Returns the unready pod for which an OrderedReady StatefulSet would wait before it creates `missing`. */
function findCreationBlocker(
  missing: EvaluatedMember,
  { members, isParallel }: AnalysisContext,
): EvaluatedMember | undefined {
  if (isParallel) return undefined;
  return members.slice(0, members.indexOf(missing)).find(({ ready }) => ready === false);
}

/** A pod that is unready for a shorter time may only wait for its first readiness check. */
const DEADLOCK_GRACE_MS = 30_000;

/**
 * Reports a StatefulSet that waits for a running pod to become ready, while the pods that exist are
 * too few for a quorum.
 */
export function findOrderedStartDeadlock(context: AnalysisContext): DiagnosedProblem[] {
  const { members, profile } = context;
  const missing = members.filter(({ phase }) => phase === 'Absent');
  const [first] = missing;
  const blocker = first && findCreationBlocker(first, context);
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
      summary: `${profile.title} runs in ${blocker.name}, but the pod is not Ready, and the StatefulSet waits for it because of OrderedReady.`,
      cause:
        'The readiness check needs a quorum, but with podManagementPolicy OrderedReady, the next pod is created only after this one is Ready.',
      steps: listCauseSteps('ordered-start-deadlock', { POD: blocker.name }).map((step) =>
        step.action === 'restart' ? { ...step, pods: [blocker.name] } : step,
      ),
      evidence: failure === null ? [] : [`${blocker.name}: ${failure}`],
    }),
  ];
}

/** Reports running members that the StatefulSet has released because their labels have changed. */
export function findReleasedPods({ members, namespace }: AnalysisContext): DiagnosedProblem[] {
  return members.flatMap(({ name, details: { missingLabels } }) => {
    if (missingLabels === undefined) return [];
    const labels = missingLabels.map(quoteShellArgument).join(' ');
    return createDiagnosedProblem({
      code: 'pod-not-selected',
      members: [name],
      headline: `${name} exists, but lacks the label ${joinWithAnd(missingLabels)} that its StatefulSet selects`,
      summary: `The StatefulSet no longer manages ${name}, and cannot create another pod with that name.`,
      cause:
        'A label of the pod was removed or changed. Services and budgets that select the label have lost the pod too, so its DNS name may be gone.',
      steps: listCauseSteps('pod-not-selected', {
        POD: quoteShellArgument(name),
        LABELS: labels + formatNamespaceFlag(namespace),
      }),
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
