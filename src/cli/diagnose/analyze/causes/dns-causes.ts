/** Finds out why the members cannot resolve each other's names. */

import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import type { ChangeHistory } from '../../collect/change-history.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type CauseContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
} from '../evaluate-member.ts';
import { collectMembers } from '../ranking.ts';
import type { DiagnosedProblem } from '../schema.ts';

/**
 * How long a new pod's name may fail to resolve. CoreDNS caches a missing name for up to 30 s and a JVM
 * for another 10 s. A server that has exited then waits for the kubelet's back-off.
 */
const NEW_NAME_GRACE_MS = 60_000;

export function isNewPod(ageMs: number | null): boolean {
  return ageMs !== null && ageMs < NEW_NAME_GRACE_MS;
}

export function listNewPods(history: ChangeHistory | undefined): ReadonlySet<string> {
  const pods = history?.pods.filter(({ ageMs }) => isNewPod(ageMs));
  return new Set(pods?.map(({ name }) => name));
}

export function isDnsError({ code }: Pick<DiagnosedProblem, 'code'>): boolean {
  return code === 'own-name-unresolved' || code === 'peer-name-unresolved';
}

/**
 * Selects the mistakes in Kubernetes objects that keep names from resolving. They count as a cause if
 * a log shows DNS errors, or if there is no quorum.
 */
export function findNamingMistakes({
  resources,
  podCauses,
  hasQuorum,
}: CauseContext): DiagnosedProblem[] {
  const errors = podCauses.filter(isDnsError);
  const mistakes = resources.filter(
    ({ code }) =>
      code === 'service-missing' ||
      code === 'names-of-no-pod' ||
      // Any unready pod can be missing from the endpoints, so this one needs the log's confirmation.
      (code === 'service-without-member' && errors.length > 0),
  );
  if (errors.length === 0) return hasQuorum ? [] : mistakes;
  return mistakes.map((cause) => ({
    ...cause,
    severity: 'critical',
    members: [...collectMembers(errors)],
    evidence: [...cause.evidence, ...errors.flatMap(({ evidence }) => evidence)],
  }));
}

/**
 * Reports members whose resolver is at fault. If a name that belongs to a running, published pod does
 * not resolve, the server list and the Service are right.
 */
export function findResolverFaults(sources: CauseContext): DiagnosedProblem[] {
  const withErrors = collectMembers(sources.podCauses.filter(isDnsError));
  const affected = sources.members.filter(
    (member) => withErrors.has(member.name) && hasFailingResolver(member, sources),
  );
  if (affected.length === 0) return [];
  const names = affected.map(({ name }) => name);
  const resolvers = affected.flatMap(({ details }) => details.resolver ?? []);
  const ownSettings = resolvers.find((one) => one.ownSettings !== null)?.ownSettings;
  const isClusterDnsDown = resolvers.some(({ hasClusterDns }) => hasClusterDns === false);
  const isConfirmed = isClusterDnsDown || resolvers.some(({ lookup }) => lookup === 'failed');
  return [
    createDiagnosedProblem({
      code: 'dns-unavailable',
      certainty: isConfirmed ? 'confirmed' : 'suspected',
      members: names,
      headline: isClusterDnsDown
        ? "the cluster's DNS has no ready pod"
        : `DNS does not work in ${joinWithAnd(names)}, although the names belong to running pods`,
      summary: `${joinWithAnd(names)} cannot resolve the names of running pods, so the server list is not the cause.`,
      ...explainResolver(isClusterDnsDown, ownSettings ?? null),
      evidence: affected.flatMap(({ name, log }) =>
        (log?.match?.lines ?? []).map((line) => `${name}: ${line}`),
      ),
    }),
  ];
}

const CHECK_CLUSTER_DNS = 'kubectl -n kube-system get pods -l k8s-app=kube-dns';
const NO_RESTART = 'Restart no member meanwhile, because it would resolve nothing either.';

function explainResolver(
  isClusterDnsDown: boolean,
  ownSettings: string | null,
): Pick<DiagnosedProblem, 'cause' | 'steps'> {
  if (isClusterDnsDown) {
    return {
      cause: 'The DNS Service in kube-system has no ready endpoint.',
      steps: [createStep('configure', `Restore CoreDNS (${CHECK_CLUSTER_DNS}). ${NO_RESTART}`)],
    };
  }
  if (ownSettings !== null) {
    return {
      cause: `The pod has ${ownSettings}, so it does not get the cluster's DNS server and search domains by default.`,
      steps: [
        createStep(
          'change-template',
          'Set dnsPolicy: ClusterFirst, or ClusterFirstWithHostNet with hostNetwork.',
        ),
      ],
    };
  }
  return {
    cause:
      "The cluster's DNS is down, a NetworkPolicy or firewall blocks port 53 (5353 on OpenShift), or the pod's dnsPolicy bypasses that DNS.",
    steps: listCauseSteps('dns-unavailable'),
  };
}

function hasFailingResolver({ log, details }: EvaluatedMember, sources: CauseContext): boolean {
  const { lookup = 'unknown', hasClusterDns = null } = details.resolver ?? {};
  if (lookup !== 'unknown') return lookup === 'failed';
  if (hasClusterDns === false) return true;
  const hosts = (log?.match?.lines ?? []).flatMap(
    (line) => line.toLowerCase().match(HOST_NAME) ?? [],
  );
  return (
    findNamingMistakes(sources).length === 0 &&
    sources.members
      .filter(({ name }) => !sources.newPods?.has(name))
      .some((peer) => hosts.some((host) => isPublishedAs(peer, host)))
  );
}

const HOST_NAME = /[a-z0-9][a-z0-9.-]*/g;

/** Without the EndpointSlices, only a ready pod is known to be published. */
function isPublishedAs({ name, dnsName, ready }: EvaluatedMember, host: string): boolean {
  if (!host.startsWith(`${name}.`)) return false;
  if (dnsName === undefined) return ready === true;
  return `${dnsName}.`.startsWith(`${host}.`) || host === `${dnsName}.cluster.local`;
}

/** Reports members that log DNS errors while the headless Service hides them because they are unready. */
export function findHiddenMembers(sources: CauseContext): DiagnosedProblem[] {
  const withErrors = collectMembers(sources.podCauses.filter(isDnsError));
  return describeHiddenMembers(sources, ({ name }) => withErrors.has(name));
}

/** Suspects the same fault without a DNS error. Beside a working quorum, its effect is that no peer calls the member. */
export function suspectHiddenMembers(sources: CauseContext): DiagnosedProblem[] {
  return describeHiddenMembers(sources, ({ report }) => {
    if (report === null) return false;
    const isCalled = report.links.some(({ direction }) => direction === 'inbound');
    return (
      !sources.hasQuorum || (report.role !== 'absent' && report.role !== 'learner' && !isCalled)
    );
  });
}

function describeHiddenMembers(
  { members, resources, podCauses }: CauseContext,
  isAffected: (member: EvaluatedMember) => boolean,
): DiagnosedProblem[] {
  const note = resources.find(({ code }) => code === 'service-hides-unready');
  const failing = collectMembers(podCauses.filter((cause) => !cause.follows && !isDnsError(cause)));
  const errors = podCauses.filter(isDnsError);
  const hidden = members
    .filter((member) => member.ready === false && isInQuorum(member) !== true)
    .filter((member) => !failing.has(member.name) && isAffected(member))
    .map(({ name }) => name);
  if (note === undefined || hidden.length === 0) return [];
  return [
    {
      ...note,
      severity: 'critical',
      certainty: errors.length > 0 ? 'confirmed' : 'suspected',
      members: hidden,
      headline: `the headless Service lacks publishNotReadyAddresses, so DNS hides ${joinWithAnd(hidden)}`,
      evidence: [...note.evidence, ...errors.flatMap(({ evidence }) => evidence)],
    },
  ];
}
