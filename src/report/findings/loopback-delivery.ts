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

/** Failed attempts, and their share of all attempts, from which one look at a namespace's totals tells. */
const FAILED_ATTEMPTS = 3;
const FAILED_SHARE = 0.2;
/** Closed attempts from which rows alone tell: an election in a healthy mesh leaves one or two of a pair. */
const CLOSED_ATTEMPTS = 3;

/** What the proxy's admin interface says; `null` where it was not asked or did not answer. */
export function proxyAdmin({
  observation,
}: Evaluation): Extract<EnvoyResponse, { kind: 'answered' }> | null {
  const answer = observation.asked.envoy?.answer;
  return answer?.kind === 'answered' ? answer : null;
}

/**
 * The proxy hands peer traffic to 127.0.0.1 while the server listens on the pod address alone
 * (as Istiod before 1.10 has it, or a later one that is set back to that way). Each attempt of a peer then ends in this pod's own
 * kernel: the proxy's connect fails (AttemptFails) by a reset that the kernel itself sends (OutRsts).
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
    // One look at the sockets cannot tell it from peers whose proxies run while their servers are down.
    return diagnosis(own, {
      certainty: 'suspected',
      evidence: signs,
      cause: OLD_WAYS,
      remedy: `${anyRemedy(evaluation)} To prove it first, ask the proxy (quorum-probe diagnose does, and the probe with --ask envoy), or: kubectl exec POD -c istio-proxy -- pilot-agent request GET clusters | grep "^inbound", which shows 127.0.0.1 or the pod's address.`,
    });
  }
  const looped = own.filter(({ port }) => {
    const delivery = proxyAdmin(evaluation)?.ports.get(port)?.delivery;
    return delivery?.kind === 'loopback' && !isListenedOn(evaluation, delivery.port);
  });
  return looped.length === 0 ? null : diagnosis(looped, byAdmin(evaluation, looped, signs));
}

/** Whether a delivery to loopback finds a listener after all: on all addresses, or on loopback. */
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
 * Confirmed only where the proxy would also have said that the redirection leaves the port out, or the
 * kernel's resets agree; never beside a connection that came past the proxy.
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
      ...past.map((row) => `but this bypassed the proxy, so that the port may be excluded: ${row}`),
    ],
    ...howLoopedBy(evaluation),
  };
}

/** Connections to these ports with a peer's own source address, which the proxy did not dial. */
export function pastTheProxy(evaluation: Evaluation, ports: readonly number[]): Socket[] {
  return evaluation.sockets.links
    .filter(
      ({ direction, path, peer, port }) =>
        direction === 'inbound' && path === 'direct' && peer !== null && ports.includes(port),
    )
    .flatMap(({ rows }) => rows);
}

/** Which settings lead to the delivery, and what undoes them, as far as the proxy's admin narrows it. */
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

/** In which releases of Istio each is possible stands with `loopbackCauses`. */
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

/** What speaks for it beside the listeners, or `null` where nothing does. */
function resetsOfOwnKernel(evaluation: Evaluation): string[] | null {
  const { counters } = evaluation.observation;
  const { nowMs, persistMs } = evaluation.history;
  // Every start fails in some attempts: only those count that go on while nobody is found.
  const { sinceMs } = holdsRole(evaluation.history, evaluation.quorumStatus.role);
  if (persistMs > 0 && nowMs - sinceMs < persistMs) return null;
  if (counters.attemptFails === null || counters.outRsts === null) {
    // A listing without counters: a person who names the mesh makes it worth suspecting, or links that were
    // opened as far as the proxy and closed again, as it does when the peer's side refuses.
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

/** Attempts with a peer that were opened as far as a proxy and closed again, while none lasts. */
function closedAgain(evaluation: Evaluation): string[] {
  const links = evaluation.sockets.links;
  if (links.some(({ state }) => state === 'up')) return [];
  const ports = listPeerPorts(evaluation.settings.profile);
  const rows = [
    ...links.flatMap((link) => (link.direction === 'outbound' ? link.rows : [])),
    ...evaluation.table.timeWaits.filter(({ remote }) => ports.includes(remote.port)),
  ].filter(({ state }) => state === 'close_wait' || state === 'time_wait');
  // Where the proxy closed first, its own end is what is left: of connections that the server opened.
  const byProxy = evaluation.table.ports.get(OUTBOUND_CAPTURE)?.states.time_wait ?? 0;
  const open = rows.some(({ state }) => state === 'close_wait');
  if (!open && rows.length + byProxy < CLOSED_ATTEMPTS) return [];
  return byProxy === 0
    ? formatSockets(rows)
    : [...formatSockets(rows), `${byProxy} connections of this pod that its own proxy has closed`];
}

/** Where Istio's proxy takes in the connections of its pod. */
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
