import { doubtMember, type MemberFacts } from '../../quorum/ensemble/member-facts.ts';
import { type EnsembleFacts, reviseMembers } from '../../quorum/ensemble/quorum-model.ts';
import { type AnalysisContext, type EvaluatedMember, isMemberDown } from './evaluate-member.ts';
import { findHungMembers } from './member-causes.ts';
import { findNetworkFailureCauses } from './network-causes.ts';

/**
 * Adds what only an inspection of the pods shows to the facts that their reports give. Two socket
 * snapshots reveal a hang or packet loss while the servers still count the affected member.
 * `reported` is null if no member has a usable report.
 */
export function completeEnsembleFacts(
  reported: EnsembleFacts | null,
  context: AnalysisContext,
): EnsembleFacts {
  const { members, paths } = context;
  const hung = findHungMembers(context).flatMap((cause) => cause.members);
  const down = members.filter(isMemberDown).map(({ name }) => name);
  // A half-open connection is left over from a restart, and loses no packets.
  const lossy = findNetworkFailureCauses(
    { ...context, paths: paths.filter(({ kind }) => kind !== 'half-open') },
    new Set([...down, ...hung]),
  );
  const faulty = new Set([...hung, ...lossy.flatMap((cause) => cause.members)]);
  return reviseMembers(reported ?? describeUnreadEnsemble(context), (facts) => {
    const member = members.find(({ name }) => name === facts.name);
    if (member === undefined) return facts;
    const completed = addStatusResponses(facts, member);
    const isUnread = member.report === null && member.probe === null;
    return isUnread || faulty.has(member.name) ? doubtMember(completed) : completed;
  });
}

function addStatusResponses(
  facts: MemberFacts,
  { server, probe, report }: EvaluatedMember,
): MemberFacts {
  // If a server says that it is in a quorum, the sockets must have been misread.
  const isDisputed =
    facts.vote === 'none' && server?.state === 'serving' && server.role !== 'standalone';
  return {
    ...facts,
    // A sidecar also sees faults of the cluster's DNS.
    canElect: facts.canElect && probe?.atRisk !== true && report?.quorum.atRisk !== true,
    stopRisk: server?.stopRisk ?? null,
    ...(isDisputed && { running: true, vote: 'guessed', serving: null, reason: null }),
  };
}

function describeUnreadEnsemble({ members, profile }: AnalysisContext): EnsembleFacts {
  const [first] = members;
  const voters =
    first?.ensemble.kind === 'members'
      ? first.ensemble.members.filter(({ observer }) => !observer).map(({ name }) => name)
      : null;
  return {
    rule: profile.quorum,
    voterList: first && voters ? { member: first.name, voters, unnamed: 0, weights: null } : null,
    unnamedVotes: 0,
    countedVotes: null,
    unlistedVoters: [],
    unreachablePairs: [],
    members: members.map((member) => ({
      name: member.name,
      isVoter: voters?.includes(member.name) ?? true,
      isLeader: false,
      canElect: true,
      voterList: null,
      stopRisk: null,
      ...(isMemberDown(member)
        ? { running: false, vote: 'none', serving: false, reason: 'absent' }
        : { running: null, vote: 'unknown', serving: null, reason: null }),
    })),
  };
}
