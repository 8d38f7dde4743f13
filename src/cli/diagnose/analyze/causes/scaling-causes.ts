/** Finds a StatefulSet whose replicas were changed without the servers' voter list. */

import { getFirstDnsLabel } from '../../../../common/model/member-names.ts';
import { createStep, type Step } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { CLI_RULES } from '../../../../systems/cli.ts';
import type { CollectedPod } from '../../collect/collection.ts';
import { formatVoters, includesMember } from '../../collect/member-lists.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { hasExitedWithError } from '../containers.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  findServerContainerState,
  isInQuorum,
  isLeader,
} from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { listNames, RESIZE_GUIDE } from './membership-causes.ts';

/**
 * Returns true if the server itself misses voters: it does not serve, or it keeps dialing them. A sidecar
 * that expects more members than there are pods is then right, and not merely outdated.
 */
export function missesVoters({ server, report, sidecarFindings = [] }: CollectedPod): boolean {
  return (
    (server?.status.state ?? report?.fault) === 'not-serving' ||
    sidecarFindings.some(({ code }) => code === 'peer-connecting')
  );
}

/**
 * Reports members that are still configured as voters although a scale-down of the StatefulSet
 * removes their pods.
 */
export function findScaledDownVoters(context: AnalysisContext): DiagnosedProblem[] {
  const { members, hasQuorum } = context;
  const remaining = members.filter(({ isSurplus }) => !isSurplus);
  const lists = remaining.flatMap(({ list }) => list ?? []);
  // The list of a single follower may be wrong, so it does not prove a scale-down.
  const isVoter = (name: string): boolean =>
    remaining.some((member) => isLeader(member) && member.list?.voters.includes(name)) ||
    lists.filter(({ voters }) => voters.includes(name)).length * 2 > lists.length;
  const removed = listNames(members.filter(({ name, isSurplus }) => isSurplus && isVoter(name)));
  const [first] = removed;
  if (first === undefined) return [];
  const replicas = remaining.length;
  const evidence = [...new Set(lists.map((list) => `voters: ${formatVoters(list)}`))];
  const unstarted = removed.length === 1 ? adviseUnstartedVoter(first, remaining, context) : null;
  if (unstarted !== null)
    return [
      createDiagnosedProblem({
        code: 'voter-never-started',
        severity: hasQuorum ? 'warning' : 'critical',
        certainty: 'suspected',
        members: removed,
        headline: `${first} is a voter, but it has no pod and seems never to have started`,
        summary: `The voter list includes ${first}, but neither the ${replicas} replicas nor the configured members do. It counts as a failed voter.`,
        cause: 'The member was registered, and the expansion was not completed.',
        steps: unstarted,
        evidence,
      }),
    ];
  return [
    createDiagnosedProblem({
      code: 'scaled-below-voters',
      severity: hasQuorum ? 'warning' : 'critical',
      certainty: lists.some(({ source }) => source === 'server') ? 'confirmed' : 'suspected',
      members: removed,
      headline: `replicas is ${replicas}, but the voter list still includes ${joinWithAnd(removed)}`,
      summary:
        'The StatefulSet was scaled to fewer replicas than there are configured voters, so the removed pods count as failed voters.',
      cause:
        "kubectl scale does not change the servers' voter list. Pods whose readiness comes from quorum-probe may also stay ready without a quorum, because the sidecar expects the missing pods to return.",
      steps:
        adviseRemoval(removed, remaining, context) ??
        adviseScalingUp(first, replicas, removed.length, context),
      evidence,
    }),
  ];
}

/** Returns null unless the configuration lacks the voter. A scale-up alone would then start a pod that exits. */
function adviseUnstartedVoter(
  name: string,
  remaining: readonly EvaluatedMember[],
  context: AnalysisContext,
): Step[] | null {
  const configured = remaining.flatMap(({ configuredMembers }) =>
    (configuredMembers ?? []).flatMap(({ hosts }) => hosts.map(getFirstDnsLabel)),
  );
  const pod = remaining.find(isLeader) ?? remaining.find(isInQuorum) ?? remaining[0];
  const hasPod = context.members.some((one) => one.name === name && one.phase !== 'Absent');
  if (!pod || hasPod || !configured.includes(pod.name) || configured.includes(name)) return null;
  const exec = formatExec(pod, context);
  const replicas = remaining.length + 1;
  const scale = createStep('restart', `Then scale the StatefulSet to ${replicas} replicas.`);
  const scaling = addScalingCommand([scale], name, replicas, context);
  return (
    CLI_RULES.get(context.profile.name)?.listUnstartedVoterSteps?.({ name, exec, scaling }) ?? null
  );
}

function formatExec(pod: EvaluatedMember, { namespace }: AnalysisContext): string {
  const container = findServerContainerState(pod)?.name;
  return `kubectl exec ${quoteShellArgument(pod.name)}${formatNamespaceFlag(namespace)}${container ? ` -c ${quoteShellArgument(container)}` : ''} --`;
}

/** Fewer voters tolerate no failure, so such a scale-down is probably a mistake. */
const MIN_REMAINING_VOTERS = 3;

/**
 * Returns null unless a quorum can remove the voter at run time. Scaling up would then not help, because an
 * operator that has failed to remove the voter fails again at the next scale-down.
 */
function adviseRemoval(
  removed: readonly string[],
  remaining: readonly EvaluatedMember[],
  context: AnalysisContext,
): Step[] | null {
  const { hasQuorum, members, profile } = context;
  const leader = remaining.find((one) => isLeader(one) && one.server?.isMemberListDynamic);
  const voters = remaining.filter(({ name }) => leader?.list?.voters.includes(name));
  const name = members.findLast(
    (one) => removed.includes(one.name) && one.phase === 'Absent',
  )?.name;
  const clientPort = profile.ports.find(({ role }) => role === 'client')?.ports[0];
  if (!hasQuorum || !leader || !name || !clientPort || voters.length < MIN_REMAINING_VOTERS)
    return null;
  const removal = CLI_RULES.get(profile.name)?.createVoterRemoval?.({
    name,
    exec: formatExec(leader, context),
    clientPort,
  });
  const next = `Then run diagnose again. If the scale-down was a mistake, restore ${remaining.length + removed.length} replicas instead.`;
  return removal ? [removal, createStep('note', next)] : null;
}

/** Reports the last pods of a StatefulSet if no member list includes them and their servers exit. */
export function findUnlistedPods(context: AnalysisContext): DiagnosedProblem[] {
  const { members } = context;
  const lists = members.flatMap(({ list }) => list ?? []);
  const size =
    members.findLastIndex(({ name }) => lists.some((list) => includesMember(list, name))) + 1;
  const added = members.slice(size);
  const exiting = added.find(({ details }) =>
    details.containers.some((one) => one.role === 'server' && hasExitedWithError(one)),
  );
  // A scale-down is harmless only if none of these pods can be a voter under another name.
  const mayVote =
    lists.some(({ externalVoters }) => externalVoters > 0) ||
    added.some((member) => isInQuorum(member) !== false);
  const isOneSet = new Set(members.map(({ name }) => removeOrdinal(name))).size === 1;
  if (size === 0 || exiting === undefined || exiting.isSurplus || mayVote || !isOneSet) return [];
  if (!hasGrown(exiting, context)) return [];
  const names = listNames(added);
  return [
    createDiagnosedProblem({
      code: 'scaled-beyond-voters',
      certainty: 'suspected',
      members: names,
      headline: `replicas is ${members.length}, but the member list does not include ${joinWithAnd(names)}`,
      summary: `The StatefulSet was scaled to more replicas than the servers' member list has, and the server in ${exiting.name} exits.`,
      cause: "kubectl scale does not change the servers' member list.",
      steps: adviseScaling('scaled-beyond-voters', exiting.name, size, context),
      evidence: [...new Set(lists.map((list) => `voters: ${formatVoters(list)}`))],
    }),
  ];
}

/**
 * Returns true if a list that only a person edits lacks the pod. A list that the servers maintain proves
 * no scale-up, because it also drops a member that has left or was removed.
 */
function hasGrown(added: EvaluatedMember, { members, profile }: AnalysisContext): boolean {
  const isDynamic =
    profile.quorum.kind !== 'hub' || members.some(({ server }) => server?.isMemberListDynamic);
  if (!isDynamic) return true;
  const configured = added.configuredMembers?.flatMap(({ hosts }) => hosts.map(getFirstDnsLabel));
  return configured?.includes(members[0]?.name ?? '') === true && !configured.includes(added.name);
}

/** The removed pods return without data if their volumes are gone, and must then not return together. */
function adviseScalingUp(
  pod: string,
  replicas: number,
  missing: number,
  context: AnalysisContext,
): Step[] {
  const scaleBy = (count: number) =>
    adviseScaling('scaled-below-voters', pod, replicas + count, context);
  if (context.hasQuorum || missing === 1) return scaleBy(missing);
  const caution =
    'back up the remaining members, and add one replica at a time, because members without data could form a majority.';
  return context.hasPersistentVolumes
    ? [
        createStep('check', `If kubectl get pvc lacks the claims of the removed pods, ${caution}`),
        ...scaleBy(missing),
      ]
    : [createStep('back-up', `The pods have no persistent volume, so ${caution}`), ...scaleBy(1)];
}

function adviseScaling(
  code: 'scaled-below-voters' | 'scaled-beyond-voters',
  pod: string,
  replicas: number,
  context: AnalysisContext,
): Step[] {
  return addScalingCommand(
    listCauseSteps(code, { SIZE: String(replicas) }),
    pod,
    replicas,
    context,
  );
}

function addScalingCommand(
  steps: readonly Step[],
  pod: string,
  replicas: number,
  { namespace, owner }: AnalysisContext,
): Step[] {
  const guide = createStep('note', `See ${RESIZE_GUIDE}.`);
  if (owner?.kind === 'operator')
    return [
      ...steps,
      guide,
      createStep(
        'note',
        `Set the replicas in ${owner.name}, because its operator would undo a change to the StatefulSet.`,
      ),
    ];
  if (owner?.kind === 'gitops')
    return [
      ...steps,
      guide,
      createStep(
        'note',
        `Set the replicas in Git and let ${owner.name} apply them, because it would undo a change to the StatefulSet.`,
      ),
    ];
  const target = `statefulset/${removeOrdinal(pod)}`;
  const commands = [
    `kubectl scale ${quoteShellArgument(target)} --replicas=${replicas}${formatNamespaceFlag(namespace)}`,
  ];
  return [...steps.map((step) => ({ ...step, commands })), guide];
}

function removeOrdinal(pod: string): string {
  return pod.replace(/-\d+$/, '');
}
