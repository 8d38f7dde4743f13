/** Runs every finder of causes, and passes the results to the ranking. */

import { hasRole } from '../problems/causes.ts';
import { readProblemSteps } from '../problems/problem-steps.ts';
import { findDeniedPeerPorts, findFailedZtunnels } from './causes/ambient-causes.ts';
import { findClientServiceFaults } from './causes/client-service-causes.ts';
import { findDivergedData } from './causes/divergence-causes.ts';
import {
  findHiddenMembers,
  findNamingMistakes,
  findResolverFaults,
  isDnsError,
  suspectHiddenMembers,
} from './causes/dns-causes.ts';
import {
  findDownMembers,
  findFailingMajority,
  findOrderedStartDeadlock,
  findReleasedPods,
} from './causes/lifecycle-causes.ts';
import {
  findFailuresReportedBySidecars,
  findHungMembers,
  groupMemberProblemsByCode,
} from './causes/member-causes.ts';
import {
  findDifferingVoterLists,
  findMembersWithWrongList,
  findSplitBrain,
} from './causes/membership-causes.ts';
import { classifyMeshCauses } from './causes/mesh-causes.ts';
import { findNetworkFailureCauses } from './causes/network-causes.ts';
import { findBlockingPolicies, listPolicyDoubts } from './causes/network-policy-causes.ts';
import { findPlacementRisks } from './causes/placement-causes.ts';
import { findOutdatedPolicy } from './causes/policy-causes.ts';
import { findMembersWithSwappedPorts } from './causes/port-causes.ts';
import {
  findDownDataServers,
  findOpenSlots,
  findUnsyncedReplicas,
} from './causes/replication-causes.ts';
import { findScaledDownVoters, findUnlistedPods } from './causes/scaling-causes.ts';
import { findBlockingScript } from './causes/script-causes.ts';
import { findRejectedSecret, mayFollowFromSecret } from './causes/secret-causes.ts';
import { findUnreachableSidecars } from './causes/sidecar-causes.ts';
import {
  findLoneWriter,
  findSeveralWriters,
  findUnassignedServers,
} from './causes/status-causes.ts';
import { findUnreadyPods } from './causes/unready-causes.ts';
import { advisesChangingData, findSharedVolumes } from './causes/volume-causes.ts';
import {
  type AnalysisContext,
  type CauseContext,
  createDiagnosedProblem,
} from './evaluate-member.ts';
import { listMemberFindings, listOtherSidecarFindings } from './member-findings.ts';
import { promoteNotes } from './note-effects.ts';
import {
  type Candidate,
  collectMembers,
  isWarningOrCritical,
  type Layer,
  mayDiscardWrites,
  rankCauses,
  shareMember,
} from './ranking.ts';
import { findUnseenOutages, isIndependentOutage } from './reported-outages.ts';
import type { DiagnosedProblem } from './schema.ts';
import { putFailingMemberFirst, verifyCause } from './verify-causes.ts';

/**
 * Finds all problems of an ensemble, and sorts them so that root causes come before their symptoms.
 * `podCauses` are the problems already found in container states, events and logs.
 */
export function findRankedFailureCauses(
  analysis: AnalysisContext,
  podCauses: readonly DiagnosedProblem[],
): DiagnosedProblem[] {
  const resources = analysis.resourceProblems.map(({ remedy, ...finding }) =>
    createDiagnosedProblem({
      ...finding,
      steps: readProblemSteps({ ...finding, remedy }, analysis.profile.advice),
      certainty: 'suspected',
      members: [],
    }),
  );
  const context = {
    ...analysis,
    podCauses,
    resources: [...resources, ...listPolicyDoubts(analysis)],
  };
  const candidates = addSidecarFindings(listCandidates(context), context).flatMap((candidate) => {
    const cause = verifyCause(candidate.cause, context);
    return cause === null ? [] : { ...candidate, cause };
  });
  // The page has named this outage, so it leads among the observed causes.
  const paged = candidates.filter(({ cause }) => isIndependentOutage(cause, context));
  return putFailingMemberFirst(
    rankCauses([...new Set([...paged, ...candidates])], context),
    context.members,
  );
}

/** Runs the finders, from the most specific to the most general. */
function listCandidates(context: CauseContext): Candidate[] {
  const { podCauses, resources, profile, hasQuorum } = context;
  const down = findDownMembers(context);
  const hung = findHungMembers(context);
  const stopped = collectMembers(down);
  const diverged = findDivergedData(context);
  // `findFailedZtunnels` and `findDivergedData` report these codes once for the whole ensemble, so the
  // findings of single members would be duplicates.
  const ensembleCodes = ['ztunnel-down', ...diverged.map(({ code }) => code)];
  const findings = groupMemberProblemsByCode(
    context,
    listMemberFindings(context).filter(
      ({ name, finding }) => !stopped.has(name) && !ensembleCodes.includes(finding.code),
    ),
  );
  const mesh = classifyMeshCauses(
    context,
    findings.filter((cause) => isWarningOrCritical(cause) && !isSymptom(cause)),
  );
  const notes = [...findings, ...resources, ...findPlacementRisks(context)].filter(
    (cause) => !isWarningOrCritical(cause),
  );
  const splitBrain = [
    ...findSplitBrain(context),
    ...findSeveralWriters(context),
    ...findLoneWriter(context),
  ].slice(0, 1);
  const wrongLists = splitBrain.length > 0 ? [] : findMembersWithWrongList(context);
  const naming = findNamingMistakes(context);
  const objects = resources.filter(
    (cause) => isWarningOrCritical(cause) && !naming.some(({ code }) => code === cause.code),
  );
  const policy = findOutdatedPolicy(context);
  const secrets = findRejectedSecret(context);
  const changesData = (other: DiagnosedProblem) => advisesChangingData(other, profile);
  const isNameError = (code: string) => (other: DiagnosedProblem) =>
    other.code === code || isDnsError(other);
  // A fault that keeps a member out now is more urgent than the restarts of members that work.
  const restarts = podCauses.filter(
    ({ members, follows }) => !follows && members.every((name) => context.restartLoops?.has(name)),
  );
  const failures = podCauses.filter((cause) => !cause.follows && !restarts.includes(cause));
  return [
    ...place('origin', [...splitBrain, ...diverged]),
    // A stopped member may have started the outage, but its return cannot end it in a broken mesh.
    ...place('origin', [
      ...findFailedZtunnels(context),
      ...findDeniedPeerPorts(context),
      ...findBlockingPolicies(context),
      ...mesh.proven,
    ]),
    ...place(
      'origin',
      policy.filter(({ severity }) => severity === 'critical'),
      ({ code }) => code === 'client-service-without-endpoints',
    ),
    ...place('origin', findUnlistedPods(context), changesData),
    ...place(
      'origin',
      secrets,
      (other) => mayFollowFromSecret(other) && secrets.some((one) => shareMember(one, other)),
    ),
    ...place(
      'origin',
      failures.filter((cause) => !isDnsError(cause)),
    ),
    ...place('origin', findUnassignedServers(context)),
    ...place('origin', findBlockingScript(context), ({ code }) => code === 'server-not-serving'),
    ...place('origin', findSharedVolumes(context), changesData),
    ...place('origin', findReleasedPods(context), isNameError('service-without-member')),
    ...place('origin', findScaledDownVoters(context), isNameError('names-of-no-pod')),
    ...place('origin', [...wrongLists, ...findMembersWithSwappedPorts(context)]),
    ...place('origin', naming, isDnsError),
    ...place('origin', findResolverFaults(context), isNameError('stale-peer-address')),
    ...place('origin', findHiddenMembers(context)),
    ...place('origin', failures.filter(isDnsError)),
    ...place(
      'symptom',
      podCauses.filter(({ follows }) => follows),
    ),
    ...place('guess', [
      ...suspectHiddenMembers(context),
      ...findOrderedStartDeadlock(context),
      ...findFailingMajority(context),
    ]),
    ...place('origin', findDownDataServers(context)),
    ...place('effect', [...down, ...hung]),
    ...place('effect', findNetworkFailureCauses(context, collectMembers([...down, ...hung]))),
    ...place(
      'effect',
      splitBrain.length + wrongLists.length > 0 ? [] : findDifferingVoterLists(context),
    ),
    ...place('origin', restarts),
    ...place('effect', [...mesh.suspected, ...mesh.unrelated]),
    ...place('symptom', mesh.consequences),
    ...place('effect', findUnreadyPods(context)),
    // With two primaries, the one without a replica does not have the only copy of the data.
    ...place('separate', splitBrain.length > 0 ? [] : findUnsyncedReplicas(context)),
    ...place('separate', [...findOpenSlots(context), ...findClientServiceFaults(context)]),
    ...place('effect', findUnseenOutages(context)),
    ...place('symptom', findings.filter(isSymptom)),
    ...place('aside', policy),
    // Any misconfigured Kubernetes object is a possible root cause if there is no quorum.
    ...place(hasQuorum ? 'aside' : 'separate', objects),
    ...place('separate', promoteNotes(notes, context)),
    ...place('aside', [...findUnreachableSidecars(context), ...notes]),
  ];
}

/** Adds what only the sidecars report. Their findings rank by the same rule as those of `diagnose`. */
function addSidecarFindings(own: readonly Candidate[], context: CauseContext): Candidate[] {
  const reported = listOtherSidecarFindings(context);
  const group = (areNotes: boolean) =>
    groupMemberProblemsByCode(
      context,
      reported.filter(({ finding }) => (finding.severity === 'info') === areNotes),
    ).filter(
      ({ code }) =>
        !own.some(({ cause }) => cause.code === code && (areNotes || isWarningOrCritical(cause))),
    );
  // The split brain that `diagnose` reports already includes the sidecars' writers.
  const isRepeated = (cause: DiagnosedProblem) =>
    mayDiscardWrites(cause) && own.some((one) => mayDiscardWrites(one.cause));
  const failures = group(false).filter((cause) => !isRepeated(cause));
  const relevant = [
    ...own.filter(({ layer }) => layer !== 'aside'),
    ...failures.flatMap((cause) => place(isSymptom(cause) ? 'symptom' : 'effect', [cause])),
  ];
  const named = collectMembers(relevant.map(({ cause }) => cause));
  return [
    ...relevant,
    ...place('aside', findFailuresReportedBySidecars(context.members, named)),
    ...own.filter(({ layer }) => layer === 'aside'),
    ...place('aside', group(true)),
  ];
}

function place(
  layer: Layer,
  causes: readonly DiagnosedProblem[],
  isMisreadAs?: Candidate['isMisreadAs'],
): Candidate[] {
  return causes.map((cause) => ({ layer, cause, isMisreadAs }));
}

function isSymptom({ code }: DiagnosedProblem): boolean {
  return hasRole(code, 'symptom');
}
