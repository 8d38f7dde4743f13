import { type Alert, type AlertContext, maxBy, OUTAGE_ALERTS } from './alert.ts';
import { listCriticalFindings, listPodsOutOfQuorum, listUnlinkedPeers } from './member-lists.ts';
import { buildOutageAlerts } from './outage-alerts.ts';
import { buildOutdatedPodsAlert } from './outdated-alert.ts';
import { buildPartitionAlert } from './partition-alert.ts';
import { getGroupingLabels } from './settings.ts';
import { LISTED_POD } from './templates.ts';

/** Alerts about an ensemble as a whole. */
export function buildEnsembleAlerts(context: AlertContext): readonly Alert[] {
  return [
    ...buildOutageAlerts(context),
    ...buildLeaderAlerts(context),
    buildSplitBrainAlert(context),
    ...buildMarginAlerts(context),
    buildAtRiskAlert(context),
    buildDivergenceAlert(context),
    buildPartitionAlert(context),
    buildFlappingAlert(context),
    buildOutdatedPodsAlert(context),
  ];
}

/**
 * This alert has no `for` clause because mesh proxies can close the connections within a minute.
 */
function buildAtRiskAlert({ settings, templates }: AlertContext): Alert {
  const found = templates.listInEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'code="quorum-at-risk"',
    where: ' == 1',
    sortBy: 'pod',
    shown: LISTED_POD,
    none: 'none now',
  });
  return {
    name: 'QuorumAtRisk',
    expr: `${maxBy(settings, [], 'quorum_probe_finding{code="quorum-at-risk"}')} == 1`,
    severity: 'warning',
    summary: `${templates.ensemble} works now but is about to lose its quorum.`,
    description: `The members of ${templates.ensemble} are connected but cannot open new connections to each other. The quorum can be lost at the next election or restart, or within a minute if the mesh drains the connections. Reported by:${found}. Their reports give the cause and the remedy.`,
    inhibitedByEnsemble: [...OUTAGE_ALERTS, 'QuorumNoLeader'],
  };
}

function buildDivergenceAlert({ settings, templates }: AlertContext): Alert {
  return {
    name: 'QuorumDataDiverged',
    expr: `${maxBy(settings, [], 'quorum_probe_finding{code="data-diverged"}')} == 1`,
    severity: 'critical',
    summary: `The members of ${templates.ensemble} hold different data.`,
    description: `Members of ${templates.ensemble} held different numbers of entries after the same transaction, so the result of a read depends on the member. Restart no member. Run diagnose, which names the member in the minority.`,
  };
}

function buildLeaderAlerts({ settings, templates, records }: AlertContext): readonly Alert[] {
  const { roles, votersMax } = records;
  const labels = getGroupingLabels(settings).join(', ');
  const listPodsWithRole = (role: string): string =>
    templates.listInEnsemble({
      metric: 'quorum_probe_member_role',
      matchers: `role="${role}"`,
      where: ' == 1',
      sortBy: 'pod',
      shown: LISTED_POD,
      none: 'none seen',
    });
  return [
    {
      name: 'QuorumNoLeader',
      // Every member must be scraped, because a missing probe could be the leader's.
      expr: [
        `sum by (${labels}) (${roles.record}{role="leader"}) == 0`,
        `and sum by (${labels}) (${roles.record}{role=~"learner|looking|absent"}) >= ${votersMax.record}`,
        `unless max by (${labels}) (up{job="${settings.job}"} == 0)`,
      ].join('\n'),
      for: '1m',
      severity: 'critical',
      summary: `${templates.ensemble} has no leader.`,
      description: `All members of ${templates.ensemble} were scraped and none is the leader. Members in a leader election:${listPodsWithRole('looking')}.`,
      inhibitedByEnsemble: OUTAGE_ALERTS,
    },
    {
      name: 'QuorumTwoLeaders',
      // A hung former leader keeps its sockets and thus its role, but it is out of the quorum.
      expr: `${records.activeLeaders.record} > 1`,
      // A partitioned leader keeps its role until its own timeout expires.
      for: '1m',
      severity: 'critical',
      summary: `${templates.ensemble} has {{ $value }} leaders.`,
      description: `Several members of ${templates.ensemble} act as the leader:${listPodsWithRole('leader')}. Either a network partition separates them, or they have different voter lists and this is a split brain.`,
      inhibitedByEnsemble: ['QuorumLost'],
    },
  ];
}

function buildMarginAlerts(context: AlertContext): readonly Alert[] {
  const { templates, records } = context;
  const { marginMax, votersMax, majorityMax } = records;
  return [
    {
      name: 'QuorumMarginZero',
      expr: `${marginMax.record} == 0\nand ${votersMax.record} >= 3`,
      // Kubernetes recovers from a node failure in less time: five minutes to evict the pod, six
      // minutes to detach its volume, and then the server's startup.
      for: '15m',
      severity: 'critical',
      summary: `${templates.ensemble} loses its quorum with one more failure.`,
      description: `${templates.ensemble} has had only a bare majority of its voters for 15 minutes. Out of quorum:${listPodsOutOfQuorum(context)}; critical findings:${listCriticalFindings(context)}. Do not restart any other member until they are back.`,
      inhibitedByEnsemble: [...OUTAGE_ALERTS, 'QuorumNoLeader', 'QuorumTwoLeaders'],
    },
    {
      name: 'QuorumMembersMissing',
      expr: `${marginMax.record} < ${votersMax.record} - ${majorityMax.record}\nand ${votersMax.record} >= 3`,
      for: '5m',
      severity: 'warning',
      summary: `Members of ${templates.ensemble} are missing from its quorum.`,
      description: `${templates.ensemble} can lose {{ $value }} more voters. Without a working link:${listUnlinkedPeers(context)}; out of quorum:${listPodsOutOfQuorum(context)}.`,
      inhibitedByEnsemble: [
        ...OUTAGE_ALERTS,
        'QuorumNoLeader',
        'QuorumTwoLeaders',
        'QuorumMarginZero',
      ],
    },
  ];
}

function buildFlappingAlert({ settings, templates }: AlertContext): Alert {
  return {
    name: 'QuorumLeaderFlapping',
    // Each leader change counts twice, once for the old leader and once for the new one. A rolling
    // restart causes two or three leader changes and stays below the threshold.
    expr: `sum by (${getGroupingLabels(settings).join(', ')}) (changes(quorum_probe_member_role{role="leader"}[15m])) >= 8`,
    severity: 'warning',
    summary: `${templates.ensemble} keeps changing leaders.`,
    description: `Leadership in ${templates.ensemble} was taken or lost {{ $value }} times in 15 minutes. Each change stops writes for the duration of an election.`,
    inhibitedByEnsemble: OUTAGE_ALERTS,
  };
}

function buildSplitBrainAlert({ settings, templates }: AlertContext): Alert {
  return {
    name: 'QuorumSplitBrainRisk',
    expr: `${maxBy(settings, [], 'quorum_probe_finding{code="split-brain-risk"}')} == 1`,
    // After a dynamic reconfiguration, the probes learn the new list at slightly different times.
    for: '30s',
    severity: 'critical',
    summary: `${templates.ensemble} is at risk of a split brain.`,
    description: `The members of ${templates.ensemble} have voter lists that allow two separate majorities, so the next election can lose acknowledged writes. Do not restart the leader. Revert the resize.`,
    inhibitedByEnsemble: ['QuorumTwoLeaders'],
  };
}
