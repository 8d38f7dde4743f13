import { type Alert, type AlertContext, OUTAGE_ALERTS } from './alert.ts';
import { listPodsWith } from './member-lists.ts';
import { matchFindings, maxBy } from './promql.ts';

const FINDING = 'quorum_probe_finding';
const CODE = matchFindings('QuorumPartialPartition');

/** Builds the alert for two members that cannot reach each other while a third reaches both. */
export function buildPartitionAlert(context: AlertContext): Alert {
  const { settings, templates } = context;
  return {
    name: 'QuorumPartialPartition',
    comment:
      'For a minute, some members have been unable to reach each other while another reaches both. If that breaks the quorum, QuorumLost sends the page.',
    expr: `${maxBy(settings, [], `${FINDING}{${CODE}}`)} == 1`,
    for: '1m',
    severity: 'warning',
    summary: `${templates.ensemble} has a partial network partition.`,
    description: `Some members of ${templates.ensemble} have been unable to reach each other for a minute, while other members reach all of them.`,
    details: `Reported by:${listPodsWith(context, FINDING, CODE)}. Their reports list the affected pairs.`,
    inhibitedByEnsemble: [
      ...OUTAGE_ALERTS,
      'QuorumNoLeader',
      'QuorumTwoLeaders',
      'QuorumMarginZero',
    ],
  };
}
