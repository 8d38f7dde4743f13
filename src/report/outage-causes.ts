/** Lists what this member knows about the origin of an outage. The alerting rules choose among the lists of all members. */

import type { Finding, Report } from '../model/report.ts';
import { BLOCKED_BY_SCRIPT } from '../model/server-status.ts';
import type { ServerFault } from '../model/vocabulary.ts';
import type { FindingCode } from '../problems/findings.ts';
import type { MemberCause } from '../problems/outage-causes.ts';
import { hasConditionLasted } from '../quorum/conditions.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { getFreshServerStatus } from '../quorum/local/server-faults.ts';
import { UNBROKEN_MS } from '../quorum/outage-timer.ts';
import type { Outages } from '../quorum/outages.ts';
import { listAbsentPods } from './findings/absent-pods.ts';
import { explainLoneServer } from './findings/lone-server.ts';
import { explainDnsOutage } from './findings/member-dns.ts';

type Causes = NonNullable<Report['quorum']['causes']>;

const CAUSE_BY_FAULT: Readonly<Partial<Record<ServerFault, MemberCause>>> = {
  'not-running': 'server-stopped',
  hung: 'server-hung',
  syncing: 'syncing',
  'port-closed': 'not-serving',
  'not-serving': 'not-serving',
};

const CAUSE_BY_FINDING: Readonly<Partial<Record<FindingCode, MemberCause>>> = {
  'ztunnel-down': 'mesh-fault',
  'mesh-loopback-delivery': 'mesh-fault',
  'mesh-refuses-peers': 'mesh-fault',
  'exhausted-passthrough-ports': 'mesh-fault',
  'loopback-only-listener': 'wrong-listener',
  'listener-address-mismatch': 'wrong-listener',
  'stale-peer-address': 'old-addresses',
  'file-descriptors-exhausted': 'descriptors-exhausted',
  'handshake-fails': 'handshake-fails',
};

export function listOutageCauses(
  evaluation: Evaluation,
  findings: readonly Finding[],
  outages: Outages,
): Causes {
  const own = [...new Set(listOwnCauses(evaluation, findings, outages))];
  return [...own.map((code) => ({ code })), ...listPeerCauses(evaluation)];
}

function listOwnCauses(
  evaluation: Evaluation,
  findings: readonly Finding[],
  outages: Outages,
): MemberCause[] {
  const { inQuorum, inQuorumByLinks, fault } = evaluation.quorumStatus;
  // The findings of a member that is in a quorum have not caused an outage.
  if (inQuorum.kind === 'in') return outages.reported.includes('quorum') ? ['keeps-leaving'] : [];
  const isBlocked =
    getFreshServerStatus(evaluation.observation)?.status.reason === BLOCKED_BY_SCRIPT;
  // An outage is reported only after `UNBROKEN_MS`. A server that has run for less time has therefore restarted during it.
  const hasRestarted =
    outages.reported.length > 0 &&
    fault !== 'not-running' &&
    !hasConditionLasted(evaluation.history, 'server-running', UNBROKEN_MS);
  const causes: (MemberCause | null | undefined)[] = [
    isBlocked ? 'script-running' : fault && CAUSE_BY_FAULT[fault],
    explainLoneServer(evaluation) && 'server-alone',
    explainDnsOutage(evaluation) && 'dns-down',
    hasRestarted ? 'server-restarted' : null,
    inQuorumByLinks.kind === 'out' ? 'too-few-peers' : null,
    ...findings.map(({ code }) => CAUSE_BY_FINDING[code]),
  ];
  return causes.filter((cause) => cause != null);
}

function listPeerCauses(evaluation: Evaluation): Causes {
  const { quorumStatus, peers, votes, size } = evaluation;
  // A stopped server has no connections, which says nothing about its peers.
  if (quorumStatus.role === 'absent') return [];
  const isIn = quorumStatus.inQuorum.kind === 'in';
  // A peer whose name has never resolved has the status `unknown`, because no connection can be matched to it.
  // If the quorum also has fewer votes than voters, such a peer counts as disconnected.
  const lacksVotes = votes !== null && size !== null && votes < size;
  const disconnected = peers.filter(({ status, addresses }) =>
    status === 'unknown'
      ? isIn && lacksVotes && addresses.length === 0
      : status === 'missing' || status === 'connecting' || status === 'stalled',
  );
  // A pod counts as absent if its DNS name is gone. A missing connection would prove nothing, because followers
  // need not connect to each other. A working connection overrides DNS.
  const linked = new Set(peers.filter(({ status }) => status === 'linked').map(({ name }) => name));
  const absent = listAbsentPods(evaluation).filter(({ name }) => !linked.has(name));
  return (
    [
      ['pods-absent', absent],
      [isIn ? 'peers-out' : 'peers-disconnected', disconnected],
    ] as const
  ).flatMap(([code, members]) =>
    members.length === 0 ? [] : { code, peers: members.map(({ name }) => name) },
  );
}
