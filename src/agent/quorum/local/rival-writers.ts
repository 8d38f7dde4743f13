/** The rule for two writers, which the sidecar and `diagnose` share. */
import type { MemberReport } from '../../../common/model/evidence.ts';
import type { ServerStatus } from '../../../common/model/server-status.ts';

/** Says whose writes a server accepts: those of the whole ensemble, of a named group, or both. */
export type WriterClaim = Pick<MemberReport, 'primary' | 'primaryOf'>;

/**
 * Returns the claim of a standalone server or of a primary data server. The claim is empty unless the
 * server would accept a write now, so a primary that is still loading its data has none.
 */
export function readWriterClaim(status: ServerStatus | null | undefined): WriterClaim {
  const { role, replication, failover, refusal } = status ?? {};
  if (role === 'standalone') return { primary: true };
  if (replication?.role !== 'primary' || refusal !== undefined) return {};
  const { group, watchedGroup } = replication;
  const primaryOf = watchedGroup ?? group;
  const isOnlyGroup = watchedGroup === undefined && (failover?.primaries?.length ?? 0) <= 1;
  return { ...(isOnlyGroup && { primary: true }), ...(primaryOf !== undefined && { primaryOf }) };
}

export function areRivalWriters(first: WriterClaim, second: WriterClaim): boolean {
  return first.primaryOf !== undefined && second.primaryOf !== undefined
    ? first.primaryOf === second.primaryOf
    : first.primary === true && second.primary === true;
}

/** Lists the members that accept the same writes as another member. */
export function findRivalWriters<Member>(
  members: readonly Member[],
  getClaim: (member: Member) => WriterClaim,
): Member[] {
  const writers = members
    .map((member) => ({ member, claim: getClaim(member) }))
    .filter(({ claim }) => claim.primary || claim.primaryOf !== undefined);
  return writers
    .filter((one) =>
      writers.some((other) => other !== one && areRivalWriters(one.claim, other.claim)),
    )
    .map(({ member }) => member);
}
