import type { Report } from '../../common/model/report.ts';

/**
 * Returns true if this member is not ready or not in a quorum, or if any voter is missing from the
 * quorum. DNS is then polled more often.
 */
export function needsFrequentDnsPolling(report: Report): boolean {
  const { ready, inQuorum, bootstrap, ensemble, verdict } = report;
  // A healthy follower that does not ask its peers counts only itself and its leader. The other voters are unseen, not missing.
  const isCountPartial = verdict === 'healthy' && ensemble.verdict === 'unknown';
  const lacksVoter = ensemble.inQuorum !== null && ensemble.inQuorum < (ensemble.size ?? 0);
  return !ready || bootstrap || inQuorum !== true || (lacksVoter && !isCountPartial);
}
