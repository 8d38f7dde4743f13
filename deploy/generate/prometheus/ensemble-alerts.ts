import { type Alert, type Makings, maxBy } from './alert.ts';
import { partialPartition } from './partition-alert.ts';
import { groupingOf } from './settings.ts';
import { withoutQuorum } from './systems.ts';

/** Alerts about an ensemble as a whole. */
export function ensembleAlerts(makings: Makings): readonly Alert[] {
  return [
    lost(makings),
    ...leaders(makings),
    ...margins(makings),
    atRisk(makings),
    partialPartition(makings),
    flapping(makings),
  ];
}

/**
 * This alert has no `for` clause because mesh proxies can close the connections within a minute.
 */
function atRisk({ settings, words }: Makings): Alert {
  const found = words.ofEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'code="quorum-at-risk"',
    where: ' == 1',
    sortBy: 'pod',
    shown: '{{ .Labels.pod }}',
    none: 'none now',
  });
  return {
    name: 'QuorumAtRisk',
    expr: `${maxBy(settings, [], 'quorum_probe_finding{code="quorum-at-risk"}')} == 1`,
    severity: 'warning',
    summary: `${words.ensemble} works now but is about to lose its quorum.`,
    description: `The members of ${words.ensemble} are connected but cannot open new connections to each other. The quorum can be lost at the next election or restart, or within a minute if the mesh drains the connections. Reported by:${found}. Their reports give the cause and the remedy.`,
    followsFromEnsemble: ['QuorumLost', 'QuorumNoLeader'],
  };
}

function outOfQuorum({ words }: Makings): string {
  return words.ofEnsemble({
    metric: 'quorum_probe_in_quorum',
    where: ' == 0',
    sortBy: 'pod',
    shown: '{{ .Labels.pod }}',
    none: 'none seen',
  });
}

/** Ensemble alerts inhibit the member alerts, so their descriptions list the members' findings. */
function criticalFindings({ words }: Makings): string {
  return words.ofEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'severity="critical"',
    where: ' == 1',
    sortBy: 'pod',
    shown: '{{ .Labels.pod }} {{ .Labels.code }}',
    none: 'none',
  });
}

function lost(makings: Makings): Alert {
  const { settings, words, records } = makings;
  return {
    name: 'QuorumLost',
    expr: `${records.inQuorumMax.record} == 0`,
    for: '1m',
    severity: 'critical',
    summary: `${words.ensemble} has no quorum.`,
    description: `None of the scraped members of ${words.ensemble} is in a quorum:${outOfQuorum(makings)}. ${withoutQuorum(settings)} Critical findings:${criticalFindings(makings)}.`,
  };
}

function leaders({ settings, words, records }: Makings): readonly Alert[] {
  const { roles, votersMax } = records;
  const of = groupingOf(settings).join(', ');
  const having = (role: string): string =>
    words.ofEnsemble({
      metric: 'quorum_probe_member_role',
      matchers: `role="${role}"`,
      where: ' == 1',
      sortBy: 'pod',
      shown: '{{ .Labels.pod }}',
      none: 'none seen',
    });
  return [
    {
      name: 'QuorumNoLeader',
      // Every member must be scraped, because a missing probe could be the leader's.
      expr: [
        `sum by (${of}) (${roles.record}{role="leader"}) == 0`,
        `and sum by (${of}) (${roles.record}{role=~"learner|looking|absent"}) >= ${votersMax.record}`,
        `unless max by (${of}) (up{job="${settings.job}"} == 0)`,
      ].join('\n'),
      for: '1m',
      severity: 'critical',
      summary: `${words.ensemble} has no leader.`,
      description: `All members of ${words.ensemble} were scraped and none is the leader. Members in a leader election:${having('looking')}.`,
      followsFromEnsemble: ['QuorumLost'],
    },
    {
      name: 'QuorumTwoLeaders',
      expr: `sum by (${of}) (${roles.record}{role="leader"}) > 1`,
      // A partitioned leader keeps its role until its own timeout expires.
      for: '1m',
      severity: 'critical',
      summary: `${words.ensemble} has {{ $value }} leaders.`,
      description: `Several members of ${words.ensemble} act as the leader:${having('leader')}. Either a network partition separates them, or they have different voter lists and this is a split brain.`,
      followsFromEnsemble: ['QuorumLost'],
    },
  ];
}

function margins(makings: Makings): readonly Alert[] {
  const { words, records } = makings;
  const { marginMax, votersMax, majorityMax } = records;
  const unlinked = words.ofEnsemble({
    metric: 'quorum_probe_peer_linked',
    where: ' == 0',
    sortBy: 'pod',
    shown: '{{ .Labels.pod }} to {{ .Labels.peer }}',
    none: 'none seen',
  });
  return [
    {
      name: 'QuorumMarginZero',
      expr: `${marginMax.record} == 0\nand ${votersMax.record} >= 3`,
      // Kubernetes recovers from a node failure in less time: five minutes to evict the pod, six
      // minutes to detach its volume, and then the server's startup.
      for: '15m',
      severity: 'critical',
      summary: `${words.ensemble} loses its quorum with one more failure.`,
      description: `${words.ensemble} has had only a bare majority of its voters for 15 minutes. Out of quorum:${outOfQuorum(makings)}; critical findings:${criticalFindings(makings)}. Do not restart any other member until they are back.`,
      followsFromEnsemble: ['QuorumLost', 'QuorumNoLeader', 'QuorumTwoLeaders'],
    },
    {
      name: 'QuorumMembersMissing',
      expr: `${marginMax.record} < ${votersMax.record} - ${majorityMax.record}\nand ${votersMax.record} >= 3`,
      for: '5m',
      severity: 'warning',
      summary: `Members of ${words.ensemble} are missing from its quorum.`,
      description: `${words.ensemble} can lose {{ $value }} more voters. Without a working link:${unlinked}; out of quorum:${outOfQuorum(makings)}.`,
      followsFromEnsemble: ['QuorumLost', 'QuorumNoLeader', 'QuorumTwoLeaders', 'QuorumMarginZero'],
    },
  ];
}

function flapping({ settings, words }: Makings): Alert {
  return {
    name: 'QuorumLeaderFlapping',
    // Each leader change counts twice, once for the old leader and once for the new one. A rolling
    // restart causes two or three leader changes and stays below the threshold.
    expr: `sum by (${groupingOf(settings).join(', ')}) (changes(quorum_probe_member_role{role="leader"}[15m])) >= 8`,
    severity: 'warning',
    summary: `${words.ensemble} keeps changing leaders.`,
    description: `Leadership in ${words.ensemble} was taken or lost {{ $value }} times in 15 minutes. Each change stops writes for the duration of an election.`,
  };
}
