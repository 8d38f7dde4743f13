import type {
  ClusterQuorumState,
  EnsembleFacts,
} from '../../../agent/quorum/ensemble/quorum-model.ts';
import { summarizeEnsembleHealth } from '../../../agent/quorum/ensemble/summary.ts';
import { buildEnsembleView, toMemberReport } from '../../../agent/quorum/ensemble/view.ts';
import {
  buildEnsembleStatusDocument,
  type EnsembleStatusDocument,
} from '../../../common/model/ensemble.ts';
import type { MemberReport, PeerResponse } from '../../../common/model/evidence.ts';
import { createMemberReport } from '../../../common/model/member-report.ts';
import type { Report } from '../../../common/model/report.ts';
import type { EvaluationSettings } from '../../../common/model/settings.ts';
import { listVoterWeights } from '../../../common/model/vote-weights.ts';
import type { DataAgreement } from '../../../hold/checks/stop-facts.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import type { PortDifference } from '../collect/ports-in-use.ts';
import { compareMemberData } from './causes/divergence-causes.ts';
import { listNewPods } from './causes/dns-causes.ts';
import { findSplitBrain } from './causes/membership-causes.ts';
import { findPodFailureCauses } from './causes/pod-causes.ts';
import { blamePolicyForRejection } from './causes/policy-causes.ts';
import { nameSuspectedSecrets } from './causes/secret-causes.ts';
import { findRankedFailureCauses } from './causes.ts';
import type { RestartLoop } from './containers.ts';
import { describeUnreadEnsemble, listSteadyMembers } from './ensemble-facts.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  evaluateMemberQuorumState,
  getDataRole,
  isFailing,
  isLeader,
  isMemberDown,
  type ParsedMemberData,
} from './evaluate-member.ts';
import { addLoginStep } from './login-step.ts';
import { adaptMeshAdvice, describeMeshResources } from './mesh-advice.ts';
import { listObservations } from './observations.ts';
import { analyzeNetworkPaths } from './paths.ts';
import { planRepair } from './plan.ts';
import { adaptPolicyAdvice } from './policy-advice.ts';
import { isQuorumConfirmed } from './quorum-evidence.ts';
import { isQuorumLossReported } from './reported-outages.ts';
import { findRestartLoops } from './restart-loops.ts';
import {
  type DiagnosedMember,
  type DiagnosedProblem,
  type EnsembleDiagnosis,
  type Health,
  reportProblem,
} from './schema.ts';
import { joinSummary, type SummaryParts, summarizeDiagnosis } from './summary.ts';
import { blameSidecarForPendingPod } from './unscheduled-sidecar.ts';

/**
 * The parsed data about all members of an ensemble, from which `diagnose` determines the health and
 * the causes of failures.
 */
export interface ParsedEnsembleData
  extends Pick<
    CollectedEnsembleData,
    | 'at'
    | 'target'
    | 'namespace'
    | 'size'
    | 'isParallel'
    | 'strategyPatch'
    | 'meshResources'
    | 'networkPolicies'
    | 'sidecarPolicy'
    | 'changes'
    | 'clientServices'
    | 'gaps'
    | 'damage'
  > {
  readonly resourceProblems: CollectedEnsembleData['surroundings'];
  /** All members in pod ordinal order, including those whose sockets could not be read. */
  readonly members: readonly ParsedMemberData[];
  /** The settings for evaluating each member, such as the monitored system and its ports. */
  readonly settings: EvaluationSettings;
  /**
   * Describes how the monitored system was identified, for example by a container image or by
   * `--profile`.
   */
  readonly profileBy: string;
  /** The pods without a vote. */
  readonly observers: readonly string[];
  readonly portDifferences: readonly PortDifference[];
}

/** The diagnosis, and the facts behind it on which `rollout` acts. */
export interface EnsembleAnalysis {
  readonly diagnosis: EnsembleDiagnosis;
  readonly facts: EnsembleFacts;
  readonly summaryParts: SummaryParts;
  readonly data: DataAgreement;
  /** The members in which the inspection found neither a hang nor packet loss. */
  readonly steadyMembers: readonly string[];
  /** The members whose logs may explain a failure. */
  readonly failingMembers: readonly string[];
  readonly restartLoops: ReadonlyMap<string, RestartLoop>;
  /** A split brain or the risk of one. It is also among the causes of the diagnosis. */
  readonly splitBrain: DiagnosedProblem | null;
}

/**
 * Determines the health of an ensemble and the causes of its failures from the data of all members.
 * The function is pure, so data saved with `diagnose --save` gives the same result when it is
 * analyzed later.
 */
export function analyzeEnsemble(evidence: ParsedEnsembleData): EnsembleAnalysis {
  const { at, target, namespace, size, isParallel, meshResources, clientServices, settings } =
    evidence;
  const { profile } = settings;
  const members = evaluateMembers(evidence.members, settings);
  const paths = analyzeNetworkPaths(
    members.flatMap(({ name, addresses, hostNetwork, reads: [first, second], report }) =>
      first && second && report
        ? [{ name, addresses, hostNetwork, mesh: report.mesh.kind, reads: [first, second] }]
        : [],
    ),
  );
  const { ensemble = null, facts = null } = mergeReports(members, evidence) ?? {};
  const hasQuorum =
    ensemble !== null && facts !== null && isQuorumConfirmed(ensemble, facts, members);
  const voterList = facts?.voterList ?? null;
  const restartLoops = findRestartLoops(members);
  const context = {
    members,
    paths,
    namespace,
    owner: evidence.changes?.set?.owner,
    isParallel,
    strategyPatch: evidence.strategyPatch,
    meshResources,
    networkPolicies: evidence.networkPolicies,
    resourceProblems: [
      ...evidence.resourceProblems,
      ...(meshResources ? describeMeshResources(meshResources) : []),
    ],
    clientServices,
    profile,
    hasQuorum,
    isQuorumLost:
      ensemble?.verdict === 'broken' ||
      (!hasQuorum && (isQuorumLossReported(members) || members.every(isMemberDown))),
    newPods: listNewPods(evidence.changes),
    hasPersistentVolumes: !hasPodWithoutVolume(evidence),
    restartLoops,
    voterList,
  };
  // Determine the health without logs and Kubernetes events, because these sources can explain a
  // failure but cannot prove one.
  const health = determineHealth(evidence, context, ensemble, findRankedFailureCauses(context, []));
  const ranked = findRankedFailureCauses(context, findPodFailureCauses(context))
    .map((cause) => adaptPolicyAdvice(cause, members, evidence.namespace))
    .map((cause) => blamePolicyForRejection(cause, members, evidence))
    .map((cause) => blameSidecarForPendingPod(cause, members, evidence))
    .map((cause) => adaptMeshAdvice(cause, meshResources, context));
  const causes = addLoginStep(
    nameSuspectedSecrets(planRepair(ranked, context, evidence.changes, health), members),
    members,
    evidence,
  );
  const kinds = members.flatMap(({ report }) => report?.mesh.kind ?? []);
  if (meshResources?.isAmbient) kinds.push('istio-ambient');
  const summaryParts = summarizeDiagnosis({
    ...evidence,
    members,
    ensemble,
    causes,
    health,
    hasRestartLoop: restartLoops.size > 0,
    areVotersAssumed: facts?.hasAssumedVoters === true,
  });
  const diagnosis: EnsembleDiagnosis = {
    schemaVersion: 1,
    at,
    target,
    namespace,
    health,
    summary: joinSummary(summaryParts),
    profile: { name: profile.name, by: evidence.profileBy },
    size:
      size.kind === 'known'
        ? { members: size.members, by: size.by }
        : { members: null, by: size.reason },
    mesh: kinds.find((kind) => kind !== 'none' && kind !== 'unknown') ?? kinds[0] ?? 'unknown',
    causes: causes.map(reportProblem),
    members: members.map((member) =>
      toDiagnosedMember(member, listObservations(member, context, causes)),
    ),
    paths,
    ensemble,
    gaps: [...evidence.damage, ...listMissingData(evidence, members)],
  };
  return {
    diagnosis,
    summaryParts,
    facts: facts ?? describeUnreadEnsemble(context),
    data: compareMemberData(context),
    steadyMembers: listSteadyMembers(context),
    failingMembers: members.filter((one) => isFailing(one, members)).map(({ name }) => name),
    restartLoops,
    splitBrain: findSplitBrain(context)[0] ?? null,
  };
}

/** The releases that saved no ages of pods did not save their volumes either. */
function hasPodWithoutVolume({ members, changes }: ParsedEnsembleData): boolean {
  return members.some(
    ({ name, details }) =>
      details.volumes === undefined &&
      changes?.pods.some((pod) => pod.name === name && pod.ageMs !== null),
  );
}

/**
 * Evaluates the quorum state of each member. A service mesh proxy hides which peers a member is
 * connected to. If only some members have a proxy, a second pass fills in their connections from
 * the other members' reports.
 */
function evaluateMembers(
  observed: readonly ParsedMemberData[],
  settings: EvaluationSettings,
): EvaluatedMember[] {
  const members = observed.map((member) => evaluateMemberQuorumState(member, settings));
  const unmeshed = members.filter(({ report }) => report?.mesh.kind === 'none');
  if (unmeshed.length === 0 || unmeshed.length === members.length) return members;
  const answers = new Map(unmeshed.map((member) => [member.name, toPeerResponse(member)]));
  const peers = { answer: { answers, history: new Map(), reportTimings: new Map() }, atMs: 0 };
  return members.map((member) =>
    unmeshed.includes(member) ? member : evaluateMemberQuorumState(member, settings, { peers }),
  );
}

/**
 * Merges the members' reports into the state of the whole ensemble, in the same way as the
 * quorum-probe sidecars and the status page do. Returns null if no member has a usable report.
 */
function mergeReports(
  members: readonly EvaluatedMember[],
  { settings: { profile }, at, observers }: ParsedEnsembleData,
): { readonly ensemble: EnsembleStatusDocument; readonly facts: ClusterQuorumState } | null {
  // Choose the member whose voter list defines the quorum size. Prefer the leader, then a member in
  // the quorum, then any member with a known state.
  const own =
    members.find(isLeader) ??
    members.find(({ report }) => report?.inQuorum) ??
    members.find(({ report }) => report !== null && report.verdict !== 'unknown');
  if (own === undefined || own.report === null) return null;
  const others = members.filter(({ name }) => name !== own.name);
  const answers = new Map(
    others.map((member): [string, PeerResponse] => [member.name, toPeerResponse(member)]),
  );
  const nonVoters =
    own.ensemble.kind === 'members'
      ? own.ensemble.members.filter(({ observer }) => observer).map(({ name }) => name)
      : observers;
  const view = buildEnsembleView({
    own: addDiscoveredPeers(addWeights(own.report, own), others),
    answers,
    profile,
    observers: new Set(nonVoters),
  });
  const summary = summarizeEnsembleHealth(view, profile.quorum, { at });
  return { ensemble: buildEnsembleStatusDocument(summary, view), facts: summary.model };
}

/** Restores the vote weights, which a member's report lacks if some voters match no pod. */
function addWeights(report: Report, { list }: EvaluatedMember): Report {
  if (!list?.weights) return report;
  return { ...report, quorum: { ...report.quorum, weights: listVoterWeights(list.weights) } };
}

/**
 * Fills an empty peer list in a member's report with the other pods that `diagnose` found. The list
 * is empty if the names of the members are unknown.
 */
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
      ? isMemberDown(member)
        ? createAbsentReport(member)
        : probe
      : toMemberReport(report);
  return memberReport === null
    ? { kind: 'not-asked', reason: unread ?? "the pod's sockets were not read" }
    : { kind: 'answered', rttMs: 0, report: memberReport };
}

/** Creates a report for a member that is down according to its pod status. */
function createAbsentReport({ name, addresses }: EvaluatedMember): MemberReport {
  return createMemberReport({
    member: { name, addresses },
    role: 'absent',
    inQuorum: false,
    ready: false,
    verdict: 'broken',
    links: { entries: [], isWhole: true },
  });
}

function toDiagnosedMember(
  member: EvaluatedMember,
  observations: readonly string[],
): DiagnosedMember {
  const {
    name,
    addresses,
    node,
    phase,
    ready,
    troubles,
    restarts,
    unread,
    container,
    report,
    probe,
  } = member;
  const dataRole = getDataRole(member);
  return {
    name,
    addresses,
    node,
    phase,
    ready,
    troubles,
    restarts,
    unread,
    container,
    report,
    observations,
    voters: member.list?.voters ?? null,
    ...(dataRole && { dataRole }),
    seenBy: report !== null ? 'tables' : probe !== null ? 'probe' : 'nothing',
    probe: probe && { verdict: probe.verdict, role: probe.role, inQuorum: probe.inQuorum },
  };
}

function listMissingData(
  { size, gaps }: ParsedEnsembleData,
  members: readonly EvaluatedMember[],
): string[] {
  return [
    ...(size.kind === 'known'
      ? []
      : [`the number of members is unknown: ${size.reason}; set --ensemble-size`]),
    ...members.flatMap(({ name, unread, reads }) =>
      unread === null
        ? []
        : [`${name} ${reads.length === 0 ? 'could not be read' : 'was read only once'}: ${unread}`],
    ),
    ...members
      .filter(({ isStatusInconclusive }) => isStatusInconclusive)
      .map(
        ({ name }) =>
          `${name}: the status requests timed out, but other requests through kubectl were slow too`,
      ),
    ...gaps,
  ];
}

/**
 * Determines the overall health of the ensemble. Any observed fault gives `not-healthy`. The result
 * is `healthy` only if both socket snapshots of every member succeeded.
 */
function determineHealth(
  { size, damage }: ParsedEnsembleData,
  { members, restartLoops }: AnalysisContext,
  ensemble: EnsembleStatusDocument | null,
  causes: readonly DiagnosedProblem[],
): Health {
  if (damage.length > 0) return 'unknown';
  const hasFailingMember = members.some(
    ({ report, probe }) =>
      report?.verdict === 'broken' || report?.verdict === 'degraded' || probe?.verdict === 'broken',
  );
  const hasSeriousCause = causes.some(
    ({ severity, members: affected, certainty }) =>
      severity === 'critical' ||
      (severity === 'warning' && (affected.length > 0 || certainty === 'confirmed')),
  );
  const isEnsembleFailing = ensemble?.verdict === 'degraded' || ensemble?.verdict === 'broken';
  const hasStoppingServer = members.some(isMemberDown) || Boolean(restartLoops?.size);
  if (hasFailingMember || hasSeriousCause || isEnsembleFailing || hasStoppingServer)
    return 'not-healthy';
  const areAllHealthy = members.every(
    ({ report, unread, isStatusInconclusive }) =>
      unread === null &&
      !isStatusInconclusive &&
      report?.verdict === 'healthy' &&
      report.inQuorum !== false,
  );
  const isComplete = size.kind === 'known' && size.members === members.length;
  return areAllHealthy && isComplete && ensemble?.verdict === 'healthy' ? 'healthy' : 'unknown';
}
