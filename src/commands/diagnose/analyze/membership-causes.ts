import { groupBy } from '../../../model/collections.ts';
import { getQuorumPort } from '../../../model/profile.ts';
import { findSplitBrainRisk } from '../../../quorum/ensemble/split-brain.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import { formatVoters, includesMember, type MemberList } from './member-lists.ts';
import {
  type AnalysisContext,
  createCause,
  type EvaluatedMember,
  isInQuorum,
  isLeader,
  isMemberDown,
} from './members.ts';
import type { Cause } from './schema.ts';

const RESIZE_GUIDE = 'deploy/ROLLOUT.md#resizing';

type MemberWithList = EvaluatedMember & { readonly list: MemberList };

/** Reports a split brain or, if there is none yet, voter lists that allow one. */
export function findSplitBrain(context: AnalysisContext): Cause[] {
  const byLeader = groupByLeader(context);
  const sides = byLeader.length > 1 ? byLeader : groupByClusterId(context);
  if (sides.length < 2) return findUnsafeVoterLists(context);
  return [
    createCause({
      code: 'split-brain',
      members: sides.flatMap(({ members }) => members),
      headline: `Split brain: ${sides.map(({ description }) => description).join(', while ')}; stop all clients, keep one side and rebuild the other`,
      summary: 'Each side accepts writes on its own, so their data is diverging.',
      cause:
        byLeader.length > 1
          ? 'The members have different voter lists, and each side is a majority of its own list.'
          : 'The sides were bootstrapped separately and have different cluster IDs.',
      remedy:
        'Stop all clients and back up the data of both sides. Choose the side to keep, and check that it has a quorum. Then stop the members of the other side, move their data to a backup folder, and start them with the member list of the side that you keep. Writes that only the other side accepted must be restored from the backup.',
      evidence: describeLists(listMembersWithOwnList(context)),
    }),
  ];
}

interface Side {
  readonly members: readonly string[];
  readonly description: string;
}

/** Lists the leaders that have a quorum by their own voter list, each with its followers. */
function groupByLeader({ members, profile }: AnalysisContext): Side[] {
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
  // With a single voter list, two leaders only mean that an election happened between the reads.
  const lists = new Set(members.filter(isLeader).map(({ list }) => list && formatVoters(list)));
  const names = sides.flatMap((side) => side.members);
  return lists.size > 1 && new Set(names).size === names.length ? sides : [];
}

function groupByClusterId({ members }: AnalysisContext): Side[] {
  const serving = members.filter(
    ({ server }) => server?.state === 'serving' && server.clusterId !== null,
  );
  return [...groupBy(serving, ({ server }) => server?.clusterId)].map(([id, group]) => ({
    members: listNames(group),
    description: `cluster ${id} has ${joinWithAnd(listNames(group))}`,
  }));
}

function findUnsafeVoterLists(context: AnalysisContext): Cause[] {
  const members = listMembersWithOwnList(context).filter(({ list }) => list.externalVoters === 0);
  const risk = findSplitBrainRisk(
    members.map(({ name, list }) => ({ member: name, voters: list.voters })),
  );
  if (risk === null) return [];
  const [first, second] = risk.majorities.map((majority) => `{${majority.join(', ')}}`);
  return [
    createCause({
      code: 'split-brain-risk',
      certainty: members.every(({ list }) => list.source === 'server') ? 'confirmed' : 'suspected',
      members: listNames(members),
      headline: `split-brain risk: ${first} and ${second} can each elect a leader`,
      summary:
        'The voter lists allow two disjoint majorities. The next election can lose acknowledged writes.',
      cause: 'More than one voter was added or removed in a single step.',
      remedy: `Do not restart the leader. Apply the previous manifest, and delete the pods that still have the new list one at a time. Then add or remove one voter at a time (${RESIZE_GUIDE}).`,
      evidence: describeLists(members),
    }),
  ];
}

/** Reports voters whose ordinal is not below `replicas`. The controller will not create their pods. */
export function findScaledDownVoters({ members }: AnalysisContext): Cause[] {
  const lists = members.flatMap(({ list, isSurplus }) =>
    list === null || isSurplus ? [] : [list],
  );
  const removed = listNames(
    members.filter(
      ({ name, isSurplus }) => isSurplus && lists.some(({ voters }) => voters.includes(name)),
    ),
  );
  const [first] = removed;
  if (first === undefined) return [];
  const replicas = members.filter(({ isSurplus }) => !isSurplus).length;
  return [
    createCause({
      code: 'scaled-below-voters',
      severity: 'warning',
      certainty: lists.some(({ source }) => source === 'server') ? 'confirmed' : 'suspected',
      members: removed,
      headline: `replicas is ${replicas}, but the voter list still includes ${joinWithAnd(removed)}`,
      summary:
        'The StatefulSet was scaled below its voter list, so the removed pods count as failed voters.',
      cause:
        "kubectl scale does not change the servers' voter list. Pods whose readiness comes from quorum-probe may also stay ready without a quorum, because the sidecar expects the missing pods to return.",
      remedy: `Run kubectl scale statefulset/${first.replace(/-\d+$/, '')} --replicas=${replicas + removed.length} before any rollout. Then remove one voter at a time (${RESIZE_GUIDE}).`,
      evidence: [...new Set(lists.map((list) => `voters: ${formatVoters(list)}`))],
    }),
  ];
}

/** Reports an unfinished resize, and how to continue if the updated members cannot join the leader. */
export function findDifferingVoterLists(context: AnalysisContext): Cause[] {
  const members = listMembersWithOwnList(context);
  if (new Set(members.map(({ list }) => formatVoters(list))).size < 2) return [];
  const unfinished = createCause({
    code: 'voter-lists-differ',
    severity: 'warning',
    members: listNames(members),
    headline: 'the members have different voter lists',
    summary: 'The members disagree about who votes.',
    cause: 'A resize is unfinished, because a server reads a static list only when it starts.',
    remedy: `Replace the outdated pods with quorum-probe rollout, which restarts the leader last (${RESIZE_GUIDE}).`,
    evidence: describeLists(members),
  });
  const working = members.filter((member) => isInQuorum(member) === true);
  const follower = working.find((member) => !isLeader(member));
  const blocked = members.filter(
    (member) => isInQuorum(member) === false && working.length * 2 <= member.list.voters.length,
  );
  if (follower === undefined || blocked.length === 0) return [unfinished];
  // The remedy stops a working voter, so every other member must be running and able to vote.
  if (context.members.some(isMemberDown)) return [unfinished];
  return [
    {
      ...unfinished,
      headline: `the resize is stuck: ${joinWithAnd(listNames(blocked))} cannot join a leader that has the old voter list`,
      cause:
        "The leader's supporters are not a majority of the new list, so the updated members do not accept it. If pod readiness depends on the quorum, a rolling update waits for those members indefinitely.",
      remedy: `If this lasts for more than a minute, run kubectl delete pod ${follower.name}, so that this follower gets the new list. Writes pause until the next election is over. For future resizes, follow ${RESIZE_GUIDE}.`,
    },
  ];
}

/**
 * Lists the running members together with the voter list that each one uses. The result is empty
 * unless the system counts votes against each server's own list (the `hub` quorum rule). In other
 * systems, a differing list is merely outdated and cannot cause a split brain.
 */
function listMembersWithOwnList({ members, profile }: AnalysisContext): MemberWithList[] {
  if (profile.quorum.kind !== 'hub') return [];
  const serverLists = members.flatMap(({ list }) => (list?.source === 'server' ? [list] : []));
  const allPods = listNames(members.filter(({ isSurplus }) => !isSurplus));
  return members.flatMap((member) => {
    const { name, list, report, server } = member;
    if (isMemberDown(member) || server?.role === 'standalone') return [];
    if (list !== null) return [{ ...member, list }];
    // A running server always lists itself. If no other server knows it, its list was probably generated from `replicas`.
    const isAdded =
      report !== null &&
      serverLists.length > 0 &&
      serverLists.every((other) => other.externalVoters === 0 && !includesMember(other, name));
    return isAdded
      ? [
          {
            ...member,
            list: { source: 'assumed', voters: allPods, observers: [], externalVoters: 0 },
          },
        ]
      : [];
  });
}

function listNames(members: readonly EvaluatedMember[]): string[] {
  return members.map(({ name }) => name);
}

function describeLists(members: readonly MemberWithList[]): string[] {
  return members.map(({ name, list }) => `${name}: voters (${list.source}): ${formatVoters(list)}`);
}
