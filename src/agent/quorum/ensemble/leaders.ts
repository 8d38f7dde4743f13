import type { EnsembleMember, EnsembleView } from '../../../common/model/ensemble.ts';
import type { MemberReport } from '../../../common/model/evidence.ts';
import type { QuorumRule } from '../../../common/model/profile.ts';

type RoleReport = Pick<MemberReport, 'role' | 'inQuorum'> | null | undefined;

/** Returns true if a member's connections are those of a leader, even if it has no quorum. */
export function actsAsLeader(report: RoleReport): boolean {
  return report?.role === 'leader';
}

/** Returns true if a member acts as the leader and has a quorum by its own voter list. */
export function leadsQuorum(report: RoleReport): boolean {
  return actsAsLeader(report) && report?.inQuorum === true;
}

/**
 * Lists the members that act as the leader. A hung leader, or one whose report has another schema
 * version, is listed only if there is no other leader.
 */
export function listActingLeaders(members: readonly EnsembleMember[]): string[] {
  const leading = members.filter(({ report }) => actsAsLeader(report));
  const certain = leading.filter(
    ({ report }) => report?.schema === 'same' && report.fault !== 'hung',
  );
  return (certain.length > 0 ? certain : leading).map(({ name }) => name);
}

/**
 * Returns the ensemble's leader, or several in a split brain. The sources are, in this order:
 * 1. The members that act as the leader.
 * 2. The members whose server says that it leads. The sockets do not show the leader in a system
 *    where every member connects to every other member.
 * 3. The voter to which the local member is connected as a follower.
 */
export function findLeaders(view: EnsembleView, rule: QuorumRule): readonly string[] {
  if (view.leaders.length > 0) return view.leaders;
  const byServer = [...view.reports].flatMap(([name, report]) => (report.leads ? [name] : []));
  if (byServer.length > 0 || rule.kind !== 'hub') return byServer;
  const self = view.members.find((member) => member.self);
  const own = view.reports.get(self?.name ?? '');
  // An observer may be connected to a follower that relays the commits.
  if (own?.role !== 'learner' || (!self?.voter && rule.relayPort !== undefined)) return [];
  const voters = new Set(view.members.filter(({ voter }) => voter).map(({ name }) => name));
  return own.peers.entries
    .filter(({ name, status = 'unknown' }) => status !== 'unknown' && voters.has(name))
    .map(({ name }) => name);
}
