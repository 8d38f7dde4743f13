import type { MeshKind } from '../../model/link.ts';
import { listPeerPorts } from '../../model/profile.ts';
import { isLoopback } from '../../model/socket.ts';
import { holdsFor } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { isLinkSeenTwice } from '../../quorum/links.ts';
import {
  formatEvidence,
  formatLinkEvidence,
  formatNames,
  formatPeer,
  formatSentence,
  formatSockets,
  truncateList,
} from '../format.ts';
import type { Detector, FindingDraft } from './finding.ts';
import { loopbackDelivery, proxyAdmin } from './loopback-delivery.ts';
import { meshMistakes } from './mesh-config.ts';
import { adviseAddingSidecar, adviseExcludingPorts } from './mesh-remedies.ts';

/** What the mesh's proxies do to the members' connections. */
export const meshFindings: readonly Detector[] = [
  outsideOfIt,
  loopbackDelivery,
  meshMistakes,
  takenInPastTheProxy,
  missingUpstream,
  exhaustedPorts,
];

/** Kinds of a mesh in which a pod may have no proxy of its own. */
const WITHOUT_PROXY: ReadonlySet<MeshKind> = new Set(['none', 'unknown', 'istio-ambient']);

/** Whether this member is in no quorum and has no link with another one. */
function isAlone(evaluation: Evaluation): boolean {
  const isLinked = evaluation.sockets.links.some(({ state }) => state === 'up');
  return evaluation.quorumStatus.inQuorum.kind === 'out' && !isLinked;
}

/** This pod has no proxy, and those of the others may refuse what it sends. */
function outsideOfIt(evaluation: Evaluation): FindingDraft | null {
  const answers = [...(evaluation.observation.asked.peers?.answer.answers ?? [])];
  const inMesh = answers.flatMap(([name, answer]) =>
    answer.kind === 'answered' && !WITHOUT_PROXY.has(answer.report.mesh ?? 'none') ? [name] : [],
  );
  if (evaluation.sockets.mesh.kind !== 'none' || inMesh.length === 0 || !isAlone(evaluation))
    return null;
  return {
    code: 'mesh-refuses-peers',
    certainty: 'suspected',
    summary: `This pod has no mesh sidecar, and these members have one: ${formatNames(inMesh)}. Where mutual TLS is STRICT they refuse this one.`,
    evidence: formatLinkEvidence(evaluation),
    cause: 'The pod was made before the injection was switched on, or is left out of it.',
    remedy: adviseAddingSidecar('this pod'),
  };
}

/** So many closed connections of one kind are no election's. */
const CLOSED = 3;

/**
 * Peers reach the server past the proxy, and all that they open ends at once: by the rows alone that is a port which is
 * excluded inbound, while the peers' own proxies still speak the mesh's TLS to it. The proxy does not tell of ports that the
 * whole mesh excludes.
 */
function takenInPastTheProxy(evaluation: Evaluation): FindingDraft | null {
  const { table, sockets, settings, history } = evaluation;
  if (sockets.mesh.inbound !== 'unknown' || !isAlone(evaluation)) return null;
  const ports = listPeerPorts(settings.profile);
  const closed = table.timeWaits.filter(
    ({ local, remote }) =>
      ports.includes(local.port) &&
      !isLoopback(remote.address) &&
      !sockets.podAddresses.includes(remote.address),
  );
  const found = [...new Set(closed.map(({ local }) => local.port))];
  const admin = proxyAdmin(evaluation);
  const isOutside =
    admin !== null && found.every((port) => admin.ports.get(port)?.sending.kind === 'past');
  const isNamed = meshMistakes(evaluation).some(({ code }) => code === 'mesh-refuses-peers');
  if (closed.length < CLOSED || isOutside || isNamed) return null;
  if (!holdsFor(history, 'closed past the proxy', history.persistMs)) return null;
  return {
    code: 'mesh-refuses-peers',
    certainty: 'suspected',
    summary: `Members reach port ${found.join(', ')} of this server past its mesh proxy, and each of their connections was closed again.`,
    evidence: formatSockets(closed),
    cause:
      "The port is excluded from redirection inbound, but perhaps not outbound: then the other members' proxies send the mesh's TLS to a server that expects plain text.",
    remedy: `${formatSentence(adviseExcludingPorts(ports))} To prove it first, compare the two annotations.`,
  };
}

/** The application's socket is open, but only as far as the proxy in its own pod. */
function missingUpstream(evaluation: Evaluation): FindingDraft | null {
  const { history } = evaluation;
  const links = evaluation.sockets.links.filter(
    (link) =>
      link.path === 'unattributed' &&
      holdsFor(history, `unattributed ${link.key}`, history.persistMs) &&
      link.state === 'up' &&
      isLinkSeenTwice(link, history),
  );
  if (links.length === 0) return null;
  const peers = links.map(({ peer, port }) => `${formatPeer(evaluation, peer)} port ${port}`);
  const failures = (proxyAdmin(evaluation)?.connectFailures ?? []).filter(
    (one) =>
      one.failures > 0 && links.some(({ peer, port }) => peer === one.address && port === one.port),
  );
  return {
    code: 'proxy-missing-upstream',
    certainty: failures.length > 0 ? 'confirmed' : 'suspected',
    summary: `The connection to ${formatNames(peers)} ends at the local proxy, which has no connection to the peer.`,
    evidence: [
      ...formatEvidence(links),
      ...truncateList(
        failures.map(
          (one) => `proxy: ${one.failures} failed connects to ${one.address}:${one.port}`,
        ),
      ),
    ],
    cause:
      'The proxy accepted the connection but has not been able to connect to the peer: the peer is down, refuses plaintext or mutual TLS, or is not known to the mesh.',
    remedy:
      "Check the proxy's connect failures for the peer (istioctl proxy-config endpoint, --ask envoy), the mutual TLS mode on both sides, and the peer's own probe.",
  };
}

/**
 * Source ports that the proxy has for one passthrough address, `net.ipv4.ip_local_port_range` left at
 * 32768 to 60999, and the share of them from which new connections begin to fail.
 */
const SOURCE_PORTS = 28_232;
const EXHAUSTED_SHARE = 0.9;

/** Istio dials the application from the one address 127.0.0.6: its source ports can run out. */
function exhaustedPorts({ settings, table }: Evaluation): FindingDraft | null {
  const used = settings.profile.ports
    .flatMap(({ ports }) => ports)
    .flatMap((port) => {
      const { open = 0, timeWait = 0 } = table.ports.get(port)?.passthrough ?? {};
      return open + timeWait === 0 ? [] : [{ port, open, timeWait }];
    });
  const open = used.reduce((sum, port) => sum + port.open, 0);
  const timeWait = used.reduce((sum, port) => sum + port.timeWait, 0);
  if (open + timeWait < SOURCE_PORTS * EXHAUSTED_SHARE) return null;
  return {
    code: 'exhausted-passthrough-ports',
    certainty: 'suspected',
    summary: `New connections will fail: ${open + timeWait} of ${SOURCE_PORTS} source ports of 127.0.0.6, from which the proxy connects to this pod's server, are in use, ${timeWait} of them by closed connections in TIME_WAIT.`,
    evidence: used.map(
      (port) =>
        `port ${port.port}: ${port.open} open connections from 127.0.0.6, ${port.timeWait} in TIME_WAIT`,
    ),
    cause:
      'Every inbound connection takes one source port of 127.0.0.6, and a closed one keeps it for another minute: many clients, or some that connect and disconnect at a high rate.',
    remedy:
      'Find the clients that open a connection for each request (health checks, clients without a pool) and let them reuse connections, widen net.ipv4.ip_local_port_range in the pod, or exclude the client port from the mesh (traffic.sidecar.istio.io/excludeInboundPorts).',
  };
}
