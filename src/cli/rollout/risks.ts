/** Interprets `--accept-risk`, and offers it in messages. */
import type { RolloutRisk } from '../../common/problems/rollout-risks.ts';

/** What a person may lose by accepting a risk whose message does not say so itself. */
const COSTS: Readonly<Partial<Record<RolloutRisk, string>>> = {
  'status-unreadable': 'stop a member while another one is still syncing',
  'data-copy-missing': 'make data unavailable or lose it',
  'primary-not-moved': "lose all of a primary's data",
  'command-renamed': 'pause the writes for a failover that cannot succeed',
  'pod-rejected': 'evict a member that cannot return',
  'sidecar-objects': 'cost the quorum, because it skips all checks of the sidecars',
};

/** Returns a phrase that starts with a verb, and that belongs at the end of a message. */
export function offerRisks(...risks: readonly RolloutRisk[]): string {
  const distinct = [...new Set(risks)];
  const costs = distinct.flatMap((risk) => COSTS[risk] ?? []);
  return `add --accept-risk=${distinct.join(',')}${costs.length === 0 ? '' : ` (which can ${costs.join(', and can ')})`}`;
}

/** Removes each clause of the form "; to continue anyway, OFFER" from the reason for a wait. */
export function omitRiskOffers(reason: string): string {
  return reason.replace(/; [^;,]+, add --accept-risk=[a-z,-]+(?: \(which can [^)]*\))?/g, '');
}
