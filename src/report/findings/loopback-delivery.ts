import type { EnvoyResponse, LoopbackCause, ResourceName } from '../../model/evidence.ts';
import type { Listener } from '../../model/link.ts';
import { listPeerPorts } from '../../model/profile.ts';
import type { Counters } from '../../model/report.ts';
import { isLoopback, isWildcard, type Socket } from '../../model/socket.ts';
import { holdsRole } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import {
  formatEndpoint,
  formatEvidence,
  formatNames,
  formatSentence,
  formatSockets,
} from '../format.ts';
import type { Explanation, FindingDraft } from './finding.ts';
import { adviseExcludingPorts } from './mesh-remedies.ts';

/** A one-shot scan needs at least this number and share of failed connection attempts. */
const FAILED_ATTEMPTS = 3;
const FAILED_SHARE = 0.2;
/** A healthy election leaves one or two closed connections per pair, so more are required. */
const CLOSED_ATTEMPTS = 3;

/**
 * Returns the data from Envoy's admin interface, or `null` if it was not queried or did not
 * respond.
 */
export function proxyAdmin({
  observation,
}: Evaluation): Extract<EnvoyResponse, { kind: 'answered' }> | null {
  const answer = observation.asked.envoy?.answer;
  return answer?.kind === 'answered' ? answer : null;
}

/**
 * Detects a proxy that forwards peer traffic to 127.0.0.1 while the server listens only on the pod
 * address. Istio did this by default before 1.10. The pod's own kernel then resets each of the
 * proxy's connection attempts, which raises both AttemptFails and OutRsts.
 */
export function loopbackDelivery(evaluation: Evaluation): FindingDraft | null {
  const { mesh, listeners } = evaluation.sockets;
  const { role, inQuorumByLinks } = evaluation.quorumStatus;
  if (mesh.kind === 'none' || mesh.kind === 'istio-ambient') return null;
  if (mesh.inbound === 'passthrough' || mesh.inbound === 'original-source') return null;
  if (role !== 'looking' && !(role === 'member' && inQuorumByLinks.kind === 'out')) return null;
  const between = listPeerPorts(evaluation.settings.profile);
  const own = listeners.filter(({ port }) => between.includes(port));
  if (own.length === 0 || own.some(({ reach }) => reach !== 'pod')) return null;
  const signs = resetsOfOwnKernel(evaluation);
  const said = own.flatMap(({ port }) => proxyAdmin(evaluation)?.ports.get(port)?.delivery ?? []);
  if (said.every(({ kind }) => kind === 'unknown')) {
    if (signs === null) return null;
    // The sockets look the same if the peers' proxies are running but their servers are down.
    return diagnosis(own, {
      certainty: 'suspected',
      evidence: signs,
      cause: OLD_WAYS,
      remedy: `${anyRemedy(evaluation)} To confirm the cause first, run quorum-probe diagnose, set --ask envoy, or look for 127.0.0.1 in the output of: kubectl exec POD -c istio-proxy -- pilot-agent request GET clusters | grep "^inbound"`,
    });
  }
  const looped = own.filter(({ port }) => {
    const delivery = proxyAdmin(evaluation)?.ports.get(port)?.delivery;
    return delivery?.kind === 'loopback' && !isListenedOn(evaluation, delivery.port);
  });
  return looped.length === 0 ? null : diagnosis(looped, byAdmin(evaluation, looped, signs));
}

/** Returns true if a loopback or wildcard listener exists on the port. */
export function isListenedOn({ table }: Evaluation, port: number): boolean {
  return table.listeners.some(
    ({ local }) => local.port === port && (isLoopback(local.address) || isWildcard(local.address)),
  );
}

type Grounds = Pick<FindingDraft, 'certainty' | 'evidence' | 'cause' | 'remedy'>;

function diagnosis(listeners: readonly Listener[], grounds: Grounds): FindingDraft {
  const addresses = listeners.flatMap(({ addresses: all, port }) =>
    all.map((address) => formatEndpoint({ address, port })),
  );
  const delivers = grounds.certainty === 'confirmed' ? 'delivers' : 'seems to deliver';
  return {
    code: 'mesh-loopback-delivery',
    summary: `The mesh proxy ${delivers} peer traffic to 127.0.0.1, where nothing listens: the server listens only on ${formatNames(addresses)}, so no peer can reach it through the proxy.`,
    ...grounds,
    evidence: [
      ...formatEvidence(listeners),
      'no connection from 127.0.0.6, the source address of a proxy that delivers to the pod address',
      ...grounds.evidence,
    ],
  };
}

/**
 * The proxy's configuration has no effect on a port that is excluded from redirection. The finding
 * is therefore confirmed only if the proxy reports its exclusions or the kernel's counters agree,
 * and no connection has bypassed the proxy.
 */
function byAdmin(
  evaluation: Evaluation,
  looped: readonly Listener[],
  signs: readonly string[] | null,
): Grounds {
  const isRedirectionTold = proxyAdmin(evaluation)?.redirection === 'told';
  const ports = looped.map(({ port }) => port);
  const past = formatSockets(pastTheProxy(evaluation, ports));
  const isSure = past.length === 0 && (isRedirectionTold || signs !== null);
  return {
    certainty: isSure ? 'confirmed' : 'suspected',
    evidence: [
      ...(signs ?? []),
      "the proxy's admin interface: inbound clusters of these ports are STATIC, 127.0.0.1",
      ...past.map((row) => `this connection bypassed the proxy, so the port may be excluded: ${row}`),
    ],
    ...howLoopedBy(evaluation),
  };
}

/**
 * Lists inbound connections that bypassed the proxy and therefore have the peer's source address.
 */
export function pastTheProxy(evaluation: Evaluation, ports: readonly number[]): Socket[] {
  return evaluation.sockets.links
    .filter(
      ({ direction, path, peer, port }) =>
        direction === 'inbound' && path === 'direct' && peer !== null && ports.includes(port),
    )
    .flatMap(({ rows }) => rows);
}

/** Names the mesh settings that cause loopback delivery and explains how to revert them. */
export function howLoopedBy(evaluation: Evaluation): Explanation {
  const ways = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
    const { causes = [], sidecar = null } = proxyAdmin(evaluation)?.ports.get(number) ?? {};
    return causes.map((cause) => WAYS[cause](sidecar));
  });
  if (ways.length === 0) return { cause: OLD_WAYS, remedy: anyRemedy(evaluation) };
  const causes = new Set(ways.map(({ cause }) => cause));
  const remedies = new Set(ways.map(({ remedy }) => remedy));
  return { cause: formatSentence([...causes].join(', or ')), remedy: [...remedies].join(' Or: ') };
}

const WAYS: Readonly<Record<LoopbackCause, (sidecar: ResourceName | null) => Explanation>> = {
  'istio-before-1.10': () => ({
    cause: 'Istiod is older than Istio 1.10',
    remedy: 'Upgrade Istiod to Istio 1.10 or later.',
  }),
  'inbound-passthrough-disabled': () => ({
    cause: 'PILOT_ENABLE_INBOUND_PASSTHROUGH=false is set on istiod',
    remedy: 'Remove PILOT_ENABLE_INBOUND_PASSTHROUGH=false from istiod.',
  }),
  'inbound-traffic-policy-localhost': () => ({
    cause: 'the mesh has meshConfig.inboundTrafficPolicy.mode: LOCALHOST',
    remedy: 'Set meshConfig.inboundTrafficPolicy.mode to PASSTHROUGH (its default).',
  }),
  'sidecar-default-endpoint': (sidecar) => ({
    cause: `${sidecar === null ? 'a Sidecar ingress' : `the ingress of Sidecar ${sidecar.name} in namespace ${sidecar.namespace}`} sets defaultEndpoint 127.0.0.1`,
    remedy: `Remove defaultEndpoint from ${sidecar === null ? "the Sidecar's ingress" : `Sidecar ${sidecar.namespace}/${sidecar.name}`}, or set it to 0.0.0.0:PORT.`,
  }),
};

const OLD_WAYS =
  'Istiod is older than 1.10, or is configured for the old inbound delivery: PILOT_ENABLE_INBOUND_PASSTHROUGH=false (1.10 to 1.20), meshConfig.inboundTrafficPolicy.mode: LOCALHOST (1.22 and later), or a Sidecar ingress with defaultEndpoint 127.0.0.1.';

function anyRemedy({ settings: { profile } }: Evaluation): string {
  return `Upgrade Istiod to Istio 1.10 or later and remove the setting that restores the old delivery. Or let the server listen on all addresses (${profile.advice.listenEverywhere}). Or ${adviseExcludingPorts(listPeerPorts(profile))}.`;
}

/**
 * Returns evidence that the proxy's connection attempts are being reset, or `null` if there is
 * none.
 */
function resetsOfOwnKernel(evaluation: Evaluation): string[] | null {
  const { counters } = evaluation.observation;
  const { nowMs, persistMs } = evaluation.history;
  // Some attempts fail during every startup, so the failures must persist.
  const { sinceMs } = holdsRole(evaluation.history, evaluation.quorumStatus.role);
  if (persistMs > 0 && nowMs - sinceMs < persistMs) return null;
  if (counters.attemptFails === null || counters.outRsts === null) {
    // Pasted listings have no counters. The fault is then suspected if the proxy closed the
    // server's connections, or if the user passed --mesh.
    const closed = closedAgain(evaluation);
    if (closed.length > 0) return ['no counters in this input', ...closed];
    return evaluation.settings.mesh === 'auto' ? null : ['no counters in this input'];
  }
  if (persistMs > 0) return risen(evaluation, counters, sinceMs);
  const opens = counters.activeOpens ?? 0;
  const manyFailed =
    counters.attemptFails >= FAILED_ATTEMPTS && counters.attemptFails >= opens * FAILED_SHARE;
  if (!manyFailed || counters.outRsts < counters.attemptFails)
    return risen(evaluation, counters, 0);
  return [
    `${counters.attemptFails} of ${opens} connection attempts failed (AttemptFails), ${counters.outRsts} resets were sent (OutRsts) since the pod started`,
  ];
}

/** Returns evidence that the proxy accepted and then closed every connection to a peer. */
function closedAgain(evaluation: Evaluation): string[] {
  const links = evaluation.sockets.links;
  if (links.some(({ state }) => state === 'up')) return [];
  const ports = listPeerPorts(evaluation.settings.profile);
  const rows = [
    ...links.flatMap((link) => (link.direction === 'outbound' ? link.rows : [])),
    ...evaluation.table.timeWaits.filter(({ remote }) => ports.includes(remote.port)),
  ].filter(({ state }) => state === 'close_wait' || state === 'time_wait');
  // If the proxy closed a connection first, only its own socket remains, in TIME_WAIT.
  const byProxy = evaluation.table.ports.get(OUTBOUND_CAPTURE)?.states.time_wait ?? 0;
  const open = rows.some(({ state }) => state === 'close_wait');
  if (!open && rows.length + byProxy < CLOSED_ATTEMPTS) return [];
  return byProxy === 0
    ? formatSockets(rows)
    : [...formatSockets(rows), `${byProxy} connections of this pod that its own proxy has closed`];
}

/** The port to which Istio redirects the pod's outbound connections. */
const OUTBOUND_CAPTURE = 15_001;

function risen(
  { counterSamples: samples, observation }: Evaluation,
  now: Counters,
  sinceMs: number,
): string[] | null {
  const [oldest] = samples.filter(({ atMs }) => atMs >= sinceMs);
  if (oldest === undefined) return null;
  const fails = (now.attemptFails ?? 0) - (oldest.counters.attemptFails ?? 0);
  const resets = (now.outRsts ?? 0) - (oldest.counters.outRsts ?? 0);
  if (fails < 2 || resets < 2) return null;
  const seconds = Math.round((observation.nowMs - oldest.atMs) / 1000);
  return [`AttemptFails rose by ${fails} and OutRsts by ${resets} in the last ${seconds} s`];
}
