/** Decides which member the status page shows as the leader, and in which state it shows each member. */

import { findLeaders } from '../agent/quorum/ensemble/leaders.ts';
import type { EnsembleMember, EnsembleView } from '../common/model/ensemble.ts';
import type { Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import { type DisplayedVoterState, getVoterState } from './timeline.ts';

export interface EnsembleSnapshot {
  readonly report: Report;
  readonly ensemble: EnsembleView;
  readonly profile: Profile;
}

/** Returns the leader's name, or several in a split brain. The list is empty if no leader is known. */
export function findDisplayedLeaders({
  report,
  ensemble,
  profile,
}: EnsembleSnapshot): readonly string[] {
  const leaders = findLeaders(ensemble, profile.quorum);
  if (leaders.length > 0) return leaders;
  // A server that has lost its quorum can still name its last leader.
  if (report.inQuorum !== true) return [];
  const named = report.asked.server?.leader ?? findFollowedAddress(report, profile);
  return named ? [ensemble.resolveName(named)] : [];
}

/** A follower shows its leader even if no source names the voters. An observer may follow a relay instead. */
function findFollowedAddress({ role, links }: Report, { quorum }: Profile): string | null {
  if (role !== 'learner' || quorum.kind !== 'hub' || quorum.relayPort !== undefined) return null;
  const link = links.find(
    (one) => one.role === quorum.port && one.direction === 'outbound' && one.state === 'up',
  );
  return link?.peer ?? null;
}

export function getMemberState(report: Report, member: EnsembleMember): DisplayedVoterState {
  return getVoterState(report.ensemble, member.name) ?? getObserverState(member);
}

function getObserverState({ report }: EnsembleMember): DisplayedVoterState {
  if (report === null || report.inQuorum === null) return 'unknown';
  return report.inQuorum ? 'working' : 'out';
}
