import type { AlertName } from '../../../src/common/problems/alert-names.ts';
import { type Alert, type AlertContext, ENSEMBLE_PAGES } from './alert.ts';
import { buildCertificateAlert } from './certificate-alert.ts';
import { buildMemberFlappingAlert } from './flapping-alert.ts';
import { formatLabels, matchFindings, maxBy } from './promql.ts';
import type { RuleSettings } from './settings.ts';

/** Expands to the code of the finding for which an alert fires. */
const FINDING_LABEL = '{{ $labels.code }}';

const CAUSES: readonly AlertName[] = [
  'QuorumMeshLoopbackDelivery',
  'QuorumCommitsStalled',
  'QuorumProcessHung',
  'QuorumCriticalFinding',
];

/** Alerts about one member. */
export function buildMemberAlerts(context: AlertContext): readonly Alert[] {
  return [
    ...buildSymptomAlerts(context),
    ...buildCauseAlerts(context),
    ...buildServerAlerts(context),
    ...buildConfigurationAlerts(context),
    buildCertificateAlert(context),
    buildMemberFlappingAlert(context),
  ];
}

function buildSymptomAlerts({ settings, templates, records }: AlertContext): readonly Alert[] {
  const findings = templates.listInPod({
    metric: 'quorum_probe_finding',
    where: ' == 1',
    sortBy: 'code',
    shown: '{{ .Labels.code }}',
    none: 'none',
  });
  const details = `Findings:${findings}.`;
  const inhibitedByEnsemble = [...ENSEMBLE_PAGES, 'QuorumMembersMissing'] as const;
  return [
    {
      name: 'QuorumMemberOut',
      comment:
        'For five minutes, this member has been out of the quorum while another member has been in it.',
      expr: `quorum_probe_in_quorum == 0\nand on ${formatLabels(settings)} ${records.inQuorumMax.record} == 1`,
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} is out of its quorum.`,
      description: `${templates.pod} has been out of the quorum for 5 minutes while the other members have one.`,
      details,
      inhibitedByEnsemble,
      inhibitedByPod: CAUSES,
    },
    {
      name: 'QuorumMemberUnknown',
      comment: "For ten minutes, the sidecar's verdict has been unknown.",
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_verdict{verdict="unknown"}')} == 1`,
      for: '10m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} does not know the state of its member.`,
      description: `The verdict for ${templates.pod} has been unknown for 10 minutes because the probe lacks configuration or cannot read all sockets.`,
      details,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
      inhibitedByPod: [...CAUSES, 'QuorumMembersMisnamed', 'QuorumProbeStale'],
    },
    {
      name: 'QuorumMemberNotReady',
      comment:
        'For 15 minutes, /readyz has failed. The rule leaves an ensemble without a quorum to QuorumLost, because listing the findings of all its members at every evaluation is expensive.',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_ready')} == 0\nunless on ${formatLabels(settings)} (${records.inQuorumMax.record} == 0 unless ${records.inMaintenance.record})`,
      for: '15m',
      severity: 'warning',
      summary: `${templates.pod} has not been ready for 15 minutes.`,
      description: `The probe has reported ${templates.pod} as not ready for 15 minutes.`,
      details,
      inhibitedByEnsemble,
      inhibitedByPod: [
        ...CAUSES,
        'QuorumMembersMisnamed',
        'QuorumProbeStale',
        'QuorumMemberOut',
        'QuorumMemberUnknown',
      ],
    },
  ];
}

function buildCauseAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  const unlinked = templates.listInPod({
    metric: 'quorum_probe_peer_linked',
    where: ' == 0',
    sortBy: 'peer',
    shown: '{{ .Labels.peer }}',
    none: 'none known',
  });

  return [
    {
      name: 'QuorumCriticalFinding',
      comment: 'A critical finding without an alert of its own has lasted for five minutes.',
      expr: selectFindings(settings, 'QuorumCriticalFinding'),
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} has the critical finding {{ $labels.code }}.`,
      description: `The probe in ${templates.pod} has reported {{ $labels.code }} for 5 minutes.`,
      explainedBy: FINDING_LABEL,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
      inhibitedByPod: ['QuorumMeshLoopbackDelivery', 'QuorumProcessHung'],
    },
    {
      name: 'QuorumWarningFinding',
      comment:
        'One of the listed findings has lasted for ten minutes, which is longer than a restart or a usual resynchronization.',
      expr: selectFindings(settings, 'QuorumWarningFinding', 'warning'),
      for: '10m',
      severity: 'warning',
      summary: `${templates.pod} has the finding ${FINDING_LABEL}.`,
      description: `The probe in ${templates.pod} has reported ${FINDING_LABEL} for 10 minutes.`,
      explainedBy: FINDING_LABEL,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumStalledLink',
      comment:
        'For 30 seconds, a connection to a peer has been established although the peer does not respond.',
      expr: `${maxBy(settings, ['pod', 'port_role'], 'quorum_probe_stalled_links')} > 0`,
      for: '30s',
      severity: 'warning',
      summary: `${templates.pod} has a stalled {{ $labels.port_role }} link.`,
      description: `{{ $value }} {{ $labels.port_role }} links of ${templates.pod} are established, but the peer does not respond.`,
      details: `Peers without a working link:${unlinked}.`,
      inhibitedByEnsemble: [
        ...ENSEMBLE_PAGES,
        'QuorumMembersMissing',
        'QuorumPartialPartition',
        'QuorumProcessHung',
      ],
    },
    {
      name: 'QuorumMeshLoopbackDelivery',
      comment:
        "For a minute, the mesh proxy has delivered the peers' connections to 127.0.0.1, where nothing listens.",
      expr: `${maxBy(settings, ['pod'], `quorum_probe_finding{${matchFindings('QuorumMeshLoopbackDelivery')}}`)} == 1`,
      for: '1m',
      severity: 'warning',
      summary: `The service mesh forwards peer traffic for ${templates.pod} to loopback.`,
      description: `${templates.pod} listens for its peers on the pod's address, and the mesh proxy delivers their connections to 127.0.0.1, so it can never join the quorum.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumProcessHung',
      comment: 'For a minute, the server has left connections unaccepted or data unread.',
      expr: selectFindings(settings, 'QuorumProcessHung'),
      for: '1m',
      severity: 'warning',
      summary: `The server in ${templates.pod} appears to be hung.`,
      description: `The process in ${templates.pod} has left connections unaccepted or bytes unread for more than a minute ({{ $labels.code }}).`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerDisagrees',
      comment: "For two minutes, the server's own status has contradicted its connections.",
      expr: `${maxBy(settings, ['pod'], `quorum_probe_finding{${matchFindings('QuorumServerDisagrees')}}`)} == 1`,
      for: '2m',
      severity: 'warning',
      summary: `${templates.pod} reports a role that its connections contradict.`,
      description: `The srvr response of the server in ${templates.pod} has contradicted its connections for two minutes.`,
      inhibitedByPod: CAUSES,
    },
  ];
}

function buildServerAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  return [
    {
      name: 'QuorumCommitsStalled',
      comment:
        'For 30 seconds, requests have waited in this member without a commit. If commits stall on the leader or on every member, an outage alert sends the page.',
      expr: selectFindings(settings, 'QuorumCommitsStalled'),
      for: '30s',
      severity: 'warning',
      summary: `Writes through ${templates.pod} do not commit.`,
      description: `Requests are waiting in ${templates.pod}, but nothing commits. Check for a stalled disk or a hung thread on this member and on the leader.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerRejectsWork',
      comment:
        'For two minutes, the server has rejected requests or connections because it has reached a limit.',
      expr: selectFindings(settings, 'QuorumServerRejectsWork'),
      for: '2m',
      severity: 'warning',
      summary: `The server in ${templates.pod} rejects some requests.`,
      description: `The server in ${templates.pod} has reached a limit and has rejected requests or connections for two minutes ({{ $labels.code }}). The pod stays ready.`,
      explainedBy: FINDING_LABEL,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerLoginRejected',
      comment:
        "For ten minutes, the server has rejected the sidecar's status requests. That includes a sidecar without credentials, whose finding is only informational.",
      expr: selectFindings(settings, 'QuorumServerLoginRejected'),
      for: '10m',
      severity: 'warning',
      summary: `The server in ${templates.pod} rejects the probe's credentials.`,
      description: `The probe in ${templates.pod} cannot read the server's status, so it cannot detect a server that is connected but not serving.`,
    },
  ];
}

function buildConfigurationAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  return [
    {
      name: 'QuorumBootstrapReady',
      comment:
        'For five minutes, the sidecar has reported the member as ready without a quorum, so that the other pods can be created or resolved.',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_bootstrap')} == 1`,
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} is ready without a quorum.`,
      description: `${templates.pod} has no stable quorum, but the probe reports it as ready so that the ensemble can start. Either a pod of its StatefulSet does not exist, or the headless Service does not publish unready pods. GET /readyz gives the reason.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumMembersMisnamed',
      comment:
        "For five minutes, the sidecar's member list has differed from DNS, from its server or from the other sidecars. Replacing a member makes the lists differ for less time.",
      expr: selectFindings(settings, 'QuorumMembersMisnamed'),
      for: '5m',
      severity: 'warning',
      summary: `The member list of the probe in ${templates.pod} differs from the ensemble.`,
      description: `The member list of the probe in ${templates.pod} does not match the real ensemble ({{ $labels.code }}). Its reports about missing members and the majority may be wrong. If you are replacing a member, finish that first.`,
      explainedBy: FINDING_LABEL,
    },
  ];
}

/**
 * Selects the active findings of an alert, by pod and code. Some findings
 * are only informational in harmless circumstances, and `severity` excludes those.
 */
function selectFindings(settings: RuleSettings, alert: AlertName, severity?: 'warning'): string {
  const matchers = `${matchFindings(alert)}${severity === undefined ? '' : `,severity="${severity}"`}`;
  return `${maxBy(settings, ['pod', 'code'], `quorum_probe_finding{${matchers}}`)} == 1`;
}
