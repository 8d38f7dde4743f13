/** Compares the members' data by the number of entries, and by the servers' own digest checks. */

import type { DataReading } from '../../../common/model/data-readings.ts';
import type { EnsembleView } from '../../../common/model/ensemble.ts';
import type { DigestGap } from '../../../common/model/vocabulary.ts';

/** How many more entries a member holds than a reference member did at the same position. */
export interface DataOffset {
  readonly name: string;
  readonly offset: number;
}

export interface Divergence {
  /** The members that differ from a majority of the ensemble. Empty if no majority is known to agree. */
  readonly minority: readonly string[];
  readonly compared: readonly DataOffset[];
}

/** What one server reports about the comparison of its digest with the leader's. */
interface DigestCheck {
  readonly name: string;
  readonly isLeader: boolean;
  readonly hasDigestMismatch: boolean | undefined;
  readonly digestGap: DigestGap | undefined;
}

/** The result of each server's comparison of its digest with the leader's. */
interface DigestResults {
  readonly differing: readonly string[];
  /** The leader, and the members that a transaction has shown no mismatch. */
  readonly agreeing: readonly string[];
}

/** Returns null if no number of entries and no digest shows a difference. */
export function findDivergence(
  compared: readonly DataOffset[],
  memberCount: number,
  { differing, agreeing }: DigestResults = { differing: [], agreeing: [] },
): Divergence | null {
  const groups = [...Map.groupBy(compared, ({ offset }) => offset).values()];
  if (groups.length < 2) {
    if (differing.length === 0) return null;
    // A mismatch alone does not show whether the member or its leader is wrong.
    return { minority: 2 * agreeing.length > memberCount ? differing : [], compared: [] };
  }
  const majority = groups.find(({ length }) => 2 * length > memberCount);
  const others = majority ? compared.filter((one) => !majority.includes(one)) : [];
  return { minority: others.map(({ name }) => name), compared };
}

/**
 * Compares the reading that each peer shares with the local server's reading at the same position.
 * The result includes the local member, and is empty if no peer can be compared.
 */
export function compareDataWithPeers(
  { members, reports }: EnsembleView,
  own: readonly DataReading[],
): DataOffset[] {
  const peers = members.flatMap(({ name, self }) => {
    const shared = self ? undefined : reports.get(name)?.dataReading;
    const local = own.find(({ position }) => position === shared?.position);
    return shared && local ? [{ name, offset: shared.entries - local.entries }] : [];
  });
  const self = members.find((member) => member.self);
  return self === undefined || peers.length === 0 ? [] : [{ name: self.name, offset: 0 }, ...peers];
}

export function collectDigestResults({ members, reports, leaders }: EnsembleView): DigestResults {
  return groupDigestChecks(
    members.map(({ name }) => ({
      name,
      isLeader: leaders.includes(name),
      hasDigestMismatch: reports.get(name)?.digestMismatch,
      digestGap: reports.get(name)?.digestGap,
    })),
  );
}

export function groupDigestChecks(checks: readonly DigestCheck[]): DigestResults {
  // One member's mismatch shows that the leader sends digests, which is what `unproven` lacks.
  const agrees = ({ isLeader, hasDigestMismatch, digestGap }: DigestCheck): boolean =>
    !hasDigestMismatch && (hasDigestMismatch === false || digestGap === 'unproven' || isLeader);
  return {
    differing: checks.filter(({ hasDigestMismatch }) => hasDigestMismatch).map(({ name }) => name),
    agreeing: checks.filter(agrees).map(({ name }) => name),
  };
}

export function doAllDigestsMatch({ members, reports }: EnsembleView): boolean {
  return members.every(({ name }) => reports.get(name)?.digestMismatch === false);
}
