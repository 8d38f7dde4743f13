import type { EnsembleDocument } from '../../../model/ensemble.ts';
import type { MemberReport, PeerAnswer } from '../../../model/evidence.ts';
import type { Report } from '../../../model/report.ts';
import type { JudgeSettings } from '../../../model/settings.ts';
import { viewEnsemble, wholeReport } from '../../../report/ensemble/ensemble.ts';
import { reportEnsemble } from '../../../report/ensemble/report-ensemble.ts';
import type { Collection } from '../collect/collection.ts';
import { causesOf } from './causes.ts';
import { isDown, type JudgedMember, judgeMember, type ObservedMember } from './members.ts';
import { pathsBetween } from './paths.ts';
import type { Cause, DiagnosedMember, EnsembleDiagnosis, Health } from './schema.ts';
import { summaryOf } from './summary.ts';

/** All that the judging of an ensemble needs. */
export interface EnsembleEvidence
  extends Pick<
    Collection,
    'at' | 'target' | 'namespace' | 'size' | 'surroundings' | 'gaps' | 'damage'
  > {
  /** In their order, those of whom nothing was got included. */
  readonly members: readonly ObservedMember[];
  /** Settings for one look; the pod's name is each member's own. */
  readonly settings: JudgeSettings;
  /** By what the profile is known. */
  readonly profileBy: string;
}

/** Judges all members of an ensemble together. Pure: the same collection always gives the same diagnosis. */
export function diagnoseEnsemble(evidence: EnsembleEvidence): EnsembleDiagnosis {
  const { at, target, namespace, size, surroundings, settings } = evidence;
  const { profile } = settings;
  const members = judgeAll(evidence.members, settings);
  const paths = pathsBetween(
    members.flatMap(({ name, addresses, hostNetwork, reads: [first, second], report }) =>
      first && second && report
        ? [{ name, addresses, hostNetwork, mesh: report.mesh.kind, reads: [first, second] }]
        : [],
    ),
  );
  const ensemble = ensembleOf(members, evidence);
  const hasQuorum = ensemble?.verdict === 'healthy' || ensemble?.verdict === 'degraded';
  const causes = causesOf({ members, paths, surroundings, profile, hasQuorum });
  const health = healthOf(evidence, members, ensemble, causes);
  const kinds = members.flatMap(({ report }) => report?.mesh.kind ?? []);
  return {
    schemaVersion: 1,
    ...{ at, target, namespace, health },
    summary: summaryOf({ ...evidence, members, ensemble, causes, health }),
    profile: { name: profile.name, by: evidence.profileBy },
    size:
      size.kind === 'known'
        ? { members: size.members, by: size.by }
        : { members: null, by: size.reason },
    mesh: kinds.find((kind) => kind !== 'none' && kind !== 'unknown') ?? kinds[0] ?? 'unknown',
    causes,
    members: members.map(diagnosed),
    paths,
    ensemble,
    gaps: [...evidence.damage, ...gapsOf(evidence, members)],
  };
}

/** Those in a mesh are judged once more where others are not: what their proxies do follows from it. */
function judgeAll(observed: readonly ObservedMember[], settings: JudgeSettings): JudgedMember[] {
  const members = observed.map((member) => judgeMember(member, settings));
  const bare = members.filter(({ report }) => report?.mesh.kind === 'none');
  if (bare.length === 0 || bare.length === members.length) return members;
  const answers = new Map(bare.map((member) => [member.name, answerOf(member)]));
  const peers = { answer: { answers, history: new Map(), sights: new Map() }, atMs: 0 };
  return members.map((member) =>
    bare.includes(member) ? member : judgeMember(member, settings, { peers }),
  );
}

/** The same value that the probes and the page show, from the first member that was seen. */
function ensembleOf(
  members: readonly JudgedMember[],
  { settings: { profile, ensemble }, at }: EnsembleEvidence,
): EnsembleDocument | null {
  const own = members.find(({ report }) => report !== null && report.verdict !== 'unknown');
  if (own === undefined || own.report === null) return null;
  const others = members.filter(({ name }) => name !== own.name);
  const answers = new Map(
    others.map((member): [string, PeerAnswer] => [member.name, answerOf(member)]),
  );
  const configured = ensemble.kind === 'members' ? ensemble.members : [];
  const view = viewEnsemble({
    own: withPeers(own.report, others),
    answers,
    profile,
    observers: new Set(configured.filter(({ observer }) => observer).map(({ name }) => name)),
  });
  const { ensemble: state } = reportEnsemble(view, profile.quorum, { at });
  return { schemaVersion: 1, ...state, ...view };
}

/** Where the size is not known, the members that were found stand for those that are configured. */
function withPeers(report: Report, others: readonly JudgedMember[]): Report {
  if (report.peers.length > 0) return report;
  const unknown = { status: 'unknown', reach: 'unknown', vitals: null } as const;
  return {
    ...report,
    peers: others.map(({ name, addresses }) => ({ name, addresses: [...addresses], ...unknown })),
  };
}

function answerOf(member: JudgedMember): PeerAnswer {
  const { report, probe, unread } = member;
  const said =
    report === null ? (isDown(member) ? absentReport(member) : probe) : wholeReport(report);
  return said === null
    ? { kind: 'not-asked', reason: unread ?? 'it was not read' }
    : { kind: 'answered', rttMs: 0, report: said };
}

/** What a probe would report of a member of which nothing runs, by Kubernetes' own word. */
function absentReport({ name, addresses }: JudgedMember): MemberReport {
  return {
    ...{ schema: 'same', at: null, member: { name, addresses } },
    ...{ role: 'absent', inQuorum: false, ready: false, verdict: 'broken', stopping: null },
    quorum: { size: null, votes: null },
    mesh: null,
    links: { entries: [], isWhole: true },
    peers: { entries: [], isWhole: false },
  };
}

function diagnosed(member: JudgedMember): DiagnosedMember {
  const { hostNetwork: _, failure: __, reads: ___, probe, ...rest } = member;
  return {
    ...rest,
    seenBy: rest.report !== null ? 'tables' : probe !== null ? 'probe' : 'nothing',
    probe: probe && { verdict: probe.verdict, role: probe.role, inQuorum: probe.inQuorum },
  };
}

function gapsOf({ size, gaps }: EnsembleEvidence, members: readonly JudgedMember[]): string[] {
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
function healthOf(
  { size, damage }: EnsembleEvidence,
  members: readonly JudgedMember[],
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
