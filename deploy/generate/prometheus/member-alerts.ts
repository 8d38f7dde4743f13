import { FINDING_CODES, type FindingCode } from '../../../src/model/findings.ts';
import { type Alert, type AlertContext, type AlertName, maxBy, OUTAGE_ALERTS } from './alert.ts';
import { buildCertificateAlert } from './certificate-alert.ts';
import type { RuleSettings } from './settings.ts';
import { getGroupingLabels } from './settings.ts';

/** Critical findings that have a dedicated alert. */
const DEDICATED_ALERTS: Readonly<Partial<Record<FindingCode, AlertName>>> = {
  'stale-scan': 'QuorumProbeStale',
  'partial-partition': 'QuorumPartialPartition',
  'mesh-loopback-delivery': 'QuorumMeshLoopbackDelivery',
  'duplicate-leader': 'QuorumTwoLeaders',
  'leader-without-quorum': 'QuorumMemberOut',
  'no-quorum': 'QuorumMemberOut',
  'split-brain-risk': 'QuorumSplitBrainRisk',
  'commits-stalled': 'QuorumCommitsStalled',
};

/** Critical findings that the generic QuorumCriticalFinding alert covers. */
export const OTHER_CRITICAL_FINDINGS: readonly FindingCode[] = FINDING_CODES.filter(
  ({ code, severity }) => severity === 'critical' && DEDICATED_ALERTS[code] === undefined,
).map(({ code }) => code);

const ENSEMBLE_PAGES: readonly AlertName[] = [
  ...OUTAGE_ALERTS,
  'QuorumNoLeader',
  'QuorumTwoLeaders',
  'QuorumMarginZero',
  'QuorumSplitBrainRisk',
];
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
  const inhibitedByEnsemble = [...ENSEMBLE_PAGES, 'QuorumMembersMissing'] as const;
  return [
    {
      name: 'QuorumMemberOut',
      expr: `quorum_probe_in_quorum == 0\nand on (${getGroupingLabels(settings).join(', ')}) ${records.inQuorumMax.record} == 1`,
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} is out of its quorum.`,
      description: `${templates.pod} has been out of the quorum for 5 minutes while the other members have one. Findings:${findings}.`,
      inhibitedByEnsemble,
      inhibitedByPod: CAUSES,
    },
    {
      name: 'QuorumMemberUnknown',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_verdict{verdict="unknown"}')} == 1`,
      for: '10m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} does not know the state of its member.`,
      description: `The verdict for ${templates.pod} has been unknown for 10 minutes because the probe lacks configuration or cannot read all sockets. Findings:${findings}.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
      inhibitedByPod: [...CAUSES, 'QuorumMembersMisnamed', 'QuorumProbeStale'],
    },
    {
      name: 'QuorumMemberNotReady',
      // Ensembles without a quorum are excluded. QuorumLost covers them, and expanding the
      // description for each of their members at every evaluation is expensive.
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_ready')} == 0\nunless on (${getGroupingLabels(settings).join(', ')}) ${records.inQuorumMax.record} == 0`,
      for: '15m',
      severity: 'warning',
      summary: `${templates.pod} has not been ready for 15 minutes.`,
      description: `The probe has reported ${templates.pod} as not ready for 15 minutes. Findings:${findings}.`,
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
      expr: selectFindings(settings, OTHER_CRITICAL_FINDINGS.join('|')),
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} has the critical finding {{ $labels.code }}.`,
      description: `The probe in ${templates.pod} has reported {{ $labels.code }} for 5 minutes. See the runbook section with that name.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
      inhibitedByPod: ['QuorumMeshLoopbackDelivery', 'QuorumProcessHung'],
    },
    {
      name: 'QuorumStalledLink',
      expr: `${maxBy(settings, ['pod', 'port_role'], 'quorum_probe_stalled_links')} > 0`,
      for: '30s',
      severity: 'warning',
      summary: `${templates.pod} has a stalled {{ $labels.port_role }} link.`,
      description: `{{ $value }} {{ $labels.port_role }} links of ${templates.pod} are established, but the peer does not respond. Peers without a working link:${unlinked}.`,
      inhibitedByEnsemble: [
        ...ENSEMBLE_PAGES,
        'QuorumMembersMissing',
        'QuorumPartialPartition',
        'QuorumProcessHung',
      ],
    },
    {
      name: 'QuorumMeshLoopbackDelivery',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_finding{code="mesh-loopback-delivery"}')} == 1`,
      for: '1m',
      severity: 'warning',
      summary: `The service mesh forwards peer traffic for ${templates.pod} to loopback.`,
      description: `${templates.pod} listens for its peers on the pod's address, and the mesh proxy delivers their connections to 127.0.0.1, so it can never join the quorum.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumProcessHung',
      expr: selectFindings(settings, 'accept-queue-backlog|unread-bytes'),
      for: '1m',
      severity: 'warning',
      summary: `The server in ${templates.pod} appears to be hung.`,
      description: `The process in ${templates.pod} has left connections unaccepted or bytes unread for more than a minute ({{ $labels.code }}).`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerDisagrees',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_finding{code="srvr-disagrees"}')} == 1`,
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
      expr: selectFindings(settings, 'commits-stalled'),
      for: '30s',
      // If commits stall on the leader or on every member, an outage alert sends the page.
      severity: 'warning',
      summary: `Writes through ${templates.pod} do not commit.`,
      description: `Requests are waiting in ${templates.pod}, but nothing commits. Check for a stalled disk or a hung thread on this member and on the leader.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerRejectsWork',
      expr: selectFindings(settings, 'server-rejects-work|client-connection-limit'),
      for: '2m',
      severity: 'warning',
      summary: `The server in ${templates.pod} rejects some requests.`,
      description: `The server in ${templates.pod} has reached a limit and has rejected requests or connections for two minutes ({{ $labels.code }}). The pod stays ready.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumServerLoginRejected',
      expr: selectFindings(settings, 'server-login-rejected'),
      for: '10m',
      severity: 'warning',
      summary: `The server in ${templates.pod} rejects the probe's credentials.`,
      description: `The probe in ${templates.pod} cannot read the server's status, so it cannot detect a server that is connected but not serving.`,
    },
  ];
}

function buildConfigurationAlerts({ settings, templates }: AlertContext): readonly Alert[] {
  const codes =
    'service-mismatch|not-a-member|members-unresolved|member-list-mismatch|configured-voters-differ';
  return [
    {
      name: 'QuorumBootstrapReady',
      expr: `${maxBy(settings, ['pod'], 'quorum_probe_bootstrap')} == 1`,
      for: '5m',
      severity: 'warning',
      summary: `${templates.pod} is ready without a quorum.`,
      description: `${templates.pod} has no stable quorum, but the probe reports it as ready so that the ensemble can start. Either a pod of its StatefulSet does not exist, or the headless Service does not publish unready pods. GET /readyz gives the reason.`,
      inhibitedByEnsemble: ENSEMBLE_PAGES,
    },
    {
      name: 'QuorumMembersMisnamed',
      expr: selectFindings(settings, codes),
      for: '1m',
      severity: 'warning',
      summary: `The probe in ${templates.pod} has an incorrect member list.`,
      description: `The member list of the probe in ${templates.pod} does not match the real ensemble ({{ $labels.code }}). Its reports about missing members and the majority may be wrong.`,
    },
  ];
}

/** Selects the active findings whose code matches the regular expression, by pod and code. */
function selectFindings(settings: RuleSettings, codes: string): string {
  return `${maxBy(settings, ['pod', 'code'], `quorum_probe_finding{code=~"${codes}"}`)} == 1`;
}
