import type { PodContext, PodContextSource, ScanFeedback } from '../../agent/loop.ts';
import { createPollers } from '../../agent/pollers.ts';
import { isReachable } from '../../collectors/bounded-get.ts';
import type { CertificateDependencies } from '../../collectors/certificate.ts';
import { readNodeLoad, watchInterfaces } from '../../collectors/interfaces.ts';
import {
  createClusterLookup,
  createDnsPoller,
  createMissingPodCheck,
} from '../../collectors/names.ts';
import { readMembersFile, watchMembersFile } from '../../collectors/zookeeper/members-file.ts';
import { resolveFilePorts } from '../../collectors/zookeeper/parse-members-file.ts';
import type { ServeCommand, Settings } from '../../config/settings.ts';
import type { ScanError } from '../../model/agent-view.ts';
import type { QueryableMember, QueryResults } from '../../model/evidence.ts';
import { getErrorMessage } from '../../model/format.ts';
import { getClientPort, listPeerPorts } from '../../model/profile.ts';
import type { NodeLoad } from '../../model/report.ts';
import { listServerHostNames } from '../../model/server-status.ts';
import type { Address } from '../../model/socket.ts';
import { overridePorts } from '../../profiles/index.ts';
import { listNamesToResolve, listObserverNames, resolveMembers } from '../../quorum/members.ts';
import { readSettings } from '../../util/regular-file.ts';
import { loadEnvoyQueries, loadPeerQuery, loadServerQuery } from './queries.ts';

interface CollectorDependencies {
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  /** Is told what could not be read or looked up. */
  readonly onError: (error: ScanError, what: string, reason: string) => void;
  /** Is told of a fault of the probe itself. */
  readonly onFault: (error: unknown) => void;
  /** Is told how many more of the proxy's connects to an address have failed. */
  readonly onFailedConnects: (address: Address, more: number) => void;
}

/** What is watched beside the pod's sockets: members, names, interfaces, and what was asked. */
export interface Collectors extends PodContextSource {
  getQueryResults(): QueryResults;
  listOtherMembers(): QueryableMember[];
  /** Names of the members without a vote. */
  listObservers(): ReadonlySet<string>;
  /** Begins to look up names, and to read the files again. */
  start(): void;
  /** Begins to ask what `--ask` opted into; the members' probes listen on `probePort`. */
  startPolling(probePort: number): void;
  stop(): void;
}

/** How often files, names and interfaces are looked at; each has its own pace beyond that. */
const REFRESH_INTERVAL_MS = 1_000;
/** The kernel reckons its load anew every five seconds (LOAD_FREQ). */
const NODE_LOAD_INTERVAL_MS = 5_000;

/**
 * Reads again and again, off the scan path, what judging needs besides the socket table, and asks what `--ask` opted
 * into. Rejects where a file cannot be understood at the start.
 */
export async function createCollectors(
  command: ServeCommand,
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
    lookup: createClusterLookup(identity),
    isPodMissing: createMissingPodCheck(identity),
    clock,
    onFailure: (name, reason) => onError('names-failed', `name ${name}`, reason),
  });
  const interfaces = watchInterfaces(command.procRoot);
  let node: NodeLoad | null = null;
  let last: ScanFeedback | null = null;
  let topology = '';
  let isUrgent = false;
  let timers: readonly NodeJS.Timeout[] = [];

  const getMembership = (): Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'> => ({
    ensemble: members.ensemble(),
    names: names.answers(),
    podAddresses: command.podAddresses ?? interfaces.addresses(),
  });
  const reportReloadError = (source: string) => (reason: string) =>
    onError('web-config-unreadable', source, `${source}: ${reason}`);
  const server = await loadServerQuery(
    command,
    clock,
    reportReloadError('server client configuration'),
  );
  const pollers = createPollers({
    server:
      server &&
      (() =>
        server.query({
          listeners: listListeners(last),
          localAddresses: interfaces.addresses() ?? [],
        })),
    envoy: await loadEnvoyQueries(command),
    peers: await loadPeerQuery(command, reportReloadError('peer client configuration')),
    clock,
    onFault,
    onFailedConnects,
    envoyAdmin: command.envoyAdmin,
    schedule: (work, afterMs) => void setTimeout(work, afterMs).unref(),
    // Behind a mesh the local proxy accepts for everybody: an open connection proves nothing there. Until a scan has
    // shown that there is none, a proxy may be there.
    isAnswered: async (...where) =>
      last?.report.mesh.kind === 'none' && (await isReachable(...where)),
    clientPort: getClientPort(profile),
    watchedPorts: profile.ports.flatMap((spec) => spec.ports),
    peerPorts: listPeerPorts(profile),
    needsConnectFailures: () => last !== null && needsConnectFailures(last),
    members: () => listOtherMembers(podName, getMembership()),
  });

  function read(): void {
    void members.poll();
    void certificate.poll();
    void names.poll(
      [
        ...new Set([
          ...listNamesToResolve(members.ensemble()),
          ...listServerHostNames(pollers.getResults().server),
        ]),
      ],
      last === null || isWaiting(last),
      isUrgent,
    );
    isUrgent = false;
    try {
      interfaces.refresh();
    } catch (error) {
      const reason = getErrorMessage(error);
      onError('interfaces-unreadable', 'interfaces', reason);
    }
  }

  async function readNode(): Promise<void> {
    node = await readNodeLoad();
  }

  return {
    now: () => ({
      ...getMembership(),
      interfaces: interfaces.interfaces(),
      node,
      asked: pollers.getResults(),
      certificate: certificate.certificate(),
    }),
    onScan(seen) {
      if (seen.unknownAddresses.length > 0) isUrgent = true;
      last = seen;
      if (server === null) return;
      const current = describeTopology(seen, pollers.getResults());
      if (current === topology) return;
      topology = current;
      server.invalidate();
      pollers.refreshServer();
    },
    getQueryResults: pollers.getResults,
    listOtherMembers: () => listOtherMembers(podName, getMembership()),
    listObservers: () => listObservers(podName, getMembership()),
    start() {
      read();
      void readNode();
      timers = [
        setInterval(read, REFRESH_INTERVAL_MS),
        setInterval(readNode, NODE_LOAD_INTERVAL_MS),
      ];
    },
    startPolling: pollers.start,
    stop() {
      pollers.stop();
      for (const timer of timers) clearInterval(timer);
    },
  };
}

function listListeners(scan: ScanFeedback | null) {
  return (scan?.report.ports ?? []).flatMap(({ port, listener }) =>
    (listener?.addresses ?? []).map((address) => ({ address, port })),
  );
}

/** Summarizes everything whose change suggests that the server's role or member list has changed too. */
function describeTopology(
  { report, unknownAddresses }: ScanFeedback,
  { peers }: QueryResults,
): string {
  const peerSizes = [...(peers?.answer.answers.values() ?? [])].flatMap((response) =>
    response.kind === 'answered' ? [response.report.quorum.size] : [],
  );
  return [
    report.role,
    report.ports.map(({ listener }) => listener !== null),
    report.peers.map(({ status }) => status),
    unknownAddresses.length,
    [...new Set(peerSizes)],
  ].join(';');
}

/** Whether a mesh proxy's failed connects may explain what was seen. */
function needsConnectFailures({ report: { inQuorum, mesh }, unattributed }: ScanFeedback): boolean {
  return unattributed || (inQuorum === false && mesh.kind !== 'none');
}

/** Returns true if the member lacks a quorum or a voter, in which case DNS is polled more often. */
function isWaiting({ report: { ready, inQuorum, bootstrap, ensemble } }: ScanFeedback): boolean {
  const lacksVoter = ensemble.inQuorum !== null && ensemble.inQuorum < (ensemble.size ?? 0);
  return !ready || bootstrap || inQuorum !== true || lacksVoter;
}

/** The members as configured, or as their file has them now. */
async function openMemberSource(
  { membersFile, evaluation: { podName, profile, ensemble }, givenPorts }: ServeCommand,
  clock: () => number,
  onError: (reason: string) => void,
) {
  if (membersFile === null) return { ensemble: () => ensemble, poll: () => Promise.resolve() };
  return await watchMembersFile(membersFile, podName, { clock, profile, givenPorts, onError });
}

/** What reads certificates is loaded only where there is one to read. */
async function openCertificateSource(path: string | null, dependencies: CertificateDependencies) {
  if (path === null) return { certificate: () => null, poll: () => Promise.resolve() };
  const { watchCertificate } = await import('../../collectors/certificate.ts');
  return watchCertificate(path, dependencies);
}

/**
 * The command with the ports that its members file names in the place of the profile's, those that
 * `--ports` gave left as they are. Rejects where the file cannot be read, understood or used.
 */
export async function applyMembersFile<Command extends Settings>(
  command: Command,
): Promise<Command> {
  const { membersFile, evaluation: judge, givenPorts } = command;
  if (membersFile === null) return command;
  const { ensemble, ports } = await readMembersFile(membersFile, judge.podName, readSettings);
  const { profile } = judge;
  try {
    const override = resolveFilePorts(profile, ports, givenPorts);
    return {
      ...command,
      evaluation: { ...judge, ensemble, profile: overridePorts(profile, override) },
    };
  } catch (error) {
    const reason = getErrorMessage(error);
    throw new Error(`members file ${membersFile}: ${reason}`);
  }
}

/** The members without a vote, by the names that this member's report has for them. */
export function listObservers(
  podName: string,
  { ensemble, names, podAddresses }: Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'>,
): ReadonlySet<string> {
  return listObserverNames(resolveMembers(ensemble, names, podName, podAddresses ?? []), podName);
}

/** Only configured members are ever asked. */
export function listOtherMembers(
  podName: string,
  { ensemble, names, podAddresses }: Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'>,
): QueryableMember[] {
  return resolveMembers(ensemble, names, podName, podAddresses ?? [])
    .filter(({ self }) => !self)
    .map(({ name, addresses, observer }) => ({ name, addresses, voter: !observer }));
}
