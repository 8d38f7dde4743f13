import { isPeerPort } from '../../common/model/profile.ts';
import type { ServerStatus } from '../../common/model/server-status.ts';
import type { Endpoint, Socket } from '../../common/model/socket.ts';
import { formatFirstItems } from '../../common/util/pure/lists.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { findMemberByAddress } from '../quorum/members/resolve-members.ts';

/** An endpoint as `ss` prints it: IPv6 addresses in brackets. */
export function formatEndpoint({ address, port }: Endpoint): string {
  const host = address.includes(':') ? `[${address}]` : address;
  return `${host}:${port === 0 ? '*' : port}`;
}

/** Formats a socket like `netstat -ane`: state, endpoints, owner, queues and retransmissions. */
export function formatSocket(socket: Socket): string {
  const parts = [socket.state.toUpperCase(), formatEndpoint(socket.local)];
  if (socket.state !== 'listen') parts.push(formatEndpoint(socket.remote));
  if (socket.owner.kind === 'uid') parts.push(`uid=${socket.owner.uid}`);
  else if (socket.owner.kind === 'process')
    parts.push(`${socket.owner.program}[${socket.owner.pid}]`);
  else if (!socket.accepted) parts.push('not accepted yet');
  if (socket.state === 'listen') parts.push(`waiting=${socket.rxQueueBytes}`);
  else parts.push(`recv-q=${socket.rxQueueBytes}`, `send-q=${socket.txQueueBytes}`);
  if (socket.retransmits > 0) parts.push(`retransmits=${socket.retransmits}`);
  if (socket.timer === 'keepalive' && socket.unansweredProbes > 0)
    parts.push(`unanswered-keepalive-probes=${socket.unansweredProbes}`);
  if (socket.timer === 'window-probe') parts.push('sending zero-window probes');
  return parts.join(' ');
}

/** Capitalizes a clause and ends it with a period. */
export function formatSentence(clause: string): string {
  return `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
}

const MAX_EVIDENCE_SOCKETS = 8;

/**
 * Formats the first few sockets as one line of text each, and adds the number of sockets that were
 * omitted.
 */
export function formatSockets(rows: readonly Socket[]): string[] {
  return formatFirstItems(rows, MAX_EVIDENCE_SOCKETS, formatSocket);
}

/**
 * Formats the sockets of the given connections or listeners as lines of evidence for a finding. If
 * `found` is empty, the result is the fallback text in `none`, if one is given.
 */
export function formatSocketEvidence(
  found: readonly { readonly rows: readonly Socket[] }[],
  none: string | null = null,
): string[] {
  return found.length === 0 && none !== null
    ? [none]
    : formatSockets(found.flatMap(({ rows }) => rows));
}

/**
 * Formats a peer as `name (address)`, or as its address. `address` is `null` if a mesh hides it.
 */
export function formatPeer(evaluation: Evaluation, address: string | null): string {
  if (address === null) return 'a peer';
  const member = findMemberByAddress(evaluation.members, address);
  return member === undefined || member.literal ? address : `${member.name} (${address})`;
}

/**
 * Formats the numbers of the ports with the given purpose, such as `2181 or 2281` for the role
 * `client`.
 */
export function formatPortNumbersForRole(evaluation: Evaluation, role: string): string {
  const spec = evaluation.settings.profile.ports.find((candidate) => candidate.role === role);
  return spec === undefined ? role : spec.ports.join(' or ');
}

/**
 * Formats the sockets of all connections with other members, one per line, as evidence for a
 * diagnosed problem.
 */
export function formatPeerConnectionEvidence(evaluation: Evaluation): string[] {
  return formatSocketEvidence(
    evaluation.sockets.links,
    'no connection with any member on the peer ports',
  );
}

/** Formats the ports between members, such as `quorum port 2888 and election port 3888`. */
export function formatPeerPorts({ settings }: Evaluation): string {
  return settings.profile.ports
    .filter(isPeerPort)
    .map(({ role, ports }) => `${role} port ${ports.join(' or ')}`)
    .join(' and ');
}

export function formatServerStatus({ state, reason }: ServerStatus): string {
  return `server status: ${state}${reason === null ? '' : ` (${reason})`}`;
}
