/** The kinds of causes that `diagnose` reports, and how they relate to each other. */

import { hasRole } from '../../../model/findings.ts';
import { findDeniedPeerPorts, findFailedZtunnels } from './ambient-causes.ts';
import { findClientServiceFaults } from './client-service-causes.ts';
import { findDivergedData } from './divergence-causes.ts';
import {
  findHiddenMembers,
  findNamingMistakes,
  findResolverFaults,
  isDnsError,
  suspectHiddenMembers,
} from './dns-causes.ts';
import {
  type AnalysisContext,
  type CauseContext,
  createDiagnosedProblem,
} from './evaluate-member.ts';
import {
  findDownMembers,
  findFailingMajority,
  findOrderedStartDeadlock,
  findReleasedPods,
} from './lifecycle-causes.ts';
import {
  findFailuresReportedBySidecars,
  findHungMembers,
  groupMemberProblemsByCode,
} from './member-causes.ts';
import { listMemberFindings, listOtherSidecarFindings } from './member-findings.ts';
import {
  findDifferingVoterLists,
  findMembersWithWrongList,
  findScaledDownVoters,
  findSplitBrain,
} from './membership-causes.ts';
import { classifyMeshCauses, type MeshCauses } from './mesh-causes.ts';
import { findNetworkFailureCauses } from './network-causes.ts';
import { findBlockingPolicies, listPolicyDoubts } from './network-policy-causes.ts';
import { promoteNotes } from './note-effects.ts';
import { findPlacementRisks } from './placement-causes.ts';
import { findOutdatedPolicy } from './policy-causes.ts';
import { findMembersWithSwappedPorts } from './port-causes.ts';
import { type CauseRule, collectMembers, isWarningOrCritical, rankCauses } from './ranking.ts';
import { findDownDataServers, findOpenSlots, findUnsyncedReplicas } from './replication-causes.ts';
import type { DiagnosedProblem } from './schema.ts';
import { findUnreachableSidecars } from './sidecar-causes.ts';
import { findSeveralWriters, findUnassignedServers } from './status-causes.ts';
import { findUnreadyPods } from './unready-causes.ts';
import { putFailingMemberFirst, verifyCause } from './verify-causes.ts';
import { advisesChangingData, findSharedVolumes } from './volume-causes.ts';

/** The results that several rules select from. */
interface CauseSources extends CauseContext {
  readonly down: readonly DiagnosedProblem[];
  readonly hung: readonly DiagnosedProblem[];
  /** The findings of the running members. */
  readonly findings: readonly DiagnosedProblem[];
  /** The sidecars' findings that are not part of `findings`. */
  readonly sidecarFailures: readonly DiagnosedProblem[];
  readonly sidecarNotes: readonly DiagnosedProblem[];
  readonly mesh: MeshCauses;
}

type CauseKind =
  | 'split-brain'
  | 'several-writers'
  | 'unassigned-server'
  | 'failing-majority'
  | 'data-server-down'
  | 'diverged-data'
  | 'failed-ztunnel'
  | 'denied-peer-port'
  | 'proven-mesh-fault'
  | 'outdated-policy'
  | 'policy-note'
  | 'pod-failure'
  | 'shared-volume'
  | 'released-pod'
  | 'scaled-down'
  | 'wrong-voter-list'
  | 'swapped-ports'
  | 'naming-mistake'
  | 'resolver-fault'
  | 'hidden-from-dns'
  | 'possibly-hidden-from-dns'
  | 'dns-error'
  | 'logged-symptom'
  | 'start-deadlock'
  | 'down'
  | 'hung'
  | 'network-fault'
  | 'differing-voter-lists'
  | 'suspected-mesh-fault'
  | 'finding'
  | 'mesh-symptom'
  | 'replication'
  | 'open-slot'
  | 'realized-risk'
  | 'unready-pod'
  | 'client-service'
  | 'suspected-object'
  | 'symptom-finding'
  | 'sidecar-finding'
  | 'sidecar-symptom'
  | 'sidecar-note'
  | 'sidecar-report'
  | 'object-warning'
  | 'unreachable-sidecars'
  | 'note';

/** What the sockets and the status show about a member that fails for some reason. */
const EFFECTS: readonly CauseKind[] = [
  'down',
  'hung',
  'network-fault',
  'differing-voter-lists',
  'suspected-mesh-fault',
  'finding',
  'sidecar-finding',
];

const CAUSE_RULES: readonly CauseRule<CauseKind, CauseSources>[] = [
  { kind: 'split-brain', role: 'root', find: findSplitBrain },
  {
    kind: 'several-writers',
    role: 'root',
    find: findSeveralWriters,
    ruledOutBy: ['split-brain'],
    // Any repair that reconnects the members also discards the writes of one side.
    contradicts: ({ severity }) => severity !== 'info',
  },
  { kind: 'diverged-data', role: 'root', find: findDivergedData },
  {
    kind: 'failed-ztunnel',
    role: 'root',
    find: findFailedZtunnels,
    explainsOnItsMembers: [
      'network-fault',
      'suspected-mesh-fault',
      'finding',
      'sidecar-finding',
      'unready-pod',
    ],
  },
  {
    kind: 'denied-peer-port',
    role: 'root',
    find: (sources) => [...findDeniedPeerPorts(sources), ...findBlockingPolicies(sources)],
  },
  // A stopped member may have started the outage, but its return cannot end it in a broken mesh.
  {
    kind: 'proven-mesh-fault',
    role: 'root',
    find: ({ mesh }) => mesh.proven,
    explainsOnItsMembers: ['sidecar-finding'],
  },
  // The server works here, so whatever it has logged does not explain why its pod is unready.
  {
    kind: 'outdated-policy',
    role: 'root',
    find: (sources) =>
      findOutdatedPolicy(sources).filter(({ severity }) => severity === 'critical'),
    explainsOnItsMembers: [...EFFECTS, 'pod-failure', 'unready-pod'],
    explains: ['client-service'],
  },
  {
    kind: 'pod-failure',
    role: 'root',
    find: ({ podCauses }) => podCauses.filter((cause) => !cause.follows && !isDnsError(cause)),
    explainsOnItsMembers: [...EFFECTS, 'data-server-down'],
  },
  {
    kind: 'unassigned-server',
    role: 'root',
    find: findUnassignedServers,
    explainsOnItsMembers: EFFECTS,
  },
  {
    kind: 'shared-volume',
    role: 'root',
    find: findSharedVolumes,
    explainsOnItsMembers: EFFECTS,
    // The shared volume is only suspected, and clients must stop during a split brain in any case.
    contradicts: (other, { profile }) =>
      other.code !== 'split-brain' && advisesChangingData(other, profile),
  },
  {
    kind: 'released-pod',
    role: 'root',
    find: findReleasedPods,
    contradicts: (other) => other.code === 'service-without-member' || isDnsError(other),
  },
  {
    kind: 'scaled-down',
    role: 'root',
    find: findScaledDownVoters,
    explainsOnItsMembers: EFFECTS,
    contradicts: ({ code }) => code === 'names-of-no-pod',
  },
  {
    kind: 'wrong-voter-list',
    role: 'root',
    find: findMembersWithWrongList,
    explainsOnItsMembers: EFFECTS,
    ruledOutBy: ['split-brain'],
  },
  {
    kind: 'swapped-ports',
    role: 'root',
    find: findMembersWithSwappedPorts,
    explainsOnItsMembers: EFFECTS,
  },
  { kind: 'naming-mistake', role: 'root', find: findNamingMistakes, explains: ['dns-error'] },
  {
    kind: 'resolver-fault',
    role: 'root',
    find: findResolverFaults,
    explainsOnItsMembers: EFFECTS,
    // A restarted server would resolve nothing either.
    contradicts: (other) => other.code === 'stale-peer-address' || isDnsError(other),
  },
  { kind: 'hidden-from-dns', role: 'root', find: findHiddenMembers },
  {
    kind: 'possibly-hidden-from-dns',
    role: 'root',
    find: suspectHiddenMembers,
    ruledOutBy: [
      'failed-ztunnel',
      'denied-peer-port',
      'proven-mesh-fault',
      'pod-failure',
      'unassigned-server',
      'naming-mistake',
      'resolver-fault',
      'hidden-from-dns',
      'dns-error',
      'hung',
      'network-fault',
      'suspected-mesh-fault',
      'finding',
    ],
  },
  {
    kind: 'dns-error',
    role: 'root',
    find: ({ podCauses }) => podCauses.filter((cause) => !cause.follows && isDnsError(cause)),
    explainsOnItsMembers: EFFECTS,
  },
  {
    kind: 'logged-symptom',
    role: 'symptom',
    find: ({ podCauses }) => podCauses.filter(({ follows }) => follows),
    explains: ['symptom-finding'],
  },
  {
    kind: 'start-deadlock',
    role: 'root',
    find: findOrderedStartDeadlock,
    explainsOnItsMembers: ['down'],
    // Each of these faults would keep the pod unready even if its readiness check needed no quorum.
    ruledOutBy: ['pod-failure', 'naming-mistake', 'resolver-fault', 'dns-error', 'hung', 'finding'],
  },
  {
    kind: 'failing-majority',
    role: 'root',
    find: findFailingMajority,
    // Each of these causes says why the running members form no quorum.
    ruledOutBy: [
      'failed-ztunnel',
      'denied-peer-port',
      'proven-mesh-fault',
      'suspected-mesh-fault',
      'scaled-down',
      'swapped-ports',
      'naming-mistake',
      'resolver-fault',
      'hidden-from-dns',
      'possibly-hidden-from-dns',
      'dns-error',
      'hung',
      'network-fault',
      'differing-voter-lists',
      'finding',
    ],
  },
  { kind: 'down', role: 'root', find: ({ down }) => down },
  { kind: 'data-server-down', role: 'root', find: findDownDataServers },
  { kind: 'hung', role: 'root', find: ({ hung }) => hung },
  {
    kind: 'network-fault',
    role: 'root',
    find: (sources) =>
      findNetworkFailureCauses(sources, collectMembers([...sources.down, ...sources.hung])),
  },
  {
    kind: 'differing-voter-lists',
    role: 'root',
    find: findDifferingVoterLists,
    ruledOutBy: ['split-brain', 'wrong-voter-list'],
  },
  { kind: 'suspected-mesh-fault', role: 'root', find: ({ mesh }) => mesh.suspected },
  { kind: 'finding', role: 'root', find: ({ mesh }) => mesh.unrelated },
  { kind: 'mesh-symptom', role: 'symptom', find: ({ mesh }) => mesh.consequences },
  { kind: 'unready-pod', role: 'root', find: findUnreadyPods },
  // With two primaries, the one without a replica does not have the only copy of the data.
  {
    kind: 'replication',
    role: 'root',
    find: findUnsyncedReplicas,
    ruledOutBy: ['several-writers'],
  },
  { kind: 'open-slot', role: 'root', find: findOpenSlots },
  { kind: 'client-service', role: 'root', find: findClientServiceFaults },
  { kind: 'suspected-object', role: 'root', find: findSuspectedObjects },
  {
    kind: 'realized-risk',
    role: 'root',
    find: (sources) => promoteNotes(listNotes(sources), sources),
  },
  { kind: 'symptom-finding', role: 'symptom', find: ({ findings }) => findings.filter(isSymptom) },
  {
    kind: 'sidecar-finding',
    role: 'root',
    isFallback: true,
    find: ({ sidecarFailures }) => sidecarFailures.filter((cause) => !isSymptom(cause)),
  },
  {
    kind: 'sidecar-symptom',
    role: 'symptom',
    isFallback: true,
    find: ({ sidecarFailures }) => sidecarFailures.filter(isSymptom),
  },
  { kind: 'policy-note', role: 'aside', find: findOutdatedPolicy },
  {
    kind: 'sidecar-report',
    role: 'aside',
    find: ({ members }, named) => findFailuresReportedBySidecars(members, named),
  },
  {
    kind: 'object-warning',
    role: 'aside',
    find: ({ resources }) => resources.filter(isWarningOrCritical),
  },
  { kind: 'unreachable-sidecars', role: 'aside', find: findUnreachableSidecars },
  { kind: 'note', role: 'aside', find: listNotes },
  {
    kind: 'sidecar-note',
    role: 'aside',
    isFallback: true,
    find: ({ sidecarNotes }) => sidecarNotes,
  },
];

/**
 * Finds all problems of an ensemble, and sorts them so that root causes come before their symptoms.
 * `podCauses` are the problems already found in container states, events and logs.
 */
export function findRankedFailureCauses(
  context: AnalysisContext,
  podCauses: readonly DiagnosedProblem[],
): DiagnosedProblem[] {
  const down = findDownMembers(context);
  const stopped = collectMembers(down);
  const findings = groupMemberProblemsByCode(
    context,
    listMemberFindings(context).filter(
      ({ name, finding }) => !stopped.has(name) && finding.code !== 'ztunnel-down',
    ),
  );
  const reported = listOtherSidecarFindings(context);
  const notes = reported.filter(({ finding }) => finding.severity === 'info');
  const failures = findings.filter((cause) => isWarningOrCritical(cause) && !isSymptom(cause));
  const sources: CauseSources = {
    ...context,
    podCauses,
    down,
    hung: findHungMembers(context),
    findings,
    sidecarFailures: groupMemberProblemsByCode(
      context,
      reported.filter((one) => !notes.includes(one)),
    ),
    sidecarNotes: groupMemberProblemsByCode(context, notes),
    mesh: classifyMeshCauses(context, failures),
    resources: [
      ...context.surroundings.map((finding) =>
        createDiagnosedProblem({ ...finding, certainty: 'suspected', members: [] }),
      ),
      ...listPolicyDoubts(context),
    ],
  };
  return putFailingMemberFirst(rankCauses(CAUSE_RULES, sources, verifyCause), context.members);
}

/** Any misconfigured Kubernetes object is a possible root cause if there is no quorum. */
function findSuspectedObjects(sources: CauseSources): DiagnosedProblem[] {
  if (sources.hasQuorum) return [];
  const naming = findNamingMistakes(sources);
  return sources.resources.filter(
    (cause) => isWarningOrCritical(cause) && !naming.some(({ code }) => code === cause.code),
  );
}

function listNotes(sources: CauseSources): DiagnosedProblem[] {
  return [...sources.findings, ...sources.resources, ...findPlacementRisks(sources)].filter(
    (cause) => !isWarningOrCritical(cause),
  );
}

function isSymptom({ code }: DiagnosedProblem): boolean {
  return hasRole(code, 'symptom');
}
