import { isDeepStrictEqual } from 'node:util';
import { hasEnvoyAdmin, type ServeCommandSettings } from '../agent/config/settings.ts';
import type { CertificateWatcherDependencies } from '../agent/evidence/certificate.ts';
import {
  createClusterDnsLookup,
  createDnsOriginTest,
  createDnsPoller,
  createMissingPodCheck,
} from '../agent/evidence/dns.ts';
import { watchNetworkInterfaces } from '../agent/evidence/interfaces.ts';
import { createNodeLoadReader } from '../agent/evidence/node-load.ts';
import { probePort } from '../agent/evidence/port-test.ts';
import {
  listObservers,
  listOtherMembers,
  listPeerHostNames,
  type MemberContext,
} from '../agent/loop/current-members.ts';
import { needsFrequentDnsPolling } from '../agent/loop/dns-interval.ts';
import type { PodEnvironmentProvider, SocketScanOutcome } from '../agent/loop/loop.ts';
import { selectPeersToPoll } from '../agent/loop/peers/peer-selection.ts';
import { createStatusPollers, type StatusPollers } from '../agent/loop/pollers.ts';
import { listNeighborNames } from '../agent/quorum/members/neighbor-pod.ts';
import { listOwnNames } from '../agent/quorum/members/own-names.ts';
import { listNamesToResolve } from '../agent/quorum/members/resolve-members.ts';
import type { ScanError } from '../common/model/agent-view.ts';
import type { QueryableMember, QueryResults } from '../common/model/evidence.ts';
import {
  listClientPorts,
  listPeerPorts,
  listStatusPorts,
  type Profile,
} from '../common/model/profile.ts';
import type { NodeLoad } from '../common/model/report.ts';
import { listMemberHostNames, listServerHostNames } from '../common/model/server-status.ts';
import type { Address, Endpoint } from '../common/model/socket.ts';
import { alignDelayMs, hasIntervalPassed } from '../common/util/pure/aligned-timers.ts';
import { getErrorMessage } from '../common/util/pure/errors.ts';
import { createDnsCheck, type DnsCheck } from '../hold/dns-check.ts';
import { listAdminPorts } from '../systems/shared/status/hosts.ts';
import { watchMembersFile } from '../systems/zookeeper/members/members-file.ts';
import {
  createEnvoyAdminClient,
  createPeerSidecarClient,
  loadServerStatusClient,
} from './queries.ts';

interface CollectorDependencies {
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  /** Receives a failure to read a file or to resolve a name. */
  readonly onError: (error: ScanError, source: string, reason: string) => void;
  /** Receives unexpected exceptions, which indicate a bug in quorum-probe. */
  readonly onFault: (error: unknown) => void;
  /**
   * Called if the service mesh proxy has failed to connect to `address`. `increase` is the number
   * of new failures.
   */
  readonly onFailedConnects: (address: Address, increase: number) => void;
}

/**
 * Gathers in the background everything that the sidecar needs besides the socket table: the member
 * list, DNS records, network interfaces, and the responses to the network queries that `--ask`
 * enables.
 */
export interface Collectors
  extends PodEnvironmentProvider,
    Pick<StatusPollers, 'refreshEnvoy' | 'startMeshTests' | 'startLeaderPortTest'> {
  readonly dnsCheck: DnsCheck;
  getQueryResults(): QueryResults;
  listOtherMembers(): QueryableMember[];
  /** Returns the names of the observers, which are the members that do not vote. */
  listObservers(): ReadonlySet<string>;
  /** Returns undefined if the last scan failed. */
  listOpenPorts(): number[] | undefined;
  /** Starts resolving the members' DNS names and watching the member list and certificate files. */
  start(): void;
  /**
   * Starts the periodic network queries that `--ask` enables. `probePort` is the HTTP port of the
   * other members' sidecars. `onChange` is called if the state of the server or of a peer changes.
   */
  startPolling(probePort: number, onChange: () => void): void;
  stop(): void;
}

/**
 * How often the DNS resolver and the watchers of `--members-file` and `--certificate` are polled.
 * Each of them skips the poll if its own refresh is not due.
 */
const REFRESH_INTERVAL_MS = 1_000;
/**
 * The node's load and the pod's interfaces are read for evaluations, but at most this often. The kernel
 * updates the load average every five seconds (LOAD_FREQ).
 */
const HOST_INTERVAL_MS = 5_000;

/**
 * Creates the background tasks that poll DNS, configuration files and the sources enabled by
 * `--ask`. Rejects if a configured file is unreadable or invalid.
 */
export async function createCollectors(
  command: ServeCommandSettings,
  { clock, onError, onFault, onFailedConnects }: CollectorDependencies,
): Promise<Collectors> {
  const { podName, identity, profile } = command.evaluation;
  const members = await openMemberSource(command, clock, (reason) =>
    onError('members-file-unreadable', 'members file', reason),
  );
  const certificate = await openCertificateSource(command.certificateFile, {
    clock,
    onError: (reason) => onError('certificate-unreadable', 'certificate', reason),
  });
  const names = createDnsPoller({
    lookup: createClusterDnsLookup(identity),
    isPodMissing: createMissingPodCheck(identity),
    clock,
    onFailure: (name, reason) => onError('names-failed', `name ${name}`, reason),
  });
  const interfaces = watchNetworkInterfaces(command.procRoot);
  let interfaceReports = interfaces.interfaces();
  const readNodeLoad = createNodeLoadReader();
  let node: NodeLoad | null = null;
  let hostReadMs = Number.NEGATIVE_INFINITY;
  let last: SocketScanOutcome | null = null;
  let topology = '';
  let isUrgent = false;
  let isStopped = false;

  function schedule(work: () => void, afterMs: number): void {
    setTimeout(work, alignDelayMs(afterMs, clock())).unref();
  }

  function repeat(work: () => unknown, intervalMs: number): void {
    if (isStopped) return;
    schedule(() => repeat(work, intervalMs), intervalMs);
    work();
  }

  const getMembership = (): MemberContext => ({
    queryResults: pollers.getResults(),
    ensemble: members.ensemble(),
    names: names.answers(),
    podAddresses: command.podAddresses ?? interfaces.addresses(),
  });
  const reportReloadError = (source: string) => (reason: string) =>
    onError('web-config-unreadable', source, `${source}: ${reason}`);
  const server = await loadServerStatusClient(
    command,
    clock,
    reportReloadError('server client configuration'),
  );
  const pollers = createStatusPollers({
    server:
      server &&
      (() =>
        server.query(
          {
            listeners: last === null ? [] : listServerListeners(last, profile),
            localAddresses: interfaces.addresses() ?? [],
          },
          (port) => last?.listeners?.find(({ local }) => local.port === port)?.rxQueueBytes ?? 0,
        )),
    envoy: createEnvoyAdminClient(command),
    hasEnvoyAdmin: () =>
      hasEnvoyAdmin(command, last?.report.mesh.kind ?? 'unknown', last?.listeners),
    peers: await createPeerSidecarClient(command, reportReloadError('peer client configuration')),
    clock,
    onFault,
    onFailedConnects,
    envoyAdmin: command.envoyAdmin,
    schedule,
    // A service mesh proxy in this pod would accept a connection even if the destination is down. A
    // successful TCP connect therefore shows that a peer is reachable only if the last socket scan
    // found no mesh.
    isPortReachable: async (address, port) =>
      last?.report.mesh.kind === 'none' &&
      (await probePort(address, port, { awaitsServer: false })) !== 'silent',
    clientPorts: listClientPorts(profile),
    watchedPorts: profile.ports.flatMap((spec) => spec.ports),
    peerPorts: listPeerPorts(profile),
    needsConnectFailures: () => last !== null && needsConnectFailures(last),
    members: () => listOtherMembers(podName, getMembership()),
    selectPeers: (peers) => selectPeersToPoll(peers, podName),
  });

  const isWaiting = (): boolean => last === null || needsFrequentDnsPolling(last.report);

  function read(): void {
    void members.poll();
    void certificate.poll();
    void names.poll(
      [
        ...new Set([
          ...listNamesToResolve(members.ensemble()),
          ...listNeighborNames(
            { ensemble: members.ensemble(), identity, profile },
            pollers.getResults(),
          ),
          ...(last === null ? [] : listOwnNames(identity, last.report)),
          ...listServerHostNames(pollers.getResults().server),
          ...listMemberHostNames(pollers.getResults().leaderMembers),
        ]),
      ],
      isWaiting(),
      isUrgent,
    );
    isUrgent = false;
  }

  async function readInterfacesAndLoad(): Promise<void> {
    hostReadMs = clock();
    try {
      interfaces.refresh();
    } catch (error) {
      const reason = getErrorMessage(error);
      onError('interfaces-unreadable', 'interfaces', reason);
    }
    interfaceReports = interfaces.interfaces();
    node = await readNodeLoad();
  }

  return {
    now: () => ({
      ...getMembership(),
      interfaces: interfaceReports,
      node,
      certificate: certificate.certificate(),
    }),
    readInterfaces() {
      if (hasIntervalPassed(clock() - hostReadMs, HOST_INTERVAL_MS)) void readInterfacesAndLoad();
      return { interfaces: interfaceReports };
    },
    onScan(scan) {
      if (scan.unknownAddresses.length > 0) isUrgent = true;
      // An open session does not show that the server has stopped accepting connections.
      const isBacklogged =
        hasWaitingConnections(scan) && last !== null && hasWaitingConnections(last);
      if (isLeaderSilent(scan) && last !== null && !isLeaderSilent(last)) server?.contactLeader();
      last = scan;
      pollers.startEnvoyIfPresent();
      if (server === null) return;
      const current = `${fingerprintTopology(scan, pollers.getResults(), profile)};${isBacklogged};${scan.isLeaderOverdue}`;
      if (current === topology) return;
      topology = current;
      server.invalidate();
      pollers.refreshServer();
    },
    dnsCheck: createDnsCheck({
      answers: names.answers,
      clock,
      schedule,
      listNames: () => listPeerHostNames(podName, getMembership()),
      lookUp: (name) => names.refreshName(name, isWaiting()),
      isFromOrigin: createDnsOriginTest(identity),
    }),
    getQueryResults: pollers.getResults,
    listOtherMembers: () => listOtherMembers(podName, getMembership()),
    listObservers: () => listObservers(podName, getMembership()),
    listOpenPorts: () => last?.listeners?.map(({ local }) => local.port),
    start() {
      repeat(read, REFRESH_INTERVAL_MS);
    },
    startPolling: pollers.start,
    startLeaderPortTest: pollers.startLeaderPortTest,
    startMeshTests: pollers.startMeshTests,
    refreshEnvoy: pollers.refreshEnvoy,
    stop() {
      pollers.stop();
      isStopped = true;
    },
  };
}

/**
 * Lists the server's listeners. The status can have a port that the report does not show, and such a port counts
 * only if its owner also has one of the system's other ports.
 */
function listServerListeners({ report, listeners = [] }: SocketScanOutcome, profile: Profile) {
  const reported = report.ports.flatMap(({ port, listener }) =>
    (listener?.addresses ?? []).map((address) => ({ address, port })),
  );
  const find = ({ address, port }: Endpoint) =>
    listeners.find(({ local }) => local.port === port && local.address === address);
  const owners = reported.map((endpoint) => find(endpoint)?.owner);
  const unreported = listeners.filter(
    ({ local, owner }) =>
      [...listStatusPorts(profile), ...listAdminPorts(profile)].includes(local.port) &&
      !report.ports.some(({ port }) => port === local.port) &&
      owners.some((known) => isDeepStrictEqual(known, owner)),
  );
  return [...reported, ...unreported.map(({ local }) => local)].map((endpoint) => ({
    ...endpoint,
    inode: find(endpoint)?.inode,
    owner: find(endpoint)?.owner,
  }));
}

function isLeaderSilent({ report: { role, findings } }: SocketScanOutcome): boolean {
  return role === 'learner' && findings.some(({ code }) => code === 'silent-peer');
}

function hasWaitingConnections({ report }: SocketScanOutcome): boolean {
  return report.ports.some(({ listener }) => (listener?.acceptQueue ?? 0) > 0);
}

/**
 * Returns a fingerprint of this member's role, listeners and peer connections, and of the ensemble
 * sizes that other members report. If the fingerprint changes, the local server is queried again
 * immediately, because its role or member list may have changed too.
 */
function fingerprintTopology(
  scan: SocketScanOutcome,
  { peers }: QueryResults,
  profile: Profile,
): string {
  const { report, unknownAddresses } = scan;
  const peerSizes = [...(peers?.answer.answers.values() ?? [])].flatMap((response) =>
    response.kind === 'answered' ? [response.report.quorum.size] : [],
  );
  return [
    report.role,
    listServerListeners(scan, profile).map(({ port, inode }) => `${port} ${inode}`),
    report.peers.map(({ status }) => status),
    unknownAddresses.length,
    [...new Set(peerSizes)],
  ].join(';');
}

/**
 * Returns true if the mesh proxy's failed connection attempts would help the diagnosis: either the
 * proxy hides the remote end of a peer connection, or this member may be in a mesh and is out of
 * the quorum.
 */
function needsConnectFailures({
  report: { inQuorum, mesh },
  unattributed,
}: SocketScanOutcome): boolean {
  return unattributed || (inQuorum === false && mesh.kind !== 'none');
}

/**
 * Returns a source for the current member list. The list follows the file given by
 * `--members-file`, and is fixed if that option is not set.
 */
async function openMemberSource(
  { membersFile, evaluation: { podName, profile, ensemble }, givenPorts }: ServeCommandSettings,
  clock: () => number,
  onError: (reason: string) => void,
) {
  if (membersFile === null) return { ensemble: () => ensemble, poll: () => Promise.resolve() };
  return await watchMembersFile(membersFile, podName, { clock, profile, givenPorts, onError });
}

/**
 * Starts watching the file given by `--certificate`. The certificate parser is loaded only if that
 * option is set.
 */
async function openCertificateSource(
  path: string | null,
  dependencies: CertificateWatcherDependencies,
) {
  if (path === null) return { certificate: () => null, poll: () => Promise.resolve() };
  const { watchCertificate } = await import('../agent/evidence/certificate.ts');
  return watchCertificate(path, dependencies);
}
