import { formatPrimaryFinding } from '../model/findings.ts';
import { isOpen, type Link, type Listener } from '../model/link.ts';
import type { Observation } from '../model/observation.ts';
import { dialsBothWays, getLinksPerPair, isPeerPort, type PortSpec } from '../model/profile.ts';
import {
  describeMissingPod,
  describeReadiness,
  getReadinessOverride,
  type Readiness,
  type ReadinessReport,
} from '../model/readiness.ts';
import type {
  Check,
  Finding,
  MemberRole,
  PeerReport,
  PortReport,
  Report,
  Verdict,
} from '../model/report.ts';
import { createStateCounts } from '../model/socket.ts';
import { holdsRole, noteHeld } from '../quorum/conditions.ts';
import type { ReportTimeline } from '../quorum/ensemble/report-timing.ts';
import { reportEnsemble } from '../quorum/ensemble/summary.ts';
import { buildEnsembleView, type LocalReport } from '../quorum/ensemble/view.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import {
  getLinksByRole,
  getPeerFacingRow,
  getStallDurationMs,
  groupRowsByPeer,
} from '../quorum/links.ts';
import { countObservers, findMemberByAddress, listObserverNames } from '../quorum/members.ts';
import { getVotes, toInQuorumFlag } from '../quorum/membership.ts';
import type { QuorumStatus } from '../quorum/quorum-status.ts';
import { evaluateReachability } from '../quorum/reachability.ts';
import { runChecks } from './checks.ts';
import { buildPartitionFindings, detectEnsembleFindings } from './findings/ensemble.ts';
import type { FindingDraft } from './findings/finding.ts';
import { detectFindings } from './findings/index.ts';
import { reportObservation } from './observed.ts';

/** The report, with what the members' reports say together where their probes are asked. */
export function buildReport(evaluation: Evaluation): Report {
  const alone = write(evaluation, []);
  const { asked } = evaluation.observation;
  const { profile, podName } = evaluation.settings;
  const answers = asked.peers?.answer.answers ?? null;
  const observers = listObserverNames(evaluation.members, podName);
  const view = buildEnsembleView({ own: alone, answers, profile, observers });
  const { ensemble, partition } = reportEnsemble(
    view,
    profile.quorum,
    evaluation.observation,
    evaluation.history,
  );
  const moments = momentsOf(evaluation);
  const together =
    asked.peers === null
      ? []
      : [
          ...buildPartitionFindings(partition, view, profile),
          ...detectEnsembleFindings(view, moments, profile.advice),
        ];
  const own = together.length === 0 ? alone : write(evaluation, together);
  return { ...own, ensemble };
}

function momentsOf({
  settings: { ensemble },
  quorumStatus,
  history,
  observation,
}: Evaluation): ReportTimeline {
  const names = ensemble.kind === 'members' ? ensemble.members.map(({ name }) => name) : [];
  return {
    sights: observation.asked.peers?.answer.sights ?? new Map(),
    roleSinceMs: holdsRole(history, quorumStatus.role).sinceMs,
    listSinceMs: noteHeld(history, `members ${names.join(' ')}`).sinceMs,
  };
}

function write(evaluation: Evaluation, together: readonly FindingDraft[]): LocalReport {
  const { observation, settings, sockets, quorumStatus, readiness } = evaluation;
  const findings = detectFindings(evaluation, together);
  const checks = runChecks(evaluation, findings);
  return {
    ...reportObservation(observation, settings),
    member: { name: settings.podName, addresses: sockets.podAddresses.slice(0, ADDRESS_CAP) },
    role: quorumStatus.role,
    inQuorum: toInQuorumFlag(quorumStatus.inQuorum),
    ready: readiness.kind === 'ready',
    readiness: reportReadiness(readiness, observation, checks, findings),
    bootstrap: getReadinessOverride(readiness) !== null,
    verdict: verdictOf(quorumStatus, readiness, checks, findings),
    quorum: quorumOf(evaluation),
    checks,
    findings,
    ports: reportPorts(evaluation),
    links: reportLinks(evaluation),
    peers: reportPeers(evaluation),
    mesh: { kind: sockets.mesh.kind, inbound: sockets.mesh.inbound },
  };
}

function verdictOf(
  quorumStatus: QuorumStatus,
  readiness: Readiness,
  checks: Report['checks'],
  findings: Report['findings'],
): Verdict {
  if (getReadinessOverride(readiness) !== null) return 'degraded';
  if (readiness.kind === 'unknown') return 'unknown';
  if (quorumStatus.inQuorum.kind === 'out') return 'broken';
  const flawed =
    checks.some((check) => check.status === 'warn' || check.status === 'fail') ||
    findings.some((finding) => finding.severity !== 'info');
  return flawed ? 'degraded' : 'healthy';
}

function quorumOf({ quorumStatus, size, majority }: Evaluation): Report['quorum'] {
  const votes = quorumStatus.role === 'standalone' ? 1 : getVotes(quorumStatus);
  const margin =
    votes !== null && majority !== null && size !== null ? Math.min(votes, size) - majority : null;
  return { size, majority, votes, margin };
}

/** Readiness as the report shows it: with times of the wall clock, and why in one line. */
function reportReadiness(
  readiness: Readiness,
  { at, nowMs }: Pick<Observation, 'at' | 'nowMs'>,
  checks: readonly Check[],
  findings: readonly Finding[],
): ReadinessReport {
  const wallMs = Date.parse(at);
  const iso = (ms: number): string => new Date(wallMs + Math.round(ms - nowMs)).toISOString();
  const awaiting = getReadinessOverride(readiness);
  const report: ReadinessReport = {
    state: readiness.kind,
    by: readiness.kind === 'ready' ? readiness.by : null,
    since: iso(readiness.sinceMs),
    until: readiness.kind === 'settling' ? iso(readiness.untilMs) : null,
    reason:
      awaiting?.by === 'missing-pod' ? describeMissingPod(awaiting.pod) : whyNot(checks, findings),
  };
  return { ...report, reason: describeReadiness(report, wallMs) };
}

/** The finding to read first with its remedy, else the first check that does not pass. */
function whyNot(checks: readonly Check[], findings: readonly Finding[]): string {
  const finding = formatPrimaryFinding(findings);
  if (finding !== null) return finding;
  const passing = findings.find(({ code }) => code === 'no-quorum');
  if (passing !== undefined) return passing.summary;
  const check = (['fail', 'unknown', 'warn'] as const)
    .map((wanted) => checks.find(({ status }) => status === wanted))
    .find((found) => found !== undefined);
  return check === undefined ? 'it is in no quorum' : `${check.name}: ${check.reason}`;
}

/** Addresses in one list of the report; a neighbour can bind a port on as many as it likes. */
const ADDRESS_CAP = 16;

/** Every watched port, listening or not. */
function reportPorts(evaluation: Evaluation): PortReport[] {
  const { table, sockets, settings } = evaluation;
  return settings.profile.ports.flatMap((spec) =>
    spec.ports.map((port): PortReport => {
      const listener = sockets.listeners.find((candidate) => candidate.port === port);
      const counts = table.ports.get(port);
      const links = getLinksByRole(sockets, spec.role).filter((link) => link.port === port);
      const open = links.filter(isOpen);
      // Links with clients are counted, and not kept.
      const counted = isPeerPort(spec) ? links : [counts ?? { unreadBytes: 0, unackedBytes: 0 }];
      return {
        port,
        role: spec.role,
        listener: listener === undefined ? null : reportListener(listener),
        links: {
          inbound: isPeerPort(spec)
            ? open.filter(({ direction }) => direction === 'inbound').length
            : (sockets.clientLinks.get(port) ?? 0),
          outbound: open.filter(({ direction }) => direction === 'outbound').length,
          stalled: stalledLinks(evaluation, links),
          connecting: links.filter(({ state }) => state === 'connecting').length,
          expected: expectedLinks(evaluation, spec, port),
        },
        unreadBytes: counted.reduce((sum, one) => sum + one.unreadBytes, 0),
        unackedBytes: counted.reduce((sum, one) => sum + one.unackedBytes, 0),
        states: { ...(counts?.states ?? createStateCounts()) },
      };
    }),
  );
}

function reportListener(listener: Listener): PortReport['listener'] {
  const { reach, addresses, acceptQueue, acceptQueueLimit } = listener;
  return { reach, addresses: addresses.slice(0, ADDRESS_CAP), acceptQueue, acceptQueueLimit };
}

const LINK_CAP = 200;

/** Links on peer ports for the report, the troubled ones first where there are too many. */
function reportLinks({ sockets, members, history }: Evaluation): Report['links'] {
  return sockets.links
    .toSorted((a, b) => Number(a.state === 'up') - Number(b.state === 'up'))
    .slice(0, LINK_CAP)
    .map((link) => {
      const { role, port, direction, peer, state, unackedBytes } = link;
      return {
        ...{ role, port, direction, state, unackedBytes },
        peer: peer === null ? null : (findMemberByAddress(members, peer)?.name ?? peer),
        stalledMs: state === 'stalled' ? getStallDurationMs(link, history) : null,
        vitals: getPeerFacingRow(link)?.vitals ?? null,
      };
    });
}

/** The configured peers with what the kernel says of their links. */
function reportPeers(evaluation: Evaluation): PeerReport[] {
  const rows = groupRowsByPeer(evaluation.sockets);
  return evaluation.peers.map((peer) => {
    const known = { ...peer, reach: evaluateReachability(evaluation, peer) };
    const total = evaluation.traffic.get(peer.name)?.total;
    if (total === undefined) return { ...known, vitals: null };
    const vitals = peer.addresses
      .flatMap((address) => rows.get(address) ?? [])
      .flatMap((row) => row.vitals ?? []);
    const heardMs = vitals.flatMap(({ lastHeardMs }) => lastHeardMs ?? []);
    const lastHeardMs = heardMs.length === 0 ? null : Math.min(...heardMs);
    const heard = vitals.find((one) => lastHeardMs !== null && one.lastHeardMs === lastHeardMs);
    const rttMs = heard?.rttMs ?? null;
    const { sentBytes, receivedBytes, retransmittedBytes } = total;
    const exchanged = { sentBytes, receivedBytes, retransmittedBytes };
    return { ...known, vitals: { lastHeardMs, rttMs, ...exchanged } };
  });
}

/** Links a healthy member of this role holds on the port. */
function expectedLinks(
  { settings, quorumStatus, size }: Evaluation,
  spec: PortSpec,
  port: number,
): number | null {
  const rule = settings.profile.quorum;
  const perPair = getLinksPerPair(spec);
  if (perPair === null || size === null || spec.ports[0] !== port) return null;
  const others = (size - 1 + countObservers(settings.ensemble)) * perPair.usual;
  if (spec.links.kind !== 'hub') return dialsBothWays(spec) ? 2 * others : others;
  if (rule.kind !== 'hub' || rule.port !== spec.role) return null;
  const byRole: Partial<Record<MemberRole, number>> = { leader: others, learner: 1, standalone: 0 };
  return byRole[quorumStatus.role] ?? null;
}

/** Behind a proxy the stall shows on its outer rows: one link of each peer that does not acknowledge. */
function stalledLinks({ quorumPeers }: Evaluation, links: readonly Link[]): number {
  const own = links.filter(({ state }) => state === 'stalled').length;
  const hidden = links.filter((link) => link.peer === null && isOpen(link)).length;
  const peers = quorumPeers.captured.filter(({ status }) => status === 'stalled').length;
  return own + Math.min(hidden, peers);
}
