/** Finds the peer ports that are bound to an address that the other members do not dial. */

import { isLinkEstablished, type Link, type Listener } from '../../../common/model/link.ts';
import { isPeerPort, type PortSpec } from '../../../common/model/profile.ts';
import {
  type Address,
  acceptsConnectionsAt,
  includesAllListenersOnPort,
  isIPv6,
  isLoopback,
} from '../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { findMemberByAddress } from '../../quorum/members/resolve-members.ts';
import { formatSocketEvidence } from '../format.ts';
import type { FindingWithoutSeverity } from './finding.ts';
import { isInStartupOrElectionGracePeriod } from './grace-period.ts';
import { getEnvoyStatus } from './mesh/loopback-delivery.ts';

const IPV4_WILDCARD = '0.0.0.0';

interface UnreachableListener {
  /**
   * Why the listener accepts no connection from a peer:
   * - `loopback`: it is bound only to loopback.
   * - `ipv4-wildcard`: it is bound to 0.0.0.0, and the pod's only IPv4 address is loopback.
   * - `other-address`: it is bound to one address of the pod, and the peers dial another one.
   */
  readonly kind: 'loopback' | 'ipv4-wildcard' | 'other-address';
  readonly listener: Listener;
  /** The addresses at which the peers dial this member. The list is empty for `loopback`. */
  readonly dialed: readonly Address[];
  readonly isConfirmed: boolean;
}

/** Returns why the peers cannot connect to a listener, or null if there is no evidence that they cannot. */
export function findUnreachableListener(
  evaluation: Evaluation,
  spec: PortSpec,
  listener: Listener,
): UnreachableListener | null {
  const { sockets, members } = evaluation;
  if (!isPeerPort(spec) || sockets.mesh.inbound === 'loopback') return null;
  // Incomplete socket data may omit another listener on the same port.
  const isComplete = includesAllListenersOnPort(sockets.coverage, listener.port);
  if (listener.reach === 'loopback')
    return { kind: 'loopback', listener, dialed: [], isConfirmed: isComplete };
  // The rule runs in every scan, so it first handles the usual case, which needs no further evidence.
  const isOpenAtListedAddresses = members.some(
    ({ self, addresses }) =>
      self && addresses.length > 0 && addresses.every((one) => acceptsAt(listener, one)),
  );
  if (isOpenAtListedAddresses || members.length < 2 || sockets.provenRoles.has(spec.role))
    return null;
  if (isIPv4WildcardInIPv6OnlyPod(evaluation, listener))
    return { kind: 'ipv4-wildcard', listener, dialed: sockets.podAddresses, isConfirmed: true };
  // Loopback counts as the pod's address if several members share a host.
  if (listBoundAddresses(listener).length === 0) return null;

  const dialed = listDialedAddresses(evaluation);
  const isReachable = sockets.listeners.some(
    (one) => one.role === spec.role && dialed.some((address) => acceptsAt(one, address)),
  );
  if (dialed.length === 0 || isReachable || spec.listens === 'optional') return null;
  if (!isDeliveredToDialedAddress(evaluation, listener.port)) return null;
  const evidence = weighMemberList(evaluation, spec, listener, dialed);
  if (evidence === 'not-dialed') return null;
  const isConfirmed = isComplete && evidence === 'dialed';
  if (!isConfirmed && isInStartupOrElectionGracePeriod(evaluation)) return null;
  return { kind: 'other-address', listener, dialed, isConfirmed };
}

/**
 * Returns whether the servers dial the addresses of the member list. That list can have the addresses
 * on the default network although the servers use a second one.
 */
function weighMemberList(
  evaluation: Evaluation,
  spec: PortSpec,
  listener: Listener,
  dialed: readonly Address[],
): 'dialed' | 'not-dialed' | 'unknown' {
  const { quorumStatus, history, sockets } = evaluation;
  if (isUsedOnAnotherNetwork(evaluation, spec, listener)) return 'not-dialed';
  if (hasDialedListedPeer(evaluation, spec)) return 'dialed';
  const isInQuorum = quorumStatus.inQuorum.kind === 'in';
  const hasUnlistedPeer = sockets.links.some(
    (link) => isLinkEstablished(link) && !isListed(evaluation, link),
  );
  if (isInQuorum && hasUnlistedPeer) return 'not-dialed';
  // A system without a majority rule serves even if no member has reached another one.
  if (!shareAddressFamily(listBoundAddresses(listener), dialed)) return 'dialed';
  const hasWorked = isInQuorum || (!isOneShotScan(history) && history.everLinked);
  return hasWorked ? 'not-dialed' : 'unknown';
}

function shareAddressFamily(some: readonly Address[], others: readonly Address[]): boolean {
  return some.some((one) => others.some((other) => isIPv6(one) === isIPv6(other)));
}

function acceptsAt({ rows }: Listener, address: Address): boolean {
  return rows.some((row) => acceptsConnectionsAt(row, address));
}

function isIPv4WildcardInIPv6OnlyPod(
  { sockets: { podAddresses }, members }: Evaluation,
  listener: Listener,
): boolean {
  return (
    listener.rows.some(({ isIPv4Wildcard }) => isIPv4Wildcard) &&
    podAddresses.length > 0 &&
    podAddresses.every((address) => isIPv6(address) && !acceptsAt(listener, address)) &&
    members.every(({ addresses }) => addresses.every(isIPv6))
  );
}

function listBoundAddresses({ rows }: Listener): Address[] {
  return rows
    .map(({ local, isIPv4Wildcard }) => (isIPv4Wildcard ? IPV4_WILDCARD : local.address))
    .filter((address) => !isLoopback(address));
}

/**
 * Returns the addresses that the member list has for this member, if all of them belong to this network
 * namespace. Otherwise the list is empty, because a Service or NAT can forward an address to any other one.
 */
function listDialedAddresses({ members, sockets, observation }: Evaluation): readonly Address[] {
  const local = new Set([
    ...sockets.podAddresses,
    ...observation.interfaces.flatMap(({ addresses }) => addresses),
    ...sockets.links.flatMap(({ direction, rows: [row] }) =>
      direction === 'outbound' && row !== undefined ? row.local.address : [],
    ),
  ]);
  const isLocal = (address: Address): boolean => local.has(address) && !isLoopback(address);
  const [own, ...neighbors] = members.filter(({ addresses }) => addresses.some(isLocal));
  // On a host with several members, the listener can belong to another server.
  if (own === undefined || neighbors.length > 0 || !own.addresses.every(isLocal)) return [];
  const peers = members.filter((member) => member !== own);
  if (peers.some(({ self }) => self)) return [];
  // The hosts file can add an address to the member's own name that DNS does not publish. The peers'
  // names show which address families DNS does publish.
  const families = new Set(peers.flatMap(({ addresses }) => addresses.map(isIPv6)));
  const published = own.addresses.filter((address) => families.has(isIPv6(address)));
  return published.length > 0 ? published : own.addresses;
}

/** Returns true if there is no mesh proxy, or if it is known to keep a connection's destination. */
function isDeliveredToDialedAddress(evaluation: Evaluation, port: number): boolean {
  const delivery = getEnvoyStatus(evaluation)?.ports.get(port)?.delivery.kind ?? 'unknown';
  return delivery === 'unknown'
    ? evaluation.sockets.mesh.inbound !== 'unknown'
    : ['original-destination', 'catch-all', 'not-captured'].includes(delivery);
}

function isListed({ members }: Evaluation, { peer }: Link): boolean {
  return peer !== null && findMemberByAddress(members, peer) !== undefined;
}

/**
 * Returns true if a connection shows that the members use the listener's address although the member
 * list does not have it: a peer has connected to the port, or the server dials an unlisted peer from there.
 */
function isUsedOnAnotherNetwork(
  evaluation: Evaluation,
  spec: PortSpec,
  listener: Listener,
): boolean {
  return evaluation.sockets.links.some((link) => {
    const [row] = link.rows;
    if (row === undefined || !acceptsAt(listener, row.local.address)) return false;
    if (link.direction === 'outbound') return !isListed(evaluation, link);
    const isFromPeer = spec.alsoUsedBy === undefined || isListed(evaluation, link);
    return isFromPeer && link.role === spec.role && isLinkEstablished(link);
  });
}

/** A closed connection counts too, because a server may close its own and wait for the peer to dial back. */
function hasDialedListedPeer(evaluation: Evaluation, { role, ports }: PortSpec): boolean {
  const { sockets, table, members } = evaluation;
  return (
    sockets.links.some(
      (link) => link.role === role && link.direction === 'outbound' && isListed(evaluation, link),
    ) ||
    table.timeWaits.some(
      ({ remote }) =>
        ports.includes(remote.port) && findMemberByAddress(members, remote.address)?.self === false,
    )
  );
}

/** Describes the fault for the port's check. */
export function describeUnreachableListener({
  kind,
  listener,
  dialed,
}: UnreachableListener): string {
  return kind === 'loopback'
    ? `port ${listener.port} listens only on loopback`
    : `port ${listener.port} listens only on ${formatNameList(listBoundAddresses(listener))}, but the peers dial ${formatNameList(dialed)}`;
}

type Explanation = Pick<
  FindingWithoutSeverity,
  'code' | 'summary' | 'cause' | 'remedy' | 'hasReducedSeverity'
>;

/** Reports the unreachable peer ports, with one finding for each code. */
export function detectUnreachableListeners(evaluation: Evaluation): FindingWithoutSeverity[] {
  const { sockets, settings, quorumStatus } = evaluation;
  if (quorumStatus.role === 'absent') return [];
  const found = sockets.listeners.flatMap((listener) => {
    const spec = settings.profile.ports.find(({ role }) => role === listener.role);
    return (spec && findUnreachableListener(evaluation, spec, listener)) ?? [];
  });
  if (found.length === 0) return [];
  const select = (kind: UnreachableListener['kind']) => found.filter((one) => one.kind === kind);
  const report = (unreachable: readonly UnreachableListener[], explain: Explainer) => {
    if (unreachable.length === 0) return null;
    const listeners = unreachable.map(({ listener }) => listener);
    const ports = formatNameList(listeners.map(({ role, port }) => `${role} port ${port}`));
    return {
      ...explain(evaluation, ports, unreachable),
      certainty: unreachable.every(({ isConfirmed }) => isConfirmed) ? 'confirmed' : 'suspected',
      evidence: formatSocketEvidence(listeners),
    } as const;
  };
  return [
    report(select('loopback'), explainLoopback) ??
      report(select('ipv4-wildcard'), explainIPv4Wildcard),
    report(select('other-address'), explainOtherAddress),
  ].filter((finding) => finding !== null);
}

/** `ports` is a phrase such as `election port 3888`. */
type Explainer = (
  evaluation: Evaluation,
  ports: string,
  unreachable: readonly UnreachableListener[],
) => Explanation;

function explainLoopback(
  { settings: { profile } }: Evaluation,
  ports: string,
  unreachable: readonly UnreachableListener[],
): Explanation {
  const isDefault = profile.ports.some(
    ({ role, defaultBind }) =>
      defaultBind === 'loopback' && unreachable.some(({ listener }) => listener.role === role),
  );
  return {
    code: 'loopback-only-listener',
    summary: `The server listens only on loopback, so other pods cannot connect to its ${ports}.`,
    cause: isDefault
      ? `${profile.title} listens on loopback by default.`
      : 'The server is bound to localhost, most often because its own host name resolves to a loopback address in the pod.',
    remedy: formatFindingRemedy('loopback-only-listener', {
      SETTING: profile.advice.listenEverywhere,
    }),
  };
}

function explainIPv4Wildcard(_: Evaluation, ports: string): Explanation {
  return {
    code: 'loopback-only-listener',
    summary: `The server listens on 0.0.0.0, but the members have only IPv6 addresses, so other pods cannot connect to its ${ports}.`,
    cause:
      'The address 0.0.0.0 covers only IPv4, and the only IPv4 address of an IPv6-only pod is loopback.',
    remedy: "Bind the server to the pod's IPv6 address or to the IPv6 wildcard address (::).",
  };
}

function explainOtherAddress(
  { settings: { profile }, quorumStatus }: Evaluation,
  ports: string,
  unreachable: readonly UnreachableListener[],
): Explanation {
  const bound = [...new Set(unreachable.flatMap(({ listener }) => listBoundAddresses(listener)))];
  const dialed = [...new Set(unreachable.flatMap((one) => one.dialed))];
  const isInQuorum = quorumStatus.inQuorum.kind === 'in';
  const impact = isInQuorum
    ? ' The member still serves, but it depends on the connections that it opens itself.'
    : '';
  const { listenEverywhere, memberList } = profile.advice;
  const forIPv6 =
    dialed.some(isIPv6) && listenEverywhere.includes(IPV4_WILDCARD)
      ? ' For IPv6, the wildcard address is :: instead of 0.0.0.0.'
      : '';
  const ifSuspected = unreachable.every(({ isConfirmed }) => isConfirmed)
    ? ''
    : ` No change is needed if the members dial ${formatNameList(bound)}, so check ${memberList} first.`;
  return {
    code: 'listener-address-mismatch',
    hasReducedSeverity: isInQuorum,
    summary: `The server listens on ${formatNameList(bound)}, but its peers dial ${formatNameList(dialed)}, so they cannot connect to its ${ports}.${impact}`,
    cause: explainBoundAddress(bound, dialed),
    remedy: `${formatFindingRemedy('listener-address-mismatch', { SETTING: listenEverywhere })}${forIPv6}${ifSuspected}`,
  };
}

function explainBoundAddress(bound: readonly Address[], dialed: readonly Address[]): string {
  if (bound.includes(IPV4_WILDCARD))
    return 'The address 0.0.0.0 covers only IPv4, but the peers use IPv6. A JVM with -Djava.net.preferIPv4Stack=true cannot listen on IPv6 at all.';
  const [family, other] = dialed.every(isIPv6) ? ['IPv6', 'IPv4'] : ['IPv4', 'IPv6'];
  return shareAddressFamily(bound, dialed)
    ? 'The pod has several addresses, and the server has bound another one than the member list names.'
    : `The server has bound the pod's ${other} address, but the members are listed only by ${family} addresses, as with a headless Service that has only ${family} in ipFamilies.`;
}
