import { type Alert, type AlertContext, OUTAGE_ALERTS } from './alert.ts';
import { buildSidecarUpQuery, formatLabels, maxBy } from './promql.ts';

const LAST_SCAN = 'quorum_probe_last_scan_timestamp_seconds';

/** Builds the alerts about the probes themselves, on which all other alerts depend. */
export function buildProbeAlerts(context: AlertContext): readonly Alert[] {
  return [...buildScrapeAlerts(context), ...buildErrorAlerts(context)];
}

function buildScrapeAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  const ensemble = settings.by.at(-1) ?? '';
  const up = `up{job="${settings.job}"}`;
  return [
    {
      name: 'QuorumProbeDown',
      comment:
        "For five minutes, the sidecar has not answered the scrapes. A scrape without its series counts as failed, because Istio's agent answers even if the sidecar is down.",
      expr: `(${buildSidecarUpQuery(settings, up)}) == 0`,
      for: '5m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} cannot be scraped.`,
      description: `Prometheus has not reached the probe in ${templates.pod} for 5 minutes. The state of this member is unknown.`,
      inhibitedByEnsemble: [...OUTAGE_ALERTS, 'QuorumMarginZero', 'QuorumMembersMissing'],
    },
    {
      name: 'QuorumProbeAbsent',
      comment: 'For ten minutes, the scrape job has had no target.',
      expr: `absent(${up})`,
      for: '10m',
      severity: 'warning',
      summary: 'Prometheus has no target for any probe.',
      description: `Prometheus has discovered no target for the job ${settings.job} for 10 minutes, so the state of all members is unknown.`,
    },
    {
      name: 'QuorumProbeUnlabelled',
      comment: 'For ten minutes, a target has had no label that names its ensemble.',
      expr: `up{job="${settings.job}",${ensemble}=""}`,
      for: '10m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} has no label that names its ensemble.`,
      description: `The series of ${templates.pod} have no "${ensemble}" label. All such pods in a namespace count as one ensemble, so a healthy ensemble can hide the outage of another.`,
    },
  ];
}

/** Builds the alert that reads a whole day of samples, and therefore belongs in a slow group. */
export function buildRemovedAlert({ settings, templates, records }: AlertContext): Alert {
  return {
    name: 'QuorumProbeRemoved',
    comment:
      'The ensemble had targets within the last day, but has had none for 15 minutes. The alert ends one day after the last scrape.',
    expr: `${maxBy(settings, [], `max_over_time(${records.up.record}[1d])`)}\nunless on ${formatLabels(settings)} up{job="${settings.job}"}`,
    for: '15m',
    severity: 'warning',
    summary: `${templates.ensemble} has lost all its sidecars.`,
    description: `Prometheus had targets for ${templates.ensemble} within the last day, but has had none for 15 minutes, so the state of its members is unknown. Either all its pods are gone, which is a total outage, or the sidecar or the ensemble was removed.`,
    inhibitedByEnsemble: OUTAGE_ALERTS,
  };
}

function buildErrorAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  return [
    {
      name: 'QuorumProbeStale',
      comment:
        "For a minute, the sidecar's last scan has been over a minute old when Prometheus scraped it. The age of the sample itself does not count. If the timestamp still advances, the sidecar's clock is only behind.",
      expr: `timestamp(${LAST_SCAN}) - ${LAST_SCAN} > 60\nunless ${LAST_SCAN} != ${LAST_SCAN} offset 1m`,
      for: '1m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} no longer reads the socket table.`,
      description: `The last successful scan in ${templates.pod} was {{ $value | humanizeDuration }} ago, so its metrics are out of date.`,
    },
    {
      name: 'QuorumProbeScanErrors',
      comment:
        'The sidecar has kept counting errors of one kind for 15 minutes. A single error keeps the expression true for only ten.',
      expr: `${maxBy(settings, ['pod', 'reason'], 'increase(quorum_probe_scan_errors_total[10m])')} > 0`,
      for: '15m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} keeps reporting errors: {{ $labels.reason }}.`,
      description: `The probe in ${templates.pod} has counted {{ $labels.reason }} errors for 15 minutes. Its reports may be incomplete.`,
      inhibitedByPod: ['QuorumProbeStale'],
    },
    {
      name: 'QuorumProbeLogDropped',
      comment: 'The sidecar has dropped log lines within the last 15 minutes.',
      expr: `${maxBy(settings, ['pod'], 'increase(quorum_probe_log_lines_dropped_total[15m])')} > 0`,
      severity: 'warning',
      summary: `The probe in ${templates.pod} drops log lines.`,
      description: `The probe in ${templates.pod} dropped {{ $value | humanize }} log lines in 15 minutes because nothing reads its standard output or the disk is full.`,
    },
  ];
}
