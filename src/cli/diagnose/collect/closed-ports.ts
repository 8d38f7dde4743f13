/**
 * Finds the ports that the members need and that NetworkPolicies close. A policy may not be
 * enforced, and open connections outlive one that is, so only a new connection shows its effect.
 */
import type { MeshKind } from '../../../common/model/link.ts';
import { isPeerPort, type Profile } from '../../../common/model/profile.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { getObjects, type Kubectl, type KubectlGetFailure } from '../../kubectl/kubectl.ts';
import { hasIstioProxy } from '../../kubectl/mesh-redirection.ts';
import {
  DIRECTIONS,
  type Direction,
  evaluateAnyIngress,
  evaluateConnection,
  listIsolatingPolicies,
  NETWORK_POLICY_RESOURCE,
  type NetworkPolicy,
  parseNetworkPolicies,
} from '../../kubectl/network-policies.ts';
import type { PodObject } from '../../kubectl/objects.ts';
import { listLongRunningContainers } from '../../kubectl/pods.ts';
import type { PodConnection, PolicyVerdict } from '../../kubectl/policy-match.ts';
import { listPodPairs, predictReplacements } from '../../kubectl/replacements.ts';
import { ADMIN_PORT_BY_MESH_CONTAINER } from '../../shared/containers.ts';
import { listNames } from './ambient-policies.ts';
import {
  type ClientListener,
  findClosedClientPorts,
  type OpenClientPorts,
  rememberOpenPorts,
} from './client-ports.ts';
import type { ClosedPorts, NetworkPolicyCheck } from './collection.ts';
import { type ConnectionResult, type ConnectionSource, testConnection } from './connection-test.ts';
import { checkDnsEgress } from './dns-egress.ts';
import type { KubeletRequests } from './kubelet-requests.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

/** A member whose sockets were read. */
export interface ObservedMember extends ConnectionSource {
  readonly isInQuorum: boolean;
  /** The ports that listen on the pod's address. */
  readonly listeningPorts: readonly number[];
}

/** What the inspections of one rollout share. */
export interface PolicyCheckMemory {
  /** The times at which test connections have worked. The servers log each test, so a waiting rollout reuses them. */
  readonly passedTests: Map<string, number>;
  readonly openClientPorts: OpenClientPorts;
}

export function createPolicyCheckMemory(): PolicyCheckMemory {
  return { passedTests: new Map(), openClientPorts: new Map() };
}

interface PortCheckInput {
  readonly located: EnsembleKubernetesObjects;
  readonly profile: Profile;
  readonly peerPorts: readonly number[];
  readonly members: ReadonlyMap<string, ObservedMember>;
  readonly kubectl: Kubectl;
  readonly kubelets: KubeletRequests;
  readonly mesh: MeshKind;
  readonly usesHostNames: boolean;
  readonly hostNames: readonly string[];
  readonly memory: PolicyCheckMemory;
  readonly nowMs: number;
}

interface PortCheck extends PortCheckInput {
  readonly policies: readonly NetworkPolicy[];
}

type Path = PodConnection & PolicyVerdict;

const MAX_TESTS_PER_PORT = 3;
const PASSED_TEST_LIFETIME_MS = 30_000;

export interface ListedNetworkPolicies {
  readonly objects: readonly unknown[];
  readonly failure: KubectlGetFailure | null;
}

export function fetchNetworkPolicies(kubectl: Kubectl): Promise<ListedNetworkPolicies> {
  // Only the managed fields show when a policy was last changed.
  const args = [NETWORK_POLICY_RESOURCE, '--show-managed-fields'];
  return getObjects(kubectl, args, (objects) => [...objects]);
}

/** Returns null if the policies allow everything that the ensemble needs. */
export async function checkNetworkPolicies(
  { objects, failure }: ListedNetworkPolicies,
  input: PortCheckInput,
): Promise<NetworkPolicyCheck | null> {
  // In ambient mode, a NetworkPolicy sees only the tunnel's port. `fetchMeshResources` has checked that
  // port, and has reported any failure of the list.
  const isAmbient = input.mesh === 'istio-ambient';
  if (failure !== null && failure.why !== 'no-such-kind')
    return isAmbient ? null : { listError: failure.reason };
  const policies = parseNetworkPolicies(objects);
  const check = { ...input, policies };
  const { pods, set } = input.located;
  const mixed = [...pods, ...predictReplacements(pods, set, 'kept')];
  const listIsolating = (...directions: Direction[]) =>
    mixed.flatMap((pod) => listIsolatingPolicies(policies, pod, directions));
  const proxy = findUnmodelledProxy(mixed, input);
  if (proxy !== undefined) {
    const isolating = listNames(listIsolating(...DIRECTIONS));
    return isolating.length === 0 ? null : { behindProxy: { policies: isolating, proxy } };
  }
  const [peers, clients, dns] = await Promise.all([
    isAmbient ? null : checkPeerPorts(check),
    isAmbient ? null : checkClientPorts(check),
    checkDnsEgress({ ...check, pods, serviceName: set?.spec.serviceName }),
  ]);
  if (!peers && !clients && !dns) return null;
  return {
    ...(peers && { peers: { ...peers, isolatesEgress: listIsolating('Egress').length > 0 } }),
    ...(clients && { clients }),
    ...(dns && { dns }),
  };
}

/** Istio's sidecar proxy keeps the servers' ports. Another proxy may send all traffic to a port of its own. */
function findUnmodelledProxy(
  pods: readonly PodObject[],
  { mesh, members }: PortCheckInput,
): string | undefined {
  const container = pods
    .flatMap(listLongRunningContainers)
    .find(({ name }) => name !== 'istio-proxy' && ADMIN_PORT_BY_MESH_CONTAINER.has(name));
  if (container !== undefined) return `the container ${container.name}`;
  // The mesh is also unknown if no sockets could be read, which shows no proxy.
  const showsProxy = [...members.values()].some(({ isMeshed }) => isMeshed);
  const isIstio = mesh.startsWith('istio-') || pods.some(hasIstioProxy);
  return showsProxy && !isIstio ? `mesh ${mesh}` : undefined;
}

async function checkPeerPorts(check: PortCheck): Promise<ClosedPorts | null> {
  const { pods, set } = check.located;
  const current = listDoubtfulPaths(pods, check);
  const tested = current.length === 0 ? null : await testPaths(current, check);
  if (tested !== null && (tested.isCertain || tested.test !== 'passed')) {
    const isRepairedByUpdate = (['kept', 'lost'] as const).some(
      (otherLabels) =>
        listDoubtfulPaths(predictReplacements(pods, set, otherLabels), check).length === 0,
    );
    return { ...tested, isRepairedByUpdate };
  }
  const mixed = [...new Set([...pods, ...predictReplacements(pods, set, 'kept')])];
  return summarizeFuture(
    listDoubtfulPaths(mixed, check).filter(({ isAllowed }) => isAllowed === false),
  );
}

function listDoubtfulPaths(pods: readonly PodObject[], { policies, peerPorts }: PortCheck): Path[] {
  return listPodPairs(pods)
    .flatMap((pair) => peerPorts.map((port) => ({ ...pair, port })))
    .flatMap((connection) =>
      evaluateConnection(policies, connection).map((verdict) => ({ ...connection, ...verdict })),
    )
    .filter(({ isAllowed }) => isAllowed !== true);
}

async function checkClientPorts(check: PortCheck): Promise<ClosedPorts | null> {
  const { located, profile, peerPorts, policies, memory } = check;
  const { pods, set } = located;
  const clientPorts = profile.ports
    .flatMap((spec) => (isPeerPort(spec) ? [] : spec.ports))
    .filter((port) => !peerPorts.includes(port));
  const listeners = pods
    .flatMap((to) =>
      clientPorts.map((port) => ({ to, port, ...evaluateAnyIngress(policies, to, port) })),
    )
    .filter((listener) => isListening(listener, check));
  const openBefore = memory.openClientPorts;
  const { current, future, ...update } = findClosedClientPorts({
    policies,
    pods,
    set,
    listeners,
    openBefore,
  });
  rememberOpenPorts(openBefore, listeners);
  const listPaths = (closed: readonly ClientListener[]): Path[] =>
    closed.flatMap((listener) => pods.map((from) => ({ ...listener, from })));
  return current.length > 0
    ? { ...(await testPaths(listPaths(current), check)), ...update }
    : summarizeFuture(listPaths(future));
}

function summarizeFuture(paths: readonly Path[]): ClosedPorts | null {
  const reason = 'the policy affects only the pods that the current template will create';
  return paths.length === 0 ? null : summarize(paths, 'untested', [reason]);
}

function isListening({ to, port }: Omit<PodConnection, 'from'>, { members }: PortCheck): boolean {
  return members.get(to.metadata.name)?.listeningPorts.includes(port) === true;
}

function isWithinQuorum({ from, to }: Path, { members }: PortCheck): boolean {
  return [from, to].every(({ metadata }) => members.get(metadata.name)?.isInQuorum);
}

async function testPaths(paths: readonly Path[], check: PortCheck): Promise<ClosedPorts> {
  const results = await Promise.all(
    selectTests(paths, check).map(async (path) => ({ ...path, ...(await testPath(path, check)) })),
  );
  const describe = ({ from, to, port }: Path, outcome: string): string =>
    `a new connection from ${from.metadata.name} to port ${port} of ${to.metadata.name} ${outcome}`;
  // If the policies treat a working path in the same way, a member that is out has another fault.
  const hasOtherFault = (path: Path): boolean =>
    !isWithinQuorum(path, check) &&
    results.some(({ state, isAllowed }) => state === 'open' && isAllowed === path.isAllowed);
  const failed = results.filter(
    (one) => (one.state === 'silent' || one.state === 'refused') && !hasOtherFault(one),
  );
  if (failed.length > 0) {
    const hasFailed = ({ port }: Path): boolean => failed.some((one) => one.port === port);
    const hasPassed = ({ port }: Path): boolean =>
      results.some((one) => one.port === port && one.state === 'open');
    return summarize(
      paths.filter((path) => hasFailed(path) || (path.isAllowed === false && !hasPassed(path))),
      'failed',
      failed.map((one) =>
        describe(one, one.state === 'refused' ? 'was rejected' : 'got no answer'),
      ),
    );
  }
  const passed = results.filter(({ state }) => state === 'open');
  const untested = paths.filter(({ port }) => !passed.some((one) => one.port === port));
  if (untested.length === 0)
    return summarize(
      paths,
      'passed',
      passed.map((one) => describe(one, 'worked')),
    );
  const [reason = 'no two running members are available for a test of that port'] = results.flatMap(
    (one) => (one.state === 'untested' ? one.reason : []),
  );
  return summarize(untested, 'untested', [reason]);
}

/** Prefers listening members of the quorum, because a connection to any other member can fail without a policy. */
function selectTests(paths: readonly Path[], check: PortCheck): Path[] {
  const { members, profile } = check;
  // The receiver of a state transfer accepts a single connection, which a test must not take.
  const temporaryPorts = profile.ports
    .flatMap((spec) => (isPeerPort(spec) && spec.listens === 'optional' ? spec.ports : []))
    .filter((port) =>
      [...members.values()].some(({ listeningPorts }) => !listeningPorts.includes(port)),
    );
  const isRunning = ({ metadata }: PodObject): boolean =>
    members.has(metadata.name) && !metadata.deletionTimestamp;
  const possible = paths.filter(
    ({ from, to, port }) =>
      from !== to && isRunning(from) && isRunning(to) && !temporaryPorts.includes(port),
  );
  return [...new Set(possible.map(({ port }) => port))].flatMap((port) => {
    const all = possible.filter((path) => path.port === port);
    const closed = prefer(all, ({ isAllowed }) => isAllowed === false);
    const listening = prefer(closed, (path) => isListening(path, check));
    const working = prefer(listening, (path) => isWithinQuorum(path, check));
    return [...new Map(working.map((path) => [path.to, path])).values()].slice(
      0,
      MAX_TESTS_PER_PORT,
    );
  });
}

function prefer(paths: readonly Path[], isBetter: (path: Path) => boolean): readonly Path[] {
  return paths.some(isBetter) ? paths.filter(isBetter) : paths;
}

async function testPath(path: Path, check: PortCheck): Promise<ConnectionResult> {
  const { located, policies, members, kubelets, memory, nowMs } = check;
  const { from, to, port } = path;
  // The key changes with every replaced pod, so each eviction has a test of its own.
  const key = JSON.stringify([
    [from.metadata.name, to.metadata.name, port],
    [...located.pods, ...policies].map(({ metadata }) => [metadata.uid, metadata.generation]),
  ]);
  const passedMs = memory.passedTests.get(key);
  if (passedMs !== undefined && nowMs - passedMs < PASSED_TEST_LIFETIME_MS)
    return { state: 'open' };
  const source = members.get(from.metadata.name) ?? { isMeshed: false, reader: null };
  const result = await testConnection(kubelets.getClient(from), path, source);
  if (result.state === 'open') memory.passedTests.set(key, nowMs);
  // Some network plugins reject a connection in the same way as a port without a listener.
  return result.state === 'refused' && !isListening(path, check)
    ? { state: 'untested', reason: `${to.metadata.name} does not listen on port ${port}` }
    : result;
}

function summarize(
  paths: readonly Path[],
  test: ClosedPorts['test'],
  details: readonly string[],
): ClosedPorts {
  return {
    policies: listNames(paths.flatMap(({ policies }) => policies)),
    ports: [...new Set(paths.map(({ port }) => port))],
    pods: [...new Set(paths.map(({ to }) => sanitizeLine(to.metadata.name)))].sort(),
    isCertain: paths.some(({ isAllowed }) => isAllowed === false),
    test,
    details: details.map((line) => sanitizeLine(line)),
  };
}
