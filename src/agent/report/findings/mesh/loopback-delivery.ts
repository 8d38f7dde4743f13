import type {
  EnvoyPortConfig,
  EnvoyResponse,
  IstioResourceName,
  LoopbackForwardingCause,
} from '../../../../common/model/evidence.ts';
import type { Listener } from '../../../../common/model/link.ts';
import { listPeerPorts } from '../../../../common/model/profile.ts';
import type { KernelTcpCounters } from '../../../../common/model/report.ts';
import { isLoopback, isWildcard, type Socket } from '../../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import {
  getConditionAge,
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../../quorum/conditions.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import {
  formatEndpoint,
  formatSentence,
  formatSocketEvidence,
  formatSockets,
} from '../../format.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from '../finding.ts';
import { isServerStartingUp } from '../grace-period.ts';
import { adviseExcludingPorts } from './remedies.ts';

/**
 * The minimum number and share of the pod's TCP connection attempts that must have failed before
 * the mesh proxy is suspected of forwarding to a closed loopback port.
 */
const MIN_FAILED_ATTEMPTS = 3;
const MIN_FAILED_RATIO = 0.2;
/**
 * Above this number of TCP resets per failed connection attempt, the mesh proxy is not suspected. A
 * proxy that forwards to a closed loopback port caused about 2 in recordings. A healthy startup
 * caused 11.
 */
const MAX_RESETS_PER_FAILURE = 3;
/**
 * If a peer connection has worked before, the mesh proxy is suspected only from this number of TCP
 * resets per failed attempt. A firewall that rejected the attempts caused about 1.15 in a recording.
 */
const MIN_RESETS_PER_FAILURE_AFTER_SUCCESS = 1.5;
/**
 * The number of closed outbound connections that suggests that the mesh proxy cannot deliver them.
 * A healthy election closes only one or two connections per pair of members.
 */
const MIN_CLOSED_ATTEMPTS = 3;

/**
 * Returns the data from Envoy's admin interface, or `null` if it was not queried or did not
 * respond.
 */
export function getEnvoyStatus({
  observation,
}: Evaluation): Extract<EnvoyResponse, { kind: 'answered' }> | null {
  const answer = observation.queryResults.envoy?.answer;
  return answer?.kind === 'answered' ? answer : null;
}

/** The start of each line of evidence that comes from the proxy's configuration. */
export const PROXY_CONFIGURATION_EVIDENCE = "the proxy's admin interface";

/**
 * Suspects a proxy that forwards peer traffic to 127.0.0.1 while the server listens only on the pod
 * address. Istio did this by default before 1.10. The pod's own kernel then resets each of the
 * proxy's connection attempts, which raises both AttemptFails and OutRsts.
 *
 * If the proxy's configuration is known, `mesh-config.ts` decides instead.
 */
export function detectProxyForwardingToLoopback(
  evaluation: Evaluation,
): FindingWithoutSeverity | null {
  const { mesh } = evaluation.sockets;
  const { role, inQuorumByLinks } = evaluation.quorumStatus;
  if (mesh.kind === 'none' || mesh.kind === 'istio-ambient') return null;
  if (mesh.inbound === 'passthrough' || mesh.inbound === 'original-source') return null;
  if (role !== 'looking' && !(role === 'member' && inQuorumByLinks.kind === 'out')) return null;
  const own = listPeerListeners(evaluation);
  if (own.length === 0 || own.some(({ reach }) => reach !== 'pod')) return null;
  const deliveries = own.flatMap(
    ({ port }) => getEnvoyStatus(evaluation)?.ports.get(port)?.delivery ?? [],
  );
  if (deliveries.some(({ kind }) => kind !== 'unknown')) return null;
  const resets = findResetEvidence(evaluation);
  if (resets === null) return null;
  // The fault is only suspected without Envoy's configuration, because the sockets look the same
  // if the peers' proxies are running but their servers are down.
  return buildFinding(own, {
    certainty: 'suspected',
    evidence: [
      'no connection comes from 127.0.0.6, which the mesh proxy would use as its source address if it forwarded traffic to the pod IP',
      ...resets,
    ],
    sentence: { id: 'peers-refuse' },
    cause: `${GENERIC_CAUSE} Failed connections do not prove this fault, because a firewall or a proxy that rejects the peers, for example over a TLS mismatch, can look the same.`,
    remedy: `Confirm the cause before you change anything: run quorum-probe diagnose, set --ask envoy, or look for 127.0.0.1 in the output of \`kubectl exec POD -c istio-proxy -- pilot-agent request GET clusters | grep "^inbound"\`. If it is confirmed, apply one of these fixes. ${listAllRemedies(evaluation)}`,
  });
}

function listPeerListeners({ sockets, settings }: Evaluation): Listener[] {
  const peerPorts = listPeerPorts(settings.profile);
  return sockets.listeners.filter(({ port }) => peerPorts.includes(port));
}

/**
 * Lists the listeners that show to which address the server binds a peer port. A port that only
 * the leader opens is closed on the other members, which would bind it like their other peer ports.
 */
function listListenersForPort(evaluation: Evaluation, number: number): Listener[] {
  const all = listPeerListeners(evaluation);
  const own = all.filter(({ port }) => port === number);
  return own.length === 0 && isOpenedOnlyByLeader(evaluation, number) ? all : own;
}

export function isOpenedOnlyByLeader({ settings }: Evaluation, number: number): boolean {
  return settings.profile.ports.some(
    ({ listens, ports }) => listens === 'leader' && ports.includes(number),
  );
}

/**
 * Returns true if the proxy forwards a port to loopback but the server listens only on the pod
 * address. A working quorum is not at risk if its connections bypass the proxy.
 */
export function isForwardedToClosedPort(
  { delivery }: EnvoyPortConfig,
  number: number,
  evaluation: Evaluation,
): boolean {
  const listeners = listListenersForPort(evaluation, number);
  const usedPorts = listeners.map(({ port }) => port);
  return (
    delivery.kind === 'loopback' &&
    listeners.length > 0 &&
    listeners.every(({ reach }) => reach === 'pod') &&
    !isPortReachableOnLoopback(evaluation, delivery.port) &&
    (evaluation.quorumStatus.inQuorum.kind === 'out' ||
      listSocketsBypassingProxy(evaluation, usedPorts).length === 0)
  );
}

/** Returns true if a loopback or wildcard listener exists on the port. */
function isPortReachableOnLoopback({ table }: Evaluation, port: number): boolean {
  return table.listeners.some(
    ({ local }) => local.port === port && (isLoopback(local.address) || isWildcard(local.address)),
  );
}

type FindingDetails = CauseAndRemedy & Pick<FindingWithoutSeverity, 'certainty' | 'evidence'>;

function buildFinding(
  listeners: readonly Listener[],
  details: FindingDetails,
): FindingWithoutSeverity {
  const addresses = listeners.flatMap(({ addresses: all, port }) =>
    all.map((address) => formatEndpoint({ address, port })),
  );
  const delivers = details.certainty === 'confirmed' ? 'delivers' : 'seems to deliver';
  return {
    code: 'mesh-loopback-delivery',
    summary: `The mesh proxy ${delivers} peer traffic to 127.0.0.1, where nothing listens: the server listens only on ${formatNameList(addresses)}, so no peer can reach it through the proxy.`,
    ...details,
    evidence: [...formatSocketEvidence(listeners), ...details.evidence],
  };
}

/**
 * Builds the finding for an outage while Envoy forwards `ports` to 127.0.0.1. That is harmless for
 * a port that bypasses the mesh. The fault is therefore confirmed only with evidence that the proxy
 * intercepts the port.
 */
export function buildLoopbackOutageFinding(
  evaluation: Evaluation,
  ports: readonly number[],
): FindingWithoutSeverity {
  const listeners = new Set(ports.flatMap((port) => listListenersForPort(evaluation, port)));
  const resets = findResetEvidence(evaluation);
  const knowsExclusions = getEnvoyStatus(evaluation)?.redirection === 'told';
  const bypassing = formatSockets(listSocketsBypassingProxy(evaluation, ports));
  const isSure = bypassing.length === 0 && (knowsExclusions || resets !== null);
  return buildFinding([...listeners], {
    certainty: isSure ? 'confirmed' : 'suspected',
    evidence: [
      ...(resets ?? []),
      `${PROXY_CONFIGURATION_EVIDENCE}: the inbound Envoy clusters of these ports have the static endpoint 127.0.0.1`,
      ...bypassing.map(
        (row) =>
          `this connection bypassed the proxy, so the port may be excluded from the mesh: ${row}`,
      ),
    ],
    ...explainProxyForwardingToLoopback(evaluation),
  });
}

/**
 * Lists inbound connections that bypassed the proxy and therefore have the peer's source address.
 */
function listSocketsBypassingProxy(evaluation: Evaluation, ports: readonly number[]): Socket[] {
  return evaluation.sockets.links
    .filter(
      ({ direction, path, peer, port }) =>
        direction === 'inbound' && path === 'direct' && peer !== null && ports.includes(port),
    )
    .flatMap(({ rows }) => rows);
}

/**
 * Names the Istio settings that make the proxy forward inbound traffic to 127.0.0.1, and explains
 * how to revert them.
 */
export function explainProxyForwardingToLoopback(evaluation: Evaluation): CauseAndRemedy {
  const explanations = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
    const { causes = [], sidecar = null } = getEnvoyStatus(evaluation)?.ports.get(number) ?? {};
    return causes.map((cause) => EXPLANATIONS[cause](sidecar));
  });
  if (explanations.length === 0)
    return { cause: GENERIC_CAUSE, remedy: listAllRemedies(evaluation) };
  const causes = new Set(explanations.map(({ cause }) => cause));
  const remedies = new Set(explanations.map(({ remedy }) => remedy));
  return { cause: formatSentence([...causes].join(', or ')), remedy: [...remedies].join(' Or: ') };
}

const EXPLANATIONS: Readonly<
  Record<LoopbackForwardingCause, (sidecar: IstioResourceName | null) => CauseAndRemedy>
> = {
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

const GENERIC_CAUSE =
  'Istiod is older than 1.10, or is configured to forward inbound traffic to localhost: PILOT_ENABLE_INBOUND_PASSTHROUGH=false (1.10 to 1.20), meshConfig.inboundTrafficPolicy.mode: LOCALHOST (1.22 and later), or a Sidecar ingress with defaultEndpoint 127.0.0.1.';

function listAllRemedies({ settings: { profile } }: Evaluation): string {
  return `${formatFindingRemedy('mesh-loopback-delivery', { SETTING: profile.advice.listenEverywhere })} Or ${adviseExcludingPorts(listPeerPorts(profile))}.`;
}

/** Returns evidence that the proxy's connection attempts are being reset, or `null` if there is none. */
function findResetEvidence(evaluation: Evaluation): string[] | null {
  const { history, quorumStatus, settings } = evaluation;
  const { counters } = evaluation.observation;
  const { attemptFails, outRsts } = counters;
  const role: TrackedConditionKey = `role ${quorumStatus.role}`;
  // Require the member to stay out of the quorum for a while before weak evidence counts, because
  // some connection attempts fail during every startup and election.
  const hasPersisted = hasConditionLasted(history, role, history.persistMs);
  if (attemptFails === null || outRsts === null) {
    // The output of `ss` or `netstat` has no kernel counters. For such input, the fault is
    // suspected if the proxy closed the server's connections, or if the user passed --mesh.
    const closed = findClosedAttempts(evaluation);
    const isSuspected = closed.length > 0 || settings.mesh !== 'auto';
    return hasPersisted && isSuspected
      ? ['the input does not include the TCP counters of the kernel', ...closed]
      : null;
  }
  const opens = counters.activeOpens ?? 0;
  const haveManyFailed =
    attemptFails >= Math.max(MIN_FAILED_ATTEMPTS, opens * MIN_FAILED_RATIO) &&
    areResetsFromFailedAttempts(attemptFails, outRsts);
  // The kernel's counters cover the pod's whole lifetime and can include old failures. A
  // long-running sidecar therefore relies on the totals only if no peer connection has ever worked.
  const areTotalsConclusive = !history.everLinked && !isServerStartingUp(evaluation);
  if (haveManyFailed && (isOneShotScan(history) || areTotalsConclusive)) {
    return [
      `${attemptFails} of ${opens} connection attempts failed (AttemptFails), ${outRsts} resets were sent (OutRsts) since the pod started`,
    ];
  }
  return hasPersisted
    ? findRisingCounters(evaluation, counters, getConditionAge(history, role).sinceMs)
    : null;
}

/**
 * Returns true if refused connection attempts inside the pod account for its resets. A proxy that
 * rejects its peers also sends resets, but it does so without trying to connect to the server.
 */
function areResetsFromFailedAttempts(failures: number, resets: number): boolean {
  return resets >= failures && resets <= failures * MAX_RESETS_PER_FAILURE;
}

/** Returns evidence that the proxy accepted and then closed every connection to a peer. */
function findClosedAttempts(evaluation: Evaluation): string[] {
  const links = evaluation.sockets.links;
  if (links.some(({ state }) => state === 'up')) return [];
  const ports = listPeerPorts(evaluation.settings.profile);
  const rows = [
    ...links.flatMap((link) => (link.direction === 'outbound' ? link.rows : [])),
    ...evaluation.table.timeWaits.filter(({ remote }) => ports.includes(remote.port)),
  ].filter(({ state }) => state === 'close_wait' || state === 'time_wait');
  // Also count the TIME_WAIT sockets on the mesh proxy's outbound port. They are the only trace of
  // connections that the proxy closed first.
  const byProxy = evaluation.table.ports.get(OUTBOUND_CAPTURE_PORT)?.states.time_wait ?? 0;
  const open = rows.some(({ state }) => state === 'close_wait');
  if (!open && rows.length + byProxy < MIN_CLOSED_ATTEMPTS) return [];
  return byProxy === 0
    ? formatSockets(rows)
    : [...formatSockets(rows), `the mesh proxy in this pod closed ${byProxy} outbound connections`];
}

/** The port to which Istio redirects the pod's outbound connections. */
const OUTBOUND_CAPTURE_PORT = 15_001;

function findRisingCounters(
  { counterSamples, observation, history }: Evaluation,
  now: KernelTcpCounters,
  sinceMs: number,
): string[] | null {
  const [oldest] = counterSamples.filter(({ atMs }) => atMs >= sinceMs);
  if (oldest === undefined) return null;
  const fails = (now.attemptFails ?? 0) - (oldest.counters.attemptFails ?? 0);
  const resets = (now.outRsts ?? 0) - (oldest.counters.outRsts ?? 0);
  if (fails < MIN_FAILED_ATTEMPTS || !areResetsFromFailedAttempts(fails, resets)) return null;
  if (history.everLinked && resets < fails * MIN_RESETS_PER_FAILURE_AFTER_SUCCESS) return null;
  const seconds = Math.round((observation.nowMs - oldest.atMs) / 1000);
  return [
    `the kernel's TCP counter AttemptFails rose by ${fails} and OutRsts by ${resets} in the last ${seconds} s`,
  ];
}
