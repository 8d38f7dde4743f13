import { type Alert, type AlertContext, maxBy, OUTAGE_ALERTS } from './alert.ts';
import { LISTED_POD } from './templates.ts';

const FINDING = 'quorum_probe_finding';
const CODE = 'code="partial-partition"';

/** Builds the alert for two members that cannot reach each other while a third reaches both. */
export function buildPartitionAlert({ settings, templates }: AlertContext): Alert {
  const found = templates.listInEnsemble({
    metric: FINDING,
    matchers: CODE,
    where: ' == 1',
    sortBy: 'pod',
    shown: LISTED_POD,
    none: 'none seen',
  });
  return {
    name: 'QuorumPartialPartition',
    expr: `${maxBy(settings, [], `${FINDING}{${CODE}}`)} == 1`,
    for: '1m',
    // If the partition breaks the quorum, QuorumLost sends the page.
    severity: 'warning',
    summary: `${templates.ensemble} has a partial network partition.`,
    description: `Some members of ${templates.ensemble} have been unable to reach each other for a minute, while other members reach all of them. Reported by:${found}. Their reports list the affected pairs.`,
    inhibitedByEnsemble: [
      ...OUTAGE_ALERTS,
      'QuorumNoLeader',
      'QuorumTwoLeaders',
      'QuorumMarginZero',
    ],
  };
}
