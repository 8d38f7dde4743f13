import type { MeshKind } from '../../../../common/model/link.ts';
import { listPeerPorts } from '../../../../common/model/profile.ts';
import { isLoopback } from '../../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { formatNameList, truncateList } from '../../../../common/util/pure/lists.ts';
import type { TrackedConditionKey } from '../../../quorum/conditions.ts';
import { isConnectionSeenInTwoScans } from '../../../quorum/connections/peer-connections.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import {
  formatPeer,
  formatPeerConnectionEvidence,
  formatSentence,
  formatSocketEvidence,
  formatSockets,
} from '../../format.ts';
import { hasSymptomLasted } from '../durations.ts';
import type { FindingWithoutSeverity, ProblemDetector } from '../finding.ts';
import { hasOutageLasted } from '../grace-period.ts';
import { doPeersBypassMesh } from '../peer-facts.ts';
import { detectMeshMisconfigurations } from './config.ts';
import { detectProxyForwardingToLoopback, getEnvoyStatus } from './loopback-delivery.ts';
import { detectPossiblePolicyDenial } from './policy.ts';
import { adviseAddingMeshProxy, adviseExcludingPorts } from './remedies.ts';

/** Detects faults that a service mesh causes. */
export const MESH_DETECTORS: readonly ProblemDetector[] = [
  detectMissingSidecar,
  detectProxyForwardingToLoopback,
  detectMeshMisconfigurations,
  detectInboundOnlyExclusion,
  detectPossiblePolicyDenial,
  detectMissingUpstream,
  detectExhaustedPorts,
];

export function listMeshFaultSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  const conditions = evaluation.sockets.links
    .filter(({ path }) => path === 'unattributed')
    .map(({ key }): TrackedConditionKey => `finding proxy-missing-upstream ${key}`);
  if (findInboundOnlyExclusion(evaluation) !== null)
    conditions.push('finding mesh-refuses-peers exclusion');
  return conditions;
}

/** Mesh kinds that do not imply a sidecar proxy in the pod. */
const WITHOUT_PROXY: ReadonlySet<MeshKind> = new Set(['none', 'unknown', 'istio-ambient']);

/**
 * Returns true if the local member is out of the quorum and has no working connection to any other
 * member.
 */
function isDisconnectedFromAllPeers(evaluation: Evaluation): boolean {
  const isLinked = evaluation.sockets.links.some(({ state }) => state === 'up');
  return evaluation.quorumStatus.inQuorum.kind === 'out' && !isLinked;
}

/**
 * Detects that this pod has no mesh proxy while other members have one. Their proxies reject its
 * unencrypted connections if they require mutual TLS.
 */
function detectMissingSidecar(evaluation: Evaluation): FindingWithoutSeverity | null {
  const answers = [...(evaluation.observation.queryResults.peers?.answer.answers ?? [])];
  const inMesh = answers.flatMap(([name, answer]) =>
    answer.kind === 'answered' && !WITHOUT_PROXY.has(answer.report.mesh ?? 'none') ? [name] : [],
  );
  if (
    evaluation.sockets.mesh.kind !== 'none' ||
    inMesh.length === 0 ||
    !isDisconnectedFromAllPeers(evaluation)
  )
    return null;
  return {
    code: 'mesh-refuses-peers',
    certainty: 'suspected',
    summary: `This pod has no mesh sidecar, but these members have one: ${formatNameList(inMesh)}. They reject its connections if mutual TLS is STRICT.`,
    evidence: formatPeerConnectionEvidence(evaluation),
    cause: 'The pod was created before sidecar injection was enabled, or has opted out of it.',
    remedy: adviseAddingMeshProxy('this pod'),
  };
}

/**
 * The number of closed inbound peer connections that suggests a mesh misconfiguration. A normal
 * leader election closes fewer.
 */
const MIN_CLOSED_CONNECTIONS = 3;
/** The kernel's TCP_TIMEWAIT_LEN. */
const TIME_WAIT_MS = 60_000;

/**
 * Detects peer connections that bypass the local proxy and close immediately. This suggests a port
 * that is excluded inbound only, so that the peers' proxies still send mutual TLS to it. The admin
 * interface does not show mesh-wide exclusions, so the sockets are the only evidence.
 */
function findInboundOnlyExclusion(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { table, sockets, settings } = evaluation;
  // Ambient mode cannot exclude a port.
  if (sockets.mesh.kind === 'istio-ambient') return null;
  if (sockets.mesh.inbound !== 'unknown' || !isDisconnectedFromAllPeers(evaluation)) return null;
  // The connections of a server that has exited, or of peers that have left, stay in TIME_WAIT too.
  const mayHaveWorked = doPeersBypassMesh(evaluation) && !hasOutageLasted(evaluation, TIME_WAIT_MS);
  if (evaluation.quorumStatus.role === 'absent' || mayHaveWorked) return null;
  const ports = listPeerPorts(settings.profile);
  const closed = table.timeWaits.filter(
    ({ local, remote }) =>
      ports.includes(local.port) &&
      !isLoopback(remote.address) &&
      !sockets.podAddresses.includes(remote.address),
  );
  const found = [...new Set(closed.map(({ local }) => local.port))];
  const admin = getEnvoyStatus(evaluation);
  const isExcludedOutbound =
    admin !== null && found.every((port) => admin.ports.get(port)?.sending.kind === 'past');
  const isAlreadyReported = detectMeshMisconfigurations(evaluation).some(
    ({ code }) => code === 'mesh-refuses-peers',
  );
  if (closed.length < MIN_CLOSED_CONNECTIONS || isExcludedOutbound || isAlreadyReported)
    return null;
  return {
    code: 'mesh-refuses-peers',
    certainty: 'suspected',
    summary: `Peer connections to port ${found.join(', ')} bypass this pod's mesh proxy and are closed immediately.`,
    evidence: formatSockets(closed),
    cause:
      "The port is excluded from the mesh for inbound traffic, but perhaps not for outbound traffic. In that case, the other members' proxies send mutual TLS to a server that expects plain text.",
    remedy: `${formatSentence(adviseExcludingPorts(ports))} To confirm the cause first, check whether excludeInboundPorts and excludeOutboundPorts list the same peer ports.`,
  };
}

function detectInboundOnlyExclusion(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history } = evaluation;
  return hasSymptomLasted(history, 'mesh-refuses-peers', 'exclusion')
    ? findInboundOnlyExclusion(evaluation)
    : null;
}

/** Detects outbound connections that the local proxy has accepted but not forwarded. */
function detectMissingUpstream(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { history } = evaluation;
  const links = evaluation.sockets.links.filter(
    (link) =>
      link.path === 'unattributed' &&
      hasSymptomLasted(history, 'proxy-missing-upstream', link.key) &&
      link.state === 'up' &&
      isConnectionSeenInTwoScans(link, history),
  );
  if (links.length === 0) return null;
  const peers = links.map(({ peer, port }) => `${formatPeer(evaluation, peer)} port ${port}`);
  const failures = (getEnvoyStatus(evaluation)?.connectFailures ?? []).filter(
    (one) =>
      one.failures > 0 && links.some(({ peer, port }) => peer === one.address && port === one.port),
  );
  return {
    code: 'proxy-missing-upstream',
    certainty: failures.length > 0 ? 'confirmed' : 'suspected',
    summary: `The connection to ${formatNameList(peers)} ends at the local proxy, which has no connection to the peer.`,
    evidence: [
      ...formatSocketEvidence(links),
      ...truncateList(
        failures.map(
          (one) => `proxy: ${one.failures} failed connects to ${one.address}:${one.port}`,
        ),
      ),
    ],
    cause:
      'The proxy accepted the connection but has not been able to connect to the peer: the peer is down, refuses plaintext or mutual TLS, or is not known to the mesh.',
    remedy: formatFindingRemedy('proxy-missing-upstream'),
  };
}

/**
 * The size of the default `net.ipv4.ip_local_port_range` (32768 to 60999). New connections start to
 * fail when about 90 % of it is in use.
 */
const DEFAULT_SOURCE_PORTS = 28_232;
const EXHAUSTED_SHARE = 0.9;

/**
 * Detects that the Istio proxy is running out of source ports. It forwards every inbound connection
 * to the local server from the single address 127.0.0.6, so each connection uses one port of that
 * address.
 */
function detectExhaustedPorts({ settings, table }: Evaluation): FindingWithoutSeverity | null {
  const used = settings.profile.ports
    .flatMap(({ ports }) => ports)
    .flatMap((port) => {
      const { open = 0, timeWait = 0 } = table.ports.get(port)?.passthrough ?? {};
      return open + timeWait === 0 ? [] : [{ port, open, timeWait }];
    });
  const open = used.reduce((sum, port) => sum + port.open, 0);
  const timeWait = used.reduce((sum, port) => sum + port.timeWait, 0);
  const { sourcePortCount = DEFAULT_SOURCE_PORTS } = table;
  if (open + timeWait < sourcePortCount * EXHAUSTED_SHARE) return null;
  return {
    code: 'exhausted-passthrough-ports',
    certainty: 'suspected',
    summary: `The mesh proxy is running out of source ports for its connections to the server. ${open + timeWait} of ${sourcePortCount} source ports of 127.0.0.6 are in use, ${timeWait} of them by closed connections in TIME_WAIT.`,
    evidence: used.map(
      (port) =>
        `port ${port.port}: ${port.open} open connections from 127.0.0.6, ${port.timeWait} in TIME_WAIT`,
    ),
    cause:
      'There are too many clients, or they reconnect too often. Each inbound connection uses one source port of 127.0.0.6 until a minute after it closes.',
    remedy: formatFindingRemedy('exhausted-passthrough-ports'),
  };
}
