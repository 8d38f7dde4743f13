import { setTimeout as delay } from 'node:timers/promises';
import { addServerLogin } from '../../agent/config/server-login.ts';
import {
  hasEnvoyAdmin,
  isServerStatusQueryEnabled,
  type ScanCommandSettings,
  type ScanInputSource,
} from '../../agent/config/settings.ts';
import { createClusterDnsLookup, createDnsPoller } from '../../agent/evidence/dns.ts';
import { watchNetworkInterfaces } from '../../agent/evidence/interfaces.ts';
import { queryMeshProxy } from '../../agent/evidence/mesh/query-once.ts';
import { createNodeLoadReader } from '../../agent/evidence/node-load.ts';
import { listOtherMembers } from '../../agent/loop/current-members.ts';
import { pollPeers } from '../../agent/loop/peers/peer-poller.ts';
import { scanPodSockets } from '../../agent/loop/socket-poller.ts';
import { isServerFaultUnconfirmed } from '../../agent/quorum/local/server-faults.ts';
import { buildClientFilter } from '../../agent/quorum/members/client-filter.ts';
import { listNeighborNames } from '../../agent/quorum/members/neighbor-pod.ts';
import { listNamesToResolve } from '../../agent/quorum/members/resolve-members.ts';
import { buildSocketPriorityFilter, STATE_BEFORE_FIRST_SCAN } from '../../agent/quorum/state.ts';
import { assessMemberHealth } from '../../agent/report/assess.ts';
import {
  assertSocketTableReadable,
  detectLinuxOrGvisor,
  PROC_NET_TCP_FILES,
  readKernelTcpCounters,
} from '../../agent/sockets/proc.ts';
import { openSocketSource } from '../../agent/sockets/source.ts';
import { createCpuMeter } from '../../agent/sockets/timing.ts';
import type { HttpClientConfig } from '../../common/io/client-connection.ts';
import {
  NO_QUERY_RESULTS,
  type PeerQueryResults,
  type QueryableMember,
  type QueryResults,
} from '../../common/model/evidence.ts';
import type { DnsAnswers } from '../../common/model/names.ts';
import {
  EMPTY_NON_SOCKET_HEALTH_INPUTS,
  type Observation,
} from '../../common/model/observation.ts';
import type { Profile } from '../../common/model/profile.ts';
import { listServerHostNames, recordServerStatus } from '../../common/model/server-status.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import type { LocalListeners } from '../../systems/shared/status/hosts.ts';

/** Timeout for resolving the members' DNS names. */
const DNS_TIMEOUT_MS = 3_000;

type ProcSource = Extract<ScanInputSource, { kind: 'proc' }>;

/**
 * Reads the TCP sockets once from /proc or from a copy of it. For the live /proc, it also resolves
 * the member names and runs the queries that `--ask` enables. Throws if `net/tcp` cannot be read.
 */
export async function scanProcFilesystem(
  command: ScanCommandSettings,
  evaluation: EvaluationSettings,
  source: ProcSource,
): Promise<Observation> {
  assertSocketTableReadable(source.root);
  const clock = () => performance.now();
  const sockets = await openSocketSource(command.socketSource, source.root, {
    first: 'compare',
    clock,
    onError() {},
    onChange() {},
  });
  const interfaces = watchNetworkInterfaces(source.root);
  const podAddresses = command.podAddresses ?? (source.live ? interfaces.addresses() : null);
  const names = source.live
    ? await lookUpOnce(evaluation, listNamesToResolve(evaluation.ensemble))
    : new Map();
  const { observation } = await scanPodSockets(
    {
      procRoot: source.root,
      sockets,
      clock,
      meter: createCpuMeter,
      wallClock: () => new Date(),
      pause: () => new Promise((resolve) => setImmediate(resolve)),
      kernel: await detectLinuxOrGvisor(source.root),
    },
    {
      profile: evaluation.profile,
      scan: command.scan,
      reason: 'start',
      counters: readKernelTcpCounters(source.root),
      files: PROC_NET_TCP_FILES,
      rowFilter: {
        ...buildSocketPriorityFilter(evaluation, names, STATE_BEFORE_FIRST_SCAN),
        clients: buildClientFilter(evaluation, {
          queryResults: NO_QUERY_RESULTS,
          names,
          podAddresses,
        }),
      },
      context: {
        ...EMPTY_NON_SOCKET_HEALTH_INPUTS,
        names,
        podAddresses,
        interfaces: source.live ? interfaces.interfaces() : [],
        node: source.live ? await createNodeLoadReader()() : null,
      },
    },
  );
  if (!source.live) return observation;
  const local = await queryServer(command, evaluation.profile, {
    listeners: observation.table?.listeners.map(({ local, owner }) => ({ ...local, owner })) ?? [],
    localAddresses: interfaces.addresses() ?? [],
  });
  const serverNames = [
    ...listServerHostNames(local.server),
    ...listNeighborNames(evaluation, local),
  ].filter((name) => !names.has(name));
  const resolved = {
    ...observation,
    queryResults: { ...NO_QUERY_RESULTS, ...local },
    names: new Map([...names, ...(await lookUpOnce(evaluation, serverNames))]),
  };
  return {
    ...resolved,
    queryResults: { ...local, ...(await queryProxyAndPeers(command, evaluation, resolved)) },
  };
}

async function queryServer(
  command: ScanCommandSettings,
  profile: Profile,
  local: LocalListeners,
): Promise<Pick<QueryResults, 'server' | 'srvr'>> {
  if (!isServerStatusQueryEnabled(command)) return { server: null, srvr: null };
  const { ask, serverClientConfig, serverStatusPort } = command;
  const { buildLocalServerTarget } = await import('../../agent/evidence/server/query.ts');
  const { sampleServerStatus } = await import('../../agent/evidence/server/sample.ts');
  const client = serverClientConfig === null ? undefined : await loadClient(serverClientConfig);
  const login = addServerLogin(command, client);
  const target = buildLocalServerTarget(profile, serverStatusPort, login, local);
  if ('status' in target)
    return { server: recordServerStatus(null, target.status, performance.now()), srvr: null };
  const srvrOnly = !ask.includes('server');
  const { first, history } = await sampleServerStatus(profile, target, {
    clock: () => performance.now(),
    delay,
    srvrOnly,
    // `--ask srvr` sends a single request, because scripts may depend on its short run time.
    needsAnother: (latest) => !srvrOnly && isServerFaultUnconfirmed(latest),
  });
  return { server: history, srvr: first.srvr && { answer: first.srvr, atMs: history.atMs } };
}

async function lookUpOnce(
  { identity }: EvaluationSettings,
  hosts: readonly string[],
): Promise<DnsAnswers> {
  const names = createDnsPoller({
    // Never conclude that a pod is missing, because `scan` resolves each name only once and a DNS
    // failure may be temporary.
    isPodMissing: () => Promise.resolve(false),
    lookup: createClusterDnsLookup(identity),
    clock: () => performance.now(),
    onFailure: () => {},
  });
  const timeout = new Promise<void>((resolve) => setTimeout(resolve, DNS_TIMEOUT_MS).unref());
  await Promise.race([names.poll(hosts, true, true), timeout]);
  return names.answers();
}

/**
 * Queries the local service mesh proxy and the quorum-probe sidecars of the other members in
 * parallel, if `--ask` or `--ensemble` enables those requests.
 */
async function queryProxyAndPeers(
  command: ScanCommandSettings,
  evaluation: EvaluationSettings,
  observation: Observation,
): Promise<Pick<QueryResults, 'envoy' | 'peers'>> {
  const { ask, listen, envoyAdmin, peerClientConfig, ensemble: wantsEnsemble } = command;
  const { ensemble, podName, profile } = evaluation;
  const { queryResults, names, podAddresses } = observation;
  const detectMeshKind = () =>
    assessMemberHealth(observation, STATE_BEFORE_FIRST_SCAN, evaluation).report.mesh.kind;
  const queriesEnvoy =
    ask.includes('envoy') && hasEnvoyAdmin(command, detectMeshKind(), observation.table?.listeners);
  const addTimestamp = async <Answer>(request: Promise<Answer>) => ({
    answer: await request,
    atMs: performance.now(),
  });
  const others = listOtherMembers(podName, {
    queryResults,
    ensemble,
    names,
    podAddresses,
  });
  const [envoy, peers] = await Promise.all([
    queriesEnvoy ? addTimestamp(queryMeshProxy(profile, envoyAdmin)) : null,
    ask.includes('peers') || wantsEnsemble
      ? addTimestamp(queryPeerSidecars(others, listen.port, peerClientConfig))
      : null,
  ]);
  return { envoy, peers };
}

async function queryPeerSidecars(
  members: readonly QueryableMember[],
  port: number,
  peerClientConfig: string | null,
): Promise<PeerQueryResults> {
  const { queryPeers, PEER_REQUEST_LIMITS } = await import('../../agent/evidence/peers/peers.ts');
  const client = peerClientConfig === null ? undefined : await loadClient(peerClientConfig);
  return await pollPeers(
    {
      clock: () => performance.now(),
      members: () => members,
      // Do not test the client port of a peer whose sidecar times out. That test would run in the
      // next poll, but `scan` polls only once.
      clientPorts: [],
      isPortReachable: () => Promise.resolve(false),
    },
    (targets) => queryPeers(targets, PEER_REQUEST_LIMITS, client),
    port,
    null,
  );
}

async function loadClient(path: string): Promise<HttpClientConfig> {
  const { loadClientConfig } = await import('../../agent/evidence/peers/peer-client.ts');
  return await loadClientConfig(path);
}
