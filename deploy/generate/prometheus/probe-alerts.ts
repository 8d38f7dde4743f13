import { type Alert, type AlertContext, maxBy, OUTAGE_ALERTS } from './alert.ts';
import { getGroupingLabels } from './settings.ts';
import { buildSidecarUpQuery } from './sidecar-up.ts';

/** Builds the alerts about the probes themselves, on which all other alerts depend. */
export function buildProbeAlerts(context: AlertContext): readonly Alert[] {
  return [...buildScrapeAlerts(context), ...buildErrorAlerts(context)];
}

function buildScrapeAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  const ensemble = settings.by.at(-1) ?? '';
  const names = getGroupingLabels(settings).slice(settings.by.length - 1);
  const up = `up{job="${settings.job}"}`;
  const grouping = getGroupingLabels(settings).join(', ');
  return [
    {
      name: 'QuorumProbeDown',
      expr: `(${buildSidecarUpQuery(settings, up)}) == 0`,
      for: '5m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} cannot be scraped.`,
      description: `Prometheus has not reached the probe in ${templates.pod} for 5 minutes. The state of this member is unknown.`,
      inhibitedByEnsemble: [...OUTAGE_ALERTS, 'QuorumMarginZero', 'QuorumMembersMissing'],
    },
    {
      name: 'QuorumProbeAbsent',
      expr: `absent(${up})`,
      for: '10m',
      severity: 'warning',
      summary: 'Prometheus has no target for any probe.',
      description: `Prometheus has discovered no target for the job ${settings.job} for 10 minutes, so the state of all members is unknown.`,
    },
    {
      name: 'QuorumProbeRemoved',
      expr: `${maxBy(settings, [], `max_over_time(${up}[1d])`)} unless on (${grouping}) ${up}`,
      for: '15m',
      severity: 'warning',
      summary: `${templates.ensemble} has lost all its sidecars.`,
      description: `Prometheus had targets for ${templates.ensemble} within the last day, but has had none for 15 minutes, so the state of its members is unknown. Either all its pods are gone, which is a total outage, or the sidecar or the ensemble was removed.`,
      inhibitedByEnsemble: OUTAGE_ALERTS,
    },
    {
      name: 'QuorumProbeUnlabelled',
      expr: `up{${[`job="${settings.job}"`, ...names.map((label) => `${label}=""`)].join(',')}}`,
      for: '10m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} has no label that names its ensemble.`,
      description: `The series of ${templates.pod} have no "${ensemble}" label. All such pods in a namespace count as one ensemble, so a healthy ensemble can hide the outage of another.`,
    },
  ];
}

function buildErrorAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  return [
    {
      name: 'QuorumProbeStale',
      expr: 'time() - quorum_probe_last_scan_timestamp_seconds > 60',
      for: '1m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} no longer reads the socket table.`,
      description: `The last successful scan in ${templates.pod} was {{ $value | humanizeDuration }} ago, so its metrics are out of date.`,
    },
    {
      name: 'QuorumProbeScanErrors',
      expr: `${maxBy(settings, ['pod', 'reason'], 'increase(quorum_probe_scan_errors_total[10m])')} > 0`,
      // A single error keeps the expression true for ten minutes, so only repeated errors fire.
      for: '15m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} keeps reporting errors: {{ $labels.reason }}.`,
      description: `The probe in ${templates.pod} has counted {{ $labels.reason }} errors for 15 minutes. Its reports may be incomplete.`,
      inhibitedByPod: ['QuorumProbeStale'],
    },
    {
      name: 'QuorumProbeLogDropped',
      expr: `${maxBy(settings, ['pod'], 'increase(quorum_probe_log_lines_dropped_total[15m])')} > 0`,
      severity: 'warning',
      summary: `The probe in ${templates.pod} drops log lines.`,
      description: `The probe in ${templates.pod} dropped {{ $value | humanize }} log lines in 15 minutes because nothing reads its standard output or the disk is full.`,
    },
  ];
}
