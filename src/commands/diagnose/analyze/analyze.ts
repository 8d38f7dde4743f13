import type { EnsembleDocument } from '../../../model/ensemble.ts';
import type { MemberReport, PeerResponse } from '../../../model/evidence.ts';
import type { Report } from '../../../model/report.ts';
import type { EvaluationSettings } from '../../../model/settings.ts';
import { reportEnsemble } from '../../../quorum/ensemble/summary.ts';
import { buildEnsembleView, toMemberReport } from '../../../quorum/ensemble/view.ts';
import type { Collection } from '../collect/collection.ts';
import { findCauses } from './causes.ts';
import { type EvaluatedMember, evaluateMember, isDown, type ObservedMember } from './members.ts';
import { analyzeNetworkPaths } from './paths.ts';
import type { Cause, DiagnosedMember, EnsembleDiagnosis, Health } from './schema.ts';
import { summarizeDiagnosis } from './summary.ts';

/** All that the judging of an ensemble needs. */
export interface EnsembleEvidence
  extends Pick<
    Collection,
    'at' | 'target' | 'namespace' | 'size' | 'surroundings' | 'gaps' | 'damage'
  > {
  /** In their order, those of whom nothing was got included. */
  readonly members: readonly ObservedMember[];
  /** Settings for one look; the pod's name is each member's own. */
  readonly settings: EvaluationSettings;
  /** By what the profile is known. */
  readonly profileBy: string;
}

/** Judges all members of an ensemble together. Pure: the same collection always gives the same diagnosis. */
export function analyzeEnsemble(evidence: EnsembleEvidence): EnsembleDiagnosis {
  const { at, target, namespace, size, surroundings, settings } = evidence;
  const { profile } = settings;
  const members = evaluateMembers(evidence.members, settings);
  const paths = analyzeNetworkPaths(
    members.flatMap(({ name, addresses, hostNetwork, reads: [first, second], report }) =>
      first && second && report
        ? [{ name, addresses, hostNetwork, mesh: report.mesh.kind, reads: [first, second] }]
        : [],
    ),
  );
  const ensemble = buildEnsembleDocument(members, evidence);
  const hasQuorum = ensemble?.verdict === 'healthy' || ensemble?.verdict === 'degraded';
  const causes = findCauses({ members, paths, surroundings, profile, hasQuorum });
  const health = determineHealth(evidence, members, ensemble, causes);
  const kinds = members.flatMap(({ report }) => report?.mesh.kind ?? []);
  return {
    schemaVersion: 1,
    ...{ at, target, namespace, health },
    summary: summarizeDiagnosis({ ...evidence, members, ensemble, causes, health }),
    profile: { name: profile.name, by: evidence.profileBy },
    size:
      size.kind === 'known'
        ? { members: size.members, by: size.by }
        : { members: null, by: size.reason },
    mesh: kinds.find((kind) => kind !== 'none' && kind !== 'unknown') ?? kinds[0] ?? 'unknown',
    causes,
    members: members.map(toDiagnosedMember),
    paths,
    ensemble,
    gaps: [...evidence.damage, ...listGaps(evidence, members)],
  };
}

/** Those in a mesh are judged once more where others are not: what their proxies do follows from it. */
function evaluateMembers(
  observed: readonly ObservedMember[],
  settings: EvaluationSettings,
): EvaluatedMember[] {
  const members = observed.map((member) => evaluateMember(member, settings));
  const unmeshed = members.filter(({ report }) => report?.mesh.kind === 'none');
  if (unmeshed.length === 0 || unmeshed.length === members.length) return members;
  const answers = new Map(unmeshed.map((member) => [member.name, toPeerResponse(member)]));
  const peers = { answer: { answers, history: new Map(), sights: new Map() }, atMs: 0 };
  return members.map((member) =>
    unmeshed.includes(member) ? member : evaluateMember(member, settings, { peers }),
  );
}

/** The same value that the probes and the page show, from the first member that was seen. */
function buildEnsembleDocument(
  members: readonly EvaluatedMember[],
  { settings: { profile, ensemble }, at }: EnsembleEvidence,
): EnsembleDocument | null {
  const own = members.find(({ report }) => report !== null && report.verdict !== 'unknown');
  if (own === undefined || own.report === null) return null;
  const others = members.filter(({ name }) => name !== own.name);
  const answers = new Map(
    others.map((member): [string, PeerResponse] => [member.name, toPeerResponse(member)]),
  );
  const configured = ensemble.kind === 'members' ? ensemble.members : [];
  const view = buildEnsembleView({
    own: addDiscoveredPeers(own.report, others),
    answers,
    profile,
    observers: new Set(configured.filter(({ observer }) => observer).map(({ name }) => name)),
  });
  const { ensemble: state } = reportEnsemble(view, profile.quorum, { at });
  return { schemaVersion: 1, ...state, ...view };
}

/** Where the size is not known, the members that were found stand for those that are configured. */
function addDiscoveredPeers(report: Report, others: readonly EvaluatedMember[]): Report {
  if (report.peers.length > 0) return report;
  const unknown = { status: 'unknown', reach: 'unknown', vitals: null } as const;
  return {
    ...report,
    peers: others.map(({ name, addresses }) => ({ name, addresses: [...addresses], ...unknown })),
  };
}

function toPeerResponse(member: EvaluatedMember): PeerResponse {
  const { report, probe, unread } = member;
  const memberReport =
    report === null
      ? isDown(member)
        ? createAbsentReport(member)
        : probe
      : toMemberReport(report);
  return memberReport === null
    ? { kind: 'not-asked', reason: unread ?? 'it was not read' }
    : { kind: 'answered', rttMs: 0, report: memberReport };
}

/** What a probe would report of a member of which nothing runs, by Kubernetes' own word. */
function createAbsentReport({ name, addresses }: EvaluatedMember): MemberReport {
  return {
    ...{ schema: 'same', at: null, member: { name, addresses } },
    ...{ role: 'absent', inQuorum: false, ready: false, verdict: 'broken', stopping: null },
    quorum: { size: null, votes: null },
    mesh: null,
    links: { entries: [], isWhole: true },
    peers: { entries: [], isWhole: false },
  };
}

function toDiagnosedMember(member: EvaluatedMember): DiagnosedMember {
  const { hostNetwork: _, failure: __, reads: ___, probe, ...rest } = member;
  return {
    ...rest,
    seenBy: rest.report !== null ? 'tables' : probe !== null ? 'probe' : 'nothing',
    probe: probe && { verdict: probe.verdict, role: probe.role, inQuorum: probe.inQuorum },
  };
}

function listGaps({ size, gaps }: EnsembleEvidence, members: readonly EvaluatedMember[]): string[] {
  return [
    ...(size.kind === 'known'
      ? []
      : [`the number of members is unknown: ${size.reason}; set --ensemble-size`]),
    ...members.flatMap(({ name, unread, reads }) =>
      unread === null
        ? []
        : [`${name} ${reads.length === 0 ? 'could not be read' : 'was read only once'}: ${unread}`],
    ),
    ...gaps,
  ];
}

/**
 * `not-healthy` where something that was seen is wrong, `healthy` only where every member was read twice and
 * is well, and everything else cannot be told.
 */
function determineHealth(
  { size, damage }: EnsembleEvidence,
  members: readonly EvaluatedMember[],
  ensemble: EnsembleDocument | null,
  causes: readonly Cause[],
): Health {
  if (damage.length > 0) return 'unknown';
  const wrong = members.some(
    ({ report, probe }) =>
      report?.verdict === 'broken' || report?.verdict === 'degraded' || probe?.verdict === 'broken',
  );
  const found = causes.some(
    ({ severity, members: who, certainty }) =>
      severity === 'critical' ||
      (severity === 'warning' && (who.length > 0 || certainty === 'confirmed')),
  );
  const isWrong = ensemble?.verdict === 'degraded' || ensemble?.verdict === 'broken';
  if (wrong || found || isWrong || members.some(isDown)) return 'not-healthy';
  const allWell = members.every(
    ({ report, unread }) =>
      unread === null && report?.verdict === 'healthy' && report.inQuorum !== false,
  );
  const isAll = size.kind === 'known' && size.members === members.length;
  return allWell && isAll && ensemble?.verdict === 'healthy' ? 'healthy' : 'unknown';
}
