import { type Alert, type AlertContext, ENSEMBLE_PAGES } from './alert.ts';
import { formatLabels, matchFindings, maxBy } from './promql.ts';

/** Builds the alert for a member whose short returns keep resetting the delay of the other alerts. */
export function buildMemberFlappingAlert({ settings, templates, records }: AlertContext): Alert {
  const finding = `quorum_probe_finding{${matchFindings('QuorumMemberFlapping')}}`;
  const conditions = [
    'resets(quorum_probe_ready[30m]) >= 3 and avg_over_time(quorum_probe_ready[5m]) < 0.5',
    `or changes(${finding}[30m]) >= 5 and avg_over_time(${finding}[5m]) > 0.5`,
  ];
  return {
    name: 'QuorumMemberFlapping',
    comment:
      'The member, or the data server beside it, has failed three times in 30 minutes and for most of the last five, while the others have kept the quorum. One slow restart and several short elections each meet only one of these conditions.',
    expr: [
      maxBy(settings, ['pod'], `\n  ${conditions.join('\n  ')}\n`),
      `and on ${formatLabels(settings)} avg_over_time(${records.inQuorumMax.record}[5m]) > 0.75`,
    ].join('\n'),
    // The kubelet restarts a crashing container after at most five minutes.
    keepFiringFor: '5m',
    severity: 'warning',
    summary: `${templates.pod} keeps failing and returning.`,
    description: `${templates.pod} has failed at least three times in 30 minutes, and has not worked for most of the last five. Its server may be in a crash loop.`,
    inhibitedByEnsemble: ENSEMBLE_PAGES,
  };
}
