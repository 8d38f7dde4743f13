import type { HttpClientConfig } from '../../../collectors/bounded-get.ts';
import { quote, UsageError } from '../../../config/usage-error.ts';
import type { Kubectl } from '../../../kubernetes/kubectl.ts';
import type { PodObject } from '../../../kubernetes/objects.ts';
import type { EnvoyResponse, MemberReport, PeerResponse } from '../../../model/evidence.ts';
import { getClientPort, type Profile } from '../../../model/profile.ts';
import { queryLocalServer, queryMeshProxy } from '../../scan/scan-sources.ts';
import { MIN_READ_INTERVAL_MS } from '../analyze/paths.ts';
import { type ClusterSource, formatTarget, type Overrides } from '../arguments.ts';
import type { CollectedPod, Collection } from './collection.ts';
import {
  detectProfileFromListeners,
  detectProfileFromPods,
  findMeshProxy,
  findProbePort,
  type ProxyAdmin,
  resolveProfile,
} from './detect-profile.ts';
import { type LocatedEnsemble, locateEnsemble } from './locate.ts';
import { MISSING_POD_FACTS, readPodFacts } from './pods.ts';
import { type CollectDependencies, createPodReader, isRunning } from './read-pod.ts';
import { checkResources } from './resource-checks.ts';

/**
 * Finds the ensemble in the cluster and asks every pod, side by side. Rejects with a Problem where the ensemble or its
 * system cannot be found; what else could not be had is in the collection.
 */
export async function collect(
  { target, debugImage }: ClusterSource,
  given: Overrides,
  edges: CollectDependencies,
): Promise<Collection> {
  const { kubectl, onProgress, wallClock } = edges;
  const at = wallClock().toISOString();
  onProgress(`looking for ${formatTarget(target)}`);
  const located = await locateEnsemble(kubectl, target);
  const names = membersOf(located, given.members);
  const shown = detectProfileFromPods(located);
  // Without a system there is nothing to read for, unless the sockets may show it.
  if (!given.auto) resolveProfile(shown, given);
  onProgress(`reading ${names.length} pods`);
  const members = await Promise.all(
    names.map(async (name) => {
      const pod = located.pods.find(({ metadata }) => metadata.name === name);
      const read = await createPodReader(edges, pod, debugImage);
      return { name, pod, read, first: await read() };
    }),
  );
  const firstReads = members.map(({ first }) => first);
  const found =
    given.auto && shown.kind === 'unknown'
      ? detectProfileFromListeners(firstReads, given.ports)
      : shown;
  const profile = resolveProfile(found, given);
  const lastMs = Math.max(...firstReads.map((read) => (read.kind === 'read' ? read.endMs : 0)));
  const isTime = edges.delay(Math.max(0, lastMs + MIN_READ_INTERVAL_MS + SPARE_MS - edges.clock()));
  const [pods, around] = await Promise.all([
    Promise.all(
      members.map(async ({ name, pod, read, first }) => {
        // While the second read is waited for, so that the answers and the tables are of about the same time.
        const [{ gaps, ...answers }, second] = await Promise.all([
          isRunning(pod) ? askPod(kubectl, pod, profile) : NOTHING_ASKED,
          // What did not work once would only cost the same time again.
          isTime.then(() => (first.kind === 'failed' ? first : read())),
        ]);
        const facts = pod === undefined ? { ...MISSING_POD_FACTS, name } : readPodFacts(pod);
        return { gaps, collected: { facts, reads: [first, second] as const, ...answers } };
      }),
    ),
    checkResources(kubectl, located, profile),
  ]);
  return {
    at,
    target: formatTarget(target),
    namespace: located.namespace,
    profile: found,
    size:
      given.members === null
        ? located.size
        : { kind: 'known', members: given.members.length, by: '--members' },
    pods: pods.map(({ collected }) => collected),
    surroundings: around.surroundings,
    gaps: [...located.gaps, ...pods.flatMap(({ gaps }) => gaps), ...around.gaps],
    damage: [],
  };
}

/** Two reads further apart than the least by this, since a clock may step by a millisecond. */
const SPARE_MS = 50;

const NOTHING_ASKED: Answers = { srvr: null, envoy: null, report: null, gaps: [] };

/** The members that were given by name, each of which must be a pod that was found or that should be there. */
function membersOf(
  { names, pods }: LocatedEnsemble,
  given: readonly string[] | null,
): readonly string[] {
  if (given === null) return names;
  const known = [...names, ...pods.map(({ metadata }) => metadata.name)];
  const stranger = given.find((name) => !known.includes(name));
  if (stranger === undefined) return given;
  throw new UsageError(
    `--members: ${quote(stranger)} is not among the pods found: ${names.join(', ')}`,
  );
}

type Answers = Pick<CollectedPod, 'srvr' | 'envoy' | 'report'> & {
  /** One line for each question without an answer. */
  readonly gaps: readonly string[];
};

const OPEN_MS = 8_000;

/**
 * Asks the probe, the mesh proxy and the server of a pod, one after the other, since each question is a process. The
 * server comes last, which most often does not answer. Never rejects.
 */
async function askPod(kubectl: Kubectl, pod: PodObject, profile: Profile): Promise<Answers> {
  const { name } = pod.metadata;
  const gaps: string[] = [];
  // kubectl ends a port-forward when the pod refuses a single connection: each question has its own.
  const ask = async <Answer>(
    whom: string,
    port: number | null,
    question: (localPort: number) => Promise<Answer>,
  ): Promise<Answer | null> => {
    if (port === null) return null;
    const forward = await kubectl.forward(name, port, OPEN_MS);
    if (typeof forward === 'string') {
      gaps.push(`${name}: ${whom} could not be asked: ${forward}`);
      return null;
    }
    try {
      return await question(forward.port);
    } finally {
      forward.close();
    }
  };
  const report = await ask('the probe', findProbePort(pod, profile), (port) =>
    fetchProbeReport(name, port),
  );
  const proxy = findMeshProxy(pod);
  const envoy =
    (await askInside(kubectl, name, proxy, profile)) ??
    (await ask('the mesh proxy', proxy?.port ?? null, (port) => queryMeshProxy(profile, { port })));
  const srvrPort = profile.ownWord === 'srvr' ? getClientPort(profile) : null;
  const srvr = await ask('the server', srvrPort, queryLocalServer);
  if (typeof report === 'string') gaps.push(`${name}: ${report}`);
  if (envoy?.kind === 'failed') {
    gaps.push(`${name}: the mesh proxy gave no answer on port ${proxy?.port}: ${envoy.reason}`);
  }
  if (srvr?.kind === 'failed') {
    const { reason, detail } = srvr;
    gaps.push(`${name}: the server gave no answer on port ${srvrPort}: ${reason}, ${detail}`);
  }
  return { srvr, envoy, report: typeof report === 'string' ? null : report, gaps };
}

/** For all questions together, each of which starts a process and goes through the API server. */
const EXEC_MS = 15_000;

/**
 * Asks Istio's proxy in its own container, as istioctl did before it had port-forwards: this needs only the right by
 * which the tables are read. `null` where that gives no answer, as with other meshes.
 */
async function askInside(
  kubectl: Kubectl,
  pod: string,
  proxy: ProxyAdmin | null,
  profile: Profile,
): Promise<EnvoyResponse | null> {
  if (proxy === null) return null;
  const answer = await queryMeshProxy(profile, {
    timeoutMs: EXEC_MS,
    async get(path, limits) {
      const request = ['pilot-agent', 'request', 'GET', path.slice(1)];
      const command = ['exec', pod, '-c', proxy.container, '--', ...request];
      const result = await kubectl.run(command, limits);
      return result.kind === 'ok'
        ? { kind: 'body', text: result.out.toString('utf8'), elapsedMs: 0 }
        : { kind: result.why === 'too-long' ? 'too-long' : 'invalid', reason: result.reason };
    },
  });
  return answer.kind === 'answered' ? answer : null;
}

const PROBE_MS = 3_000;

/** Its certificate is not verified: nothing secret is sent, and kubectl has shown which pod the way leads to. */
const TLS: HttpClientConfig = {
  tls: { serverName: null, isUnverified: true },
  authorization: null,
};

/** Asks the probe for its report, in plain HTTP, and by TLS where it speaks that; a text says why there is none. */
export async function fetchProbeReport(
  pod: string,
  localPort: number,
): Promise<MemberReport | string> {
  const { queryPeers: askPeers, PEER_LIMITS } = await import('../../../collectors/peers.ts');
  const target = { name: pod, address: '127.0.0.1', port: localPort };
  const ask = async (client?: HttpClientConfig): Promise<PeerResponse | undefined> =>
    (await askPeers([target], { ...PEER_LIMITS, timeoutMs: PROBE_MS }, client)).get(pod);
  const plain = await ask();
  // What the probe's port answers to plain HTTP where it speaks TLS (`http/tls.ts`).
  const speaksTls = plain?.kind === 'http-error' && plain.reason.endsWith(' 400');
  const answer = speaksTls ? await ask(TLS) : plain;
  if (answer?.kind === 'answered') return answer.report;
  const reason = answer?.reason ?? 'it was not asked';
  if (/ 40[13]$/.test(reason)) return `the probe wants a password (${reason})`;
  // A client without a certificate is sent away after the handshake (`http/tls.ts`).
  const isSentAway = speaksTls && (answer?.kind === 'reset' || answer?.kind === 'invalid');
  return isSentAway
    ? `the probe wants a client's certificate (${reason})`
    : `the probe gave no report: ${reason}`;
}
