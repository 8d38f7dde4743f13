/** Decides from the sidecars' reports whether the members hold the same data. */

import {
  collectDigestResults,
  compareDataWithPeers,
  type DataOffset,
  findDivergence,
} from '../agent/quorum/ensemble/divergence.ts';
import type { EnsembleFacts } from '../agent/quorum/ensemble/quorum-model.ts';
import type { DataReading } from '../common/model/data-readings.ts';
import type { EnsembleView } from '../common/model/ensemble.ts';
import { createNameShortener } from '../common/model/member-names.ts';
import type { DigestGap } from '../common/model/vocabulary.ts';
import { formatNameList } from '../common/util/pure/lists.ts';
import { awaitDigestChecksOf, type DataAgreement } from './checks/stop-facts.ts';

export interface ComparisonHistory {
  /** True if this sidecar has recently found that the servers' entry counts or digests differ. */
  readonly wasDiverged: boolean;
  /** True if a peer has recently begun to list a voter, and may still be comparing that voter's data. */
  readonly hasNewVoter?: boolean;
  /** True if a server began to report its number of data entries too recently for a comparison. */
  readonly hasStatusReturned?: boolean;
  /** True if a peer's status or report cannot be read, or if its status returned only moments ago. */
  readonly isPeerStatusUnread?: boolean;
}

interface Comparison extends ComparisonHistory {
  readonly view: EnsembleView;
  readonly offsets: readonly DataOffset[];
  /** The names of the members that may be in the quorum. */
  readonly running: readonly string[];
  /** False during a resize, if the peers list a voter that this sidecar does not poll. */
  readonly coversAllVoters: boolean;
}

/** Returns the first result that applies, so a difference outranks everything else. */
export function compareData(
  view: EnsembleView,
  reported: EnsembleFacts,
  ownReadings: readonly DataReading[],
  history: ComparisonHistory,
): DataAgreement {
  const comparison: Comparison = {
    ...history,
    view,
    offsets: compareDataWithPeers(view, ownReadings),
    running: reported.members.filter(({ vote }) => vote !== 'none').map(({ name }) => name),
    coversAllVoters: [...view.reports.values()]
      .flatMap(({ voters }) => voters ?? [])
      .every((voter) => view.members.some(({ name }) => name === view.resolveName(voter))),
  };
  return (
    findDifference(comparison) ??
    awaitDigests(comparison) ??
    confirmEquality(comparison) ??
    awaitFirstReadings(comparison) ??
    awaitPeerStatus(comparison) ??
    explainMissingComparison(comparison)
  );
}

function findDifference(comparison: Comparison): DataAgreement | null {
  const { view, offsets, wasDiverged } = comparison;
  const names = view.members.map(({ name }) => name);
  const divergence = findDivergence(offsets, names.length, collectDigestResults(view));
  if (divergence !== null) return { kind: 'diverged', minority: divergence.minority };
  // A peer may have compared a member that this sidecar cannot. A server that stops answering takes
  // its reading with it, but the difference remains.
  const isReported = [...view.reports.values()].some(({ dataDiverged }) => dataDiverged);
  return isReported || (wasDiverged && !areEqual(comparison, names))
    ? { kind: 'diverged', minority: [] }
    : null;
}

/** Equal numbers of entries say less than a digest, so they do not end the wait for one. */
function awaitDigests(comparison: Comparison): DataAgreement | null {
  const names = formatMembersWithGap(comparison, 'pending');
  return names === null ? null : awaitDigestChecksOf(names);
}

function confirmEquality(comparison: Comparison): DataAgreement | null {
  return comparison.coversAllVoters && areEqual(comparison, comparison.running)
    ? { kind: 'equal' }
    : null;
}

function awaitFirstReadings({
  hasStatusReturned,
  coversAllVoters,
  hasNewVoter,
}: Comparison): DataAgreement | null {
  return hasStatusReturned || (!coversAllVoters && hasNewVoter) ? { kind: 'pending' } : null;
}

/** The quorum may not need that peer's vote, but the next election could make it the leader. */
function awaitPeerStatus({ isPeerStatusUnread }: Comparison): DataAgreement | null {
  return isPeerStatusUnread ? { kind: 'unread' } : null;
}

/** Every server must have shown all that its settings allow, because a silent one may know of a difference. */
function explainMissingComparison(comparison: Comparison): DataAgreement {
  const { view, running, coversAllVoters } = comparison;
  const hasShownAll = (name: string): boolean => {
    const { digestMismatch, digestGap } = view.reports.get(name) ?? {};
    return digestMismatch === false || digestGap === 'unavailable' || digestGap === 'unproven';
  };
  if (coversAllVoters && running.every(hasShownAll)) return { kind: 'forbidden' };
  const names = formatMembersWithGap(comparison, 'oversized');
  return {
    kind: 'not-comparable',
    ...(names !== null && { cause: `the metrics of ${names} are too large to read` }),
  };
}

function areEqual({ view, offsets }: Comparison, names: readonly string[]): boolean {
  return (
    names.length <= 1 ||
    names.every((name) => offsets.some((one) => one.name === name)) ||
    names.every((name) => view.reports.get(name)?.digestMismatch === false)
  );
}

function formatMembersWithGap({ view, running }: Comparison, gap: DigestGap): string | null {
  const names = running.filter((name) => view.reports.get(name)?.digestGap === gap);
  return names.length === 0 ? null : formatNameList(names.map(createNameShortener(view.members)));
}
