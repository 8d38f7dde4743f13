/** Describes what an inspection of the pods shows about each member, for the decision to evict one. */
import type { EnsembleFacts } from '../../../agent/quorum/ensemble/quorum-model.ts';
import { findHungMembers } from './causes/member-causes.ts';
import { findNetworkFailureCauses } from './causes/network-causes.ts';
import { type AnalysisContext, isMemberDown } from './evaluate-member.ts';

/**
 * Lists the members whose two socket snapshots show neither a hang nor packet loss. The servers keep
 * counting a member with such a fault for several seconds. If a pod's sockets cannot be read, its
 * sidecar's report stands in for them.
 */
export function listSteadyMembers(context: AnalysisContext): string[] {
  const { members, paths } = context;
  const hung = findHungMembers(context).flatMap((cause) => cause.members);
  const down = members.filter(isMemberDown).map(({ name }) => name);
  // A half-open connection is left over from a restart, and loses no packets.
  const lossy = findNetworkFailureCauses(
    { ...context, paths: paths.filter(({ kind }) => kind !== 'half-open') },
    new Set([...down, ...hung]),
  );
  const faulty = new Set([...hung, ...lossy.flatMap((cause) => cause.members)]);
  // A member whose status timed out may be hung, even if the timeout does not prove that.
  return members
    .filter(({ isStatusInconclusive }) => !isStatusInconclusive)
    .filter(({ name, report, probe }) => (report ?? probe) !== null && !faulty.has(name))
    .map(({ name }) => name);
}

/** Returns the facts of an ensemble in which no member has a usable report. */
export function describeUnreadEnsemble({ members, profile }: AnalysisContext): EnsembleFacts {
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
      canElect: null,
      voterList: null,
      ...(isMemberDown(member)
        ? { running: false, vote: 'none', serving: false, reason: 'absent' }
        : { running: null, vote: 'unknown', serving: null, reason: null }),
    })),
  };
}
