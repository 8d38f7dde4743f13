import {
  findSplitBrainRisk,
  type SplitBrainRisk,
} from '../../../../agent/quorum/ensemble/split-brain.ts';
import { computeMajorityThreshold } from '../../../../agent/quorum/members/resolve-members.ts';
import { getQuorumPort } from '../../../../common/model/profile.ts';
import { formatPodDeletion } from '../../../../common/problems/restart-steps.ts';
import { addRequirement, createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { formatVoters, includesMember, type MemberList } from '../../collect/member-lists.ts';
import { listCauseSteps, RESTORE_VOTER_LIST } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
  isLeader,
  isMemberDown,
} from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

export const RESIZE_GUIDE = 'deploy/OPERATIONS.md#resizing';

type MemberWithList = EvaluatedMember & { readonly list: MemberList };

/**
 * Reports a split brain or the risk of a split brain. The risk exists if the members' voter lists
 * allow two separate majorities.
 */
export function findSplitBrain(context: AnalysisContext): DiagnosedProblem[] {
  const byLeader = groupByLeader(context);
  const sides = byLeader.length > 1 ? byLeader : groupByClusterId(context);
  if (sides.length < 2) return findUnsafeVoterLists(context);
  return [
    createDiagnosedProblem({
      code: 'split-brain',
      members: sides.flatMap(({ members }) => members),
      headline: `Split brain: ${sides.map(({ description }) => description).join(', while ')}; stop all clients, and back up both sides`,
      summary:
        'Each side of the split brain accepts writes independently, so their data is diverging.',
      cause:
        byLeader.length > 1
          ? 'The members have different voter lists, so each side of the split brain has a majority according to its own list.'
          : 'The groups of members were bootstrapped as separate clusters and have different cluster IDs.',
      steps: [
        ...listCauseSteps('split-brain', {
          GUIDE: context.profile.advice.replacementGuide ?? null,
        }),
        createStep(
          'note',
          'The runbook section QuorumTwoLeaders says more (quorum-probe explain QuorumTwoLeaders).',
        ),
      ],
      evidence: describeVoterLists(listMembersWithOwnList(context)),
    }),
  ];
}

interface SplitBrainSide {
  readonly members: readonly string[];
  readonly description: string;
}

/**
 * Returns the sides of a possible split brain. Each side consists of a leader that has a quorum
 * according to its own voter list, and of that leader's followers.
 */
function groupByLeader({ members, profile }: AnalysisContext): SplitBrainSide[] {
  const role = getQuorumPort(profile)?.role;
  const sides = members.filter(isLeader).map(({ name }) => {
    const followers = members
      .filter(
        ({ report }) =>
          report?.inQuorum === true &&
          report.links.some(
            (link) => link.role === role && link.peer === name && link.state === 'up',
          ),
      )
      .map((follower) => follower.name);
    return {
      members: [name, ...followers],
      description: `${name} leads ${joinWithAnd(followers) || 'alone'}`,
    };
  });
  // Two leaders with the same voter list are not a split brain. They only show that an election
  // happened while `diagnose` was reading the pods.
  const lists = new Set(members.filter(isLeader).map(({ list }) => list && formatVoters(list)));
  const names = sides.flatMap((side) => side.members);
  return lists.size > 1 && new Set(names).size === names.length ? sides : [];
}

function groupByClusterId({ members }: AnalysisContext): SplitBrainSide[] {
  const serving = members.filter(
    ({ server }) => server?.state === 'serving' && server.clusterId !== null,
  );
  return [...Map.groupBy(serving, ({ server }) => server?.clusterId)].map(([id, group]) => ({
    members: listNames(group),
    description: `cluster ${id} has ${joinWithAnd(listNames(group))}`,
  }));
}

function findUnsafeVoterLists(context: AnalysisContext): DiagnosedProblem[] {
  const members = listMembersWithOwnList(context).filter(({ list }) => list.externalVoters === 0);
  const risk = findRiskInLists(members);
  if (risk === null) return [];
  const [first, second] = risk.majorities.map((majority) => `{${majority.join(', ')}}`);
  return [
    createDiagnosedProblem({
      code: 'split-brain-risk',
      certainty: members.every(({ list }) => list.source === 'server') ? 'confirmed' : 'suspected',
      members: listNames(members),
      headline: `split-brain risk: ${first} and ${second} can each elect a leader`,
      summary:
        'The voter lists allow two disjoint majorities. The next election can lose acknowledged writes.',
      cause: 'More than one voter was added or removed in a single step.',
      steps: [
        createStep('configure', 'Do not restart the leader. Apply the previous manifest.'),
        createStep('restart', 'Delete the pods that still have the new list one at a time.'),
        createStep('configure', `Then add or remove one voter at a time (${RESIZE_GUIDE}).`),
      ],
      evidence: describeVoterLists(members),
    }),
  ];
}

/**
 * Reports members that are out of the quorum and have another voter list than the working majority,
 * if the majority's list matches the StatefulSet's pods. In a resize, it is the other way around.
 */
export function findMembersWithWrongList(context: AnalysisContext): DiagnosedProblem[] {
  const members = listMembersWithOwnList(context);
  const pods = listNames(context.members.filter(({ isSurplus }) => !isSurplus));
  const isRight = ({ list }: MemberWithList): boolean =>
    list.externalVoters === 0 &&
    list.voters.length + list.observers.length === pods.length &&
    pods.every((name) => includesMember(list, name));
  const wrong = members.filter((member) => !isRight(member));
  if (!context.hasQuorum || wrong.length === 0 || wrong.some((one) => isInQuorum(one) !== false))
    return [];
  const names = joinWithAnd(listNames(wrong));
  const unknownVoters = listNames(context.members.filter(({ isSurplus }) => isSurplus));
  return [
    createDiagnosedProblem({
      code: 'voter-lists-differ',
      certainty: wrong.every(({ list }) => list.source === 'server') ? 'confirmed' : 'suspected',
      members: [...listNames(wrong), ...unknownVoters],
      headline: `the voter list of ${names} differs from the majority's`,
      summary: `The working members agree on the voters, but the list of ${names} differs.`,
      cause: 'A member cannot join a leader whose followers are no majority by its own list.',
      steps: [
        createStep(
          'change-setting',
          `Correct ${context.profile.advice.memberList} for ${names}. Do not scale the StatefulSet or roll this list out to the other members.`,
          { pods: [] },
        ),
        createStep('restart', `Restart only ${names}.`),
      ],
      evidence: describeVoterLists([...wrong, ...members.filter(isRight)]),
    }),
  ];
}

/**
 * Reports members that have different voter lists, which means that adding or removing a voter is
 * unfinished. If the updated members cannot join the leader, the remedy explains how to unblock
 * them.
 */
export function findDifferingVoterLists(context: AnalysisContext): DiagnosedProblem[] {
  const members = listMembersWithOwnList(context);
  if (new Set(members.map(({ list }) => formatVoters(list))).size < 2) return [];
  const unfinished = createDiagnosedProblem({
    code: 'voter-lists-differ',
    severity: 'warning',
    members: listNames(members),
    headline: 'the members have different voter lists',
    summary: 'The members disagree about which servers are voting members.',
    cause:
      'A voter was added or removed, but some servers still use the old voter list because they read it only at startup.',
    steps: [...listCauseSteps('voter-lists-differ'), createStep('note', `See ${RESIZE_GUIDE}.`)],
    evidence: describeVoterLists(members),
  });
  const working = members.filter((member) => isInQuorum(member) === true);
  const blocked = members.filter(
    (member) => isInQuorum(member) === false && working.length * 2 <= member.list.voters.length,
  );
  // The advice below is to delete the pod of a working member. That is safe only if every other
  // member is running and can take part in the election.
  const canAllVote =
    !context.members.some(isMemberDown) && blocked.every((one) => isConnectedToAny(one, working));
  const outdated = findOutdatedMemberToRestart(members, working);
  if (outdated === undefined || blocked.length === 0 || !canAllVote) return [unfinished];
  const deletion = formatPodDeletion(outdated.name, context.namespace ?? null);
  return [
    {
      ...unfinished,
      headline: `the resize is stuck: ${joinWithAnd(listNames(blocked))} cannot join a leader that has the old voter list`,
      cause:
        'The leader and its followers are not a majority of the new voter list, so the updated members do not accept the leader. If pod readiness depends on the quorum, a rolling update waits for those members indefinitely.',
      steps: [
        ...addRequirement('quorum', [
          createStep(
            'restart',
            `If the resize stays stuck for more than a minute, delete ${outdated.name}, so that this ${isLeader(outdated) ? 'leader' : 'follower'} restarts with the new voter list. Writes pause until the next election is over.`,
            { pods: [outdated.name], commands: [deletion] },
          ),
          createStep(
            'check',
            `Then run diagnose again, because that election can leave the resize stuck once more. For future resizes, follow ${RESIZE_GUIDE}.`,
          ),
        ]),
        ...RESTORE_VOTER_LIST,
      ],
    },
  ];
}

function isConnectedToAny(
  { report }: EvaluatedMember,
  others: readonly EvaluatedMember[],
): boolean {
  const names = listNames(others);
  return (report?.links ?? []).some(
    ({ peer, state }) => state === 'up' && peer !== null && names.includes(peer),
  );
}

/**
 * Chooses the working member whose restart lets a stuck resize continue. That is a follower with
 * the leader's list, because the restart of an updated follower changes nothing. If there is none,
 * it is the leader, provided that the updated members can elect a successor without it, and that
 * each of their majorities includes a member that has the committed writes.
 */
function findOutdatedMemberToRestart(
  members: readonly MemberWithList[],
  working: readonly MemberWithList[],
): MemberWithList | undefined {
  const leader = working.find(isLeader);
  if (leader === undefined) return undefined;
  const hasLeaderList = ({ list }: MemberWithList) =>
    formatVoters(list) === formatVoters(leader.list);
  const follower = working.find((member) => member !== leader && hasLeaderList(member));
  if (follower !== undefined) return follower;
  const others = members.filter((member) => member !== leader);
  const canElect = others.every(
    ({ list }) =>
      others.filter(({ name }) => list.voters.includes(name)).length >=
      computeMajorityThreshold(list.voters.length + list.externalVoters),
  );
  const isOnlyOutdated = !others.some(hasLeaderList);
  const areAllKnown = others.every((member) => isInQuorum(member) !== null);
  return isOnlyOutdated && areAllKnown && canElect && findRiskInLists(members) === null
    ? leader
    : undefined;
}

function findRiskInLists(members: readonly MemberWithList[]): SplitBrainRisk | null {
  return findSplitBrainRisk(
    members.map(({ name, list }) => ({ member: name, voters: list.voters })),
  );
}

/**
 * Lists the running members with their voter lists. This applies only to leader-follower (`hub`)
 * systems, where each server counts votes against its own list. For other systems the result is
 * empty, because differing lists cannot cause a split brain there.
 */
function listMembersWithOwnList({ members, profile }: AnalysisContext): MemberWithList[] {
  if (profile.quorum.kind !== 'hub') return [];
  const serverLists = members.flatMap(({ list }) => (list?.source === 'server' ? [list] : []));
  const allPods = listNames(members.filter(({ isSurplus }) => !isSurplus));
  return members.flatMap((member) => {
    const { name, list, report, server } = member;
    if (isMemberDown(member) || server?.role === 'standalone') return [];
    if (list !== null) return [{ ...member, list }];
    // If no other server lists this running member, a scale-up probably just added it. Assume that
    // the new member counts all pods of the StatefulSet as voters.
    const isAdded =
      report !== null &&
      serverLists.length > 0 &&
      serverLists.every((other) => other.externalVoters === 0 && !includesMember(other, name));
    return isAdded
      ? [
          {
            ...member,
            list: {
              source: 'assumed',
              voters: allPods,
              observers: [],
              externalVoters: 0,
              externalObservers: 0,
              weights: null,
            },
          },
        ]
      : [];
  });
}

export function listNames(members: readonly EvaluatedMember[]): string[] {
  return members.map(({ name }) => name);
}

function describeVoterLists(members: readonly MemberWithList[]): string[] {
  return members.map(({ name, list }) => `${name}: voters (${list.source}): ${formatVoters(list)}`);
}
