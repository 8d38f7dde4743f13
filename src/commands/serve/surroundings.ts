import { type AskingEdges, createAsking } from '../../agent/asking.ts';
import type { PodContext, PodContextSource, ScanFeedback } from '../../agent/loop.ts';
import type { ProxyQuestions } from '../../agent/proxy-asking.ts';
import { isReachable } from '../../collectors/bounded-get.ts';
import type { CertificateEdges } from '../../collectors/certificate.ts';
import { readNodeLoad, watchInterfaces } from '../../collectors/interfaces.ts';
import { clusterDenial, clusterLookup, watchNames } from '../../collectors/names.ts';
import type { queryPeers as askPeersPlainly } from '../../collectors/peers.ts';
import { readMembersFile, watchMembersFile } from '../../collectors/zookeeper/members-file.ts';
import { portsFromFile } from '../../collectors/zookeeper/read-members-file.ts';
import type { ServeCommand, Settings } from '../../config/settings.ts';
import type { ScanError } from '../../model/agent-view.ts';
import type { AskedEvidence, AskedMember } from '../../model/evidence.ts';
import { getErrorMessage } from '../../model/format.ts';
import { clientPort, peerPorts } from '../../model/profile.ts';
import type { NodeLoad } from '../../model/report.ts';
import type { Address } from '../../model/socket.ts';
import { withPorts } from '../../profiles/index.ts';
import { listNamesToResolve, listObserverNames, resolveMembers } from '../../quorum/members.ts';
import { readSettings } from '../../util/regular-file.ts';

interface SurroundingsEdges {
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  /** Is told what could not be read or looked up. */
  readonly onTrouble: (error: ScanError, what: string, reason: string) => void;
  /** Is told of a fault of the probe itself. */
  readonly onFault: (error: unknown) => void;
  /** Is told how many more of the proxy's connects to an address have failed. */
  readonly onFailedConnects: (address: Address, more: number) => void;
}

/** What is watched beside the pod's sockets: members, names, interfaces, and what was asked. */
export interface WatchedSurroundings extends PodContextSource {
  asked(): AskedEvidence;
  otherMembers(): AskedMember[];
  /** Names of the members without a vote. */
  observers(): ReadonlySet<string>;
  /** Begins to look up names, and to read the files again. */
  start(): void;
  /** Begins to ask what `--ask` opted into; the members' probes listen on `probePort`. */
  startAsking(probePort: number): void;
  stop(): void;
}

/** How often files, names and interfaces are looked at; each has its own pace beyond that. */
const READ_EVERY_MS = 1_000;
/** The kernel reckons its load anew every five seconds (LOAD_FREQ). */
const NODE_EVERY_MS = 5_000;

/**
 * Reads again and again, off the scan path, what judging needs besides the socket table, and asks what `--ask` opted
 * into. Rejects where a file cannot be understood at the start.
 */
export async function watchSurroundings(
  command: ServeCommand,
  { clock, onTrouble, onFault, onFailedConnects }: SurroundingsEdges,
): Promise<WatchedSurroundings> {
  const { podName, identity, profile } = command.evaluation;
  const members = await membersOf(command, clock, (reason) =>
    onTrouble('members-file-unreadable', 'members file', reason),
  );
  const certificate = await certificateOf(command.certificateFile, {
    clock,
    onTrouble: (reason) => onTrouble('certificate-unreadable', 'certificate', reason),
  });
  const names = watchNames({
    lookup: clusterLookup(identity),
    isDenied: clusterDenial(identity),
    clock,
    onFailure: (name, reason) => onTrouble('names-failed', `name ${name}`, reason),
  });
  const interfaces = watchInterfaces(command.procRoot);
  let node: NodeLoad | null = null;
  let last: ScanFeedback | null = null;
  let isUrgent = false;
  let timers: readonly NodeJS.Timeout[] = [];

  const known = (): Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'> => ({
    ensemble: members.ensemble(),
    names: names.answers(),
    podAddresses: command.podAddresses ?? interfaces.addresses(),
  });
  const questions = await questionsOf(command, (reason) =>
    onTrouble('web-config-unreadable', 'peer client configuration', reason),
  );
  const asking = createAsking({
    ...{ ...questions, clock, onFault, onFailedConnects, envoyAdmin: command.envoyAdmin },
    schedule: (work, afterMs) => void setTimeout(work, afterMs).unref(),
    // Behind a mesh the local proxy accepts for everybody: an open connection proves nothing there. Until a scan has
    // shown that there is none, a proxy may be there.
    isAnswered: async (...where) =>
      last?.report.mesh.kind === 'none' && (await isReachable(...where)),
    clientPort: clientPort(profile),
    watchedPorts: profile.ports.flatMap((spec) => spec.ports),
    peerPorts: peerPorts(profile),
    failuresMatter: () => last !== null && failuresMatter(last),
    members: () => otherMembers(podName, known()),
  });

  function read(): void {
    void members.poll();
    void certificate.poll();
    void names.poll(
      listNamesToResolve(members.ensemble()),
      last === null || isWaiting(last),
      isUrgent,
    );
    isUrgent = false;
    try {
      interfaces.refresh();
    } catch (error) {
      const reason = getErrorMessage(error);
      onTrouble('interfaces-unreadable', 'interfaces', reason);
    }
  }

  async function readNode(): Promise<void> {
    node = await readNodeLoad();
  }

  return {
    now: () => ({
      ...known(),
      interfaces: interfaces.interfaces(),
      node,
      asked: asking.evidence(),
      certificate: certificate.certificate(),
    }),
    onScan(seen) {
      if (seen.unknownAddresses.length > 0) isUrgent = true;
      if (last !== null && last.report.role !== seen.report.role) asking.roleChanged();
      last = seen;
    },
    asked: asking.evidence,
    otherMembers: () => otherMembers(podName, known()),
    observers: () => observersOf(podName, known()),
    start() {
      read();
      void readNode();
      timers = [setInterval(read, READ_EVERY_MS), setInterval(readNode, NODE_EVERY_MS)];
    },
    startAsking: asking.start,
    stop() {
      asking.stop();
      for (const timer of timers) clearInterval(timer);
    },
  };
}

/** Whether a mesh proxy's failed connects may explain what was seen. */
function failuresMatter({ report: { inQuorum, mesh }, unattributed }: ScanFeedback): boolean {
  return unattributed || (inQuorum === false && mesh.kind !== 'none');
}

/** Whether names are looked up often: who is ready without a settled quorum waits for its peers all the same. */
function isWaiting({ report: { ready, inQuorum, bootstrap } }: ScanFeedback): boolean {
  return !ready || bootstrap || inQuorum !== true;
}

/** The members as configured, or as their file has them now. */
async function membersOf(
  { membersFile, evaluation: { podName, profile, ensemble }, givenPorts }: ServeCommand,
  clock: () => number,
  onTrouble: (reason: string) => void,
) {
  if (membersFile === null) return { ensemble: () => ensemble, poll: () => Promise.resolve() };
  return await watchMembersFile(membersFile, podName, { clock, profile, givenPorts, onTrouble });
}

/** What reads certificates is loaded only where there is one to read. */
async function certificateOf(path: string | null, edges: CertificateEdges) {
  if (path === null) return { certificate: () => null, poll: () => Promise.resolve() };
  const { watchCertificate } = await import('../../collectors/certificate.ts');
  return watchCertificate(path, edges);
}

/**
 * The command with the ports that its members file names in the place of the profile's, those that
 * `--ports` gave left as they are. Rejects where the file cannot be read, understood or used.
 */
export async function withFilePorts<Command extends Settings>(command: Command): Promise<Command> {
  const { membersFile, evaluation: judge, givenPorts } = command;
  if (membersFile === null) return command;
  const { ensemble, ports } = await readMembersFile(membersFile, judge.podName, readSettings);
  const { profile } = judge;
  try {
    const override = portsFromFile(profile, ports, givenPorts);
    return {
      ...command,
      evaluation: { ...judge, ensemble, profile: withPorts(profile, override) },
    };
  } catch (error) {
    const reason = getErrorMessage(error);
    throw new Error(`members file ${membersFile}: ${reason}`);
  }
}

/** The ways to ask that `--ask` opted into; a source's code is loaded only where it is asked. */
export async function questionsOf(
  { ask, peerClientConfig }: ServeCommand,
  onPeerClient: (reason: string) => void,
): Promise<Pick<AskingEdges, 'srvr' | 'envoy' | 'peers'>> {
  return {
    srvr: ask.includes('srvr')
      ? (await import('../../collectors/zookeeper/srvr.ts')).askSrvr
      : null,
    envoy: ask.includes('envoy') ? await proxyQuestions() : null,
    peers: ask.includes('peers') ? await peersQuestion(peerClientConfig, onPeerClient) : null,
  };
}

async function peersQuestion(
  peerClientConfig: string | null,
  onTrouble: (reason: string) => void,
): Promise<typeof askPeersPlainly> {
  const { queryPeers: askPeers, PEER_LIMITS } = await import('../../collectors/peers.ts');
  if (peerClientConfig === null) return askPeers;
  const { watchClientConfig: followPeerClient } = await import('../../collectors/peer-client.ts');
  const client = await followPeerClient(peerClientConfig, onTrouble);
  return async (targets, limits = PEER_LIMITS) => {
    await client.poll();
    return await askPeers(targets, limits, client.value());
  };
}

async function proxyQuestions(): Promise<ProxyQuestions> {
  const { askEnvoy, askConnectFailures } = await import('../../collectors/envoy/admin.ts');
  return { all: askEnvoy, failures: askConnectFailures };
}

/** The members without a vote, by the names that this member's report has for them. */
export function observersOf(
  podName: string,
  { ensemble, names, podAddresses }: Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'>,
): ReadonlySet<string> {
  return listObserverNames(resolveMembers(ensemble, names, podName, podAddresses ?? []), podName);
}

/** Only configured members are ever asked. */
export function otherMembers(
  podName: string,
  { ensemble, names, podAddresses }: Pick<PodContext, 'ensemble' | 'names' | 'podAddresses'>,
): AskedMember[] {
  return resolveMembers(ensemble, names, podName, podAddresses ?? [])
    .filter(({ self }) => !self)
    .map(({ name, addresses, observer }) => ({ name, addresses, voter: !observer }));
}
