import type { Link } from '../../model/link.ts';
import {
  dialsBothWays,
  getElectionPort,
  isPeerPort,
  listPeerPorts,
  type QuorumRule,
} from '../../model/profile.ts';
import { isPassthroughSource, type Socket } from '../../model/socket.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getLinksByRole, hasHeartbeatTimedOut, isPendingConnect } from '../../quorum/links.ts';
import { getVotes } from '../../quorum/membership.ts';
import {
  formatEndpoint,
  formatEvidence,
  formatLinkEvidence,
  formatNames,
  formatPeer,
  formatRolePorts,
  formatSockets,
} from '../format.ts';
import {
  type Detector,
  type Explanation,
  type FindingDraft,
  getAbsenceCertainty,
  HUNG_SERVER_REMEDY,
} from './finding.ts';
import { adviseExcludingPorts } from './mesh-remedies.ts';

/** What is wrong with the quorum itself. */
export const quorumFindings: readonly Detector[] = [noQuorum, leaderWithoutQuorum];

function noQuorum(evaluation: Evaluation): FindingDraft | null {
  const { quorumStatus, settings, sockets } = evaluation;
  const rule = settings.profile.quorum;
  if (quorumStatus.inQuorumByLinks.kind !== 'out' || rule.kind === 'none') return null;
  if (quorumStatus.role === 'learner') return lostLeader(evaluation, quorumStatus.leader);
  if (quorumStatus.role !== 'looking' && quorumStatus.role !== 'member') return null;
  const listeners = quorumStatus.role === 'looking' ? formatEvidence(sockets.listeners) : [];
  const besideLinks = formatSockets([
    ...dialsOfProxy(evaluation),
    ...attemptsElsewhere(evaluation),
  ]);
  return {
    code: 'no-quorum',
    certainty: getAbsenceCertainty(evaluation),
    summary: summaryOf(evaluation, rule),
    evidence: [...listeners, ...formatLinkEvidence(evaluation), ...besideLinks],
    ...whyUnlinked(evaluation),
  };
}

function summaryOf(evaluation: Evaluation, rule: Exclude<QuorumRule, { kind: 'none' }>): string {
  const { quorumStatus, peers, size, majority } = evaluation;
  const port = formatRolePorts(evaluation, rule.port);
  if (quorumStatus.role === 'looking') {
    const others = peers.length || (size ?? 1) - 1;
    return `This member is looking for a leader: it neither leads nor is linked to one on port ${port}. Linked for the election: ${linkedForElection(evaluation)}${others === 0 ? '' : ` of ${others}`} others.`;
  }
  return rule.kind === 'gossip'
    ? `No other member answers this one on port ${port}.`
    : `This member is linked with too few others: ${getVotes(quorumStatus) ?? 0} of ${size ?? '?'} votes, ${majority ?? '?'} needed.`;
}

/** A follower whose link with its leader no longer carries. */
function lostLeader(evaluation: Evaluation, link: Link): FindingDraft {
  const leader = link.peer === null ? 'its leader' : formatPeer(evaluation, link.peer);
  return {
    code: 'no-quorum',
    certainty: 'confirmed',
    summary: `This member follows ${leader}, but ${hasHeartbeatTimedOut(link, evaluation.history) ? `no longer hears anything from it on port ${link.port}` : `the link on port ${link.port} is ${link.state}`}.`,
    evidence: formatSockets(link.rows),
    cause: causeOfLoss(link),
    remedy: `Check that ${leader} runs and can be reached from this pod (network policy, node, proxy); without it the members elect another leader by themselves.`,
  };
}

function causeOfLoss({ state, unreadBytes }: Link): string {
  if (state !== 'closing') {
    return 'The leader is gone or cannot be reached: packets to or from it are lost.';
  }
  return unreadBytes > 0
    ? 'The leader has closed the link, and this server has not even read the data that came before: its own process is hung.'
    : 'The leader has closed the link: it stepped down, was stopped, or dropped this member.';
}

function leaderWithoutQuorum(evaluation: Evaluation): FindingDraft | null {
  const { quorumStatus, majority, size } = evaluation;
  if (quorumStatus.role !== 'leader' || quorumStatus.inQuorum.kind !== 'out') return null;
  const { votes } = quorumStatus;
  const tooFew =
    majority === null
      ? quorumStatus.inQuorumByLinks.kind === 'out'
      : votes !== null && votes < majority;
  if (!tooFew) return null;
  return {
    code: 'leader-without-quorum',
    certainty: getAbsenceCertainty(evaluation),
    summary: `This member leads, but the voters that are linked with it are no quorum: ${votes} of ${size ?? '?'}, including itself; ${majority === null ? 'their weights and groups decide' : `${majority} are needed`}.`,
    evidence: formatLinkEvidence(evaluation),
    cause: `No link that works with: ${formatNames(unlinkedPeers(evaluation))}. This member will soon step down.`,
    remedy: remedyForPeers(evaluation),
  };
}

/** What may keep a member from the others, the most telling first. Each is `null` where nothing shows it. */
const WHYS: readonly ((evaluation: Evaluation) => Explanation | null)[] = [
  electing,
  cutOff,
  hung,
  proxyDialled,
  unanswered,
  unansweredElsewhere,
  oneWay,
  closedByOthers,
  refusedByMesh,
];

/** Why this member is linked with too few others for a quorum. */
function whyUnlinked(evaluation: Evaluation): Explanation {
  for (const why of WHYS) {
    const found = why(evaluation);
    if (found !== null) return found;
  }
  // Without a sign of a mesh in the rows, a server that only the pod address reaches may still be behind one.
  const mesh =
    evaluation.sockets.mesh.kind === 'none' && isPodOnly(evaluation)
      ? ' Or a mesh is the reason: the others have a sidecar and this pod has none, or the pod has a mesh proxy that delivers peer traffic to loopback, while the server listens only on the pod address: scan with --mesh to check that.'
      : '';
  return {
    cause: `Not linked: ${formatNames(unlinkedPeers(evaluation))}. Either down, out of reach, or not known here by the present address.${mesh}`,
    remedy: remedyForPeers(evaluation),
  };
}

/** Whoever looks for a leader and is linked with others takes part in an election. */
function electing(evaluation: Evaluation): Explanation | null {
  const { quorumStatus, majority } = evaluation;
  const linked = linkedForElection(evaluation);
  if (quorumStatus.role !== 'looking' || linked === 0) return null;
  const silent = peerNames(evaluation, electionLinks(evaluation).filter(isPendingConnect));
  const noAnswer = silent === '' ? '' : ` No answer, not even a refusal, comes from: ${silent}.`;
  return majority !== null && linked + 1 >= majority
    ? {
        cause: `An election is in progress or does not end: enough members for a majority are linked with this one, but there is no leader yet.${noAnswer}`,
        remedy: `Scan again in a few seconds. If there is still no leader, check the logs of the linked members for the course of the election, and whether they reach each other on ${peerPortNames(evaluation)}.`,
      }
    : {
        cause: `An election is in progress, or the members that are linked for it are no majority${majority === null ? '' : ` (which needs ${majority - 1} besides this one)`}.${noAnswer}`,
        remedy: remedyForPeers(evaluation),
      };
}

/** Nothing that was sent to any other member, on any port between them, is answered. */
function cutOff(evaluation: Evaluation): Explanation | null {
  const links = evaluation.sockets.links;
  const silent = new Set(
    links.filter(({ rows }) => rows.some((row) => row.retransmits > 0)).map(({ peer }) => peer),
  );
  // Where the number of members is all that is known, the links tell who there is.
  const others =
    evaluation.peers.length > 0
      ? evaluation.peers.map(({ addresses }) => addresses)
      : [...new Set(links.map(({ peer }) => peer))].map((peer) => [peer ?? '']);
  const isCut =
    others.length > 1 &&
    others.length + 1 >= (evaluation.size ?? 0) &&
    links.some(({ state }) => state === 'stalled') &&
    others.every((addresses) => addresses.some((one) => silent.has(one)));
  if (!isCut) return null;
  return {
    cause:
      'Nothing comes back from any of the other members, not even a refusal: more likely this pod is cut off than all of them are gone at once.',
    remedy: `Check this pod's own node, network interface and network policies first, then whether the others run and are linked with each other on ${peerPortNames(evaluation)} (see their own probes).`,
  };
}

function hung({ history }: Evaluation): Explanation | null {
  if (!history.isServerHung) return null;
  return {
    cause:
      "This server's own process is hung, or does not serve yet: data from its peers is unread, or connections wait to be accepted.",
    remedy: HUNG_SERVER_REMEDY,
  };
}

/** A server that learns its peers' addresses from connections takes the proxy's address for a peer's. */
function proxyDialled(evaluation: Evaluation): Explanation | null {
  const [dialled] = dialsOfProxy(evaluation);
  if (dialled === undefined) return null;
  const { profile } = evaluation.settings;
  return {
    cause: `This member connects to ${formatEndpoint(dialled.remote)}, which is the address of the mesh proxy in its own pod and not a member's: it took the source of a connection that came in through the proxy for a peer's address.`,
    remedy: `Let every server announce its own address to the others instead of the one that they see. Or ${adviseExcludingPorts(listPeerPorts(profile))}. Then correct who the members are where the server keeps it: ${profile.advice.memberList}.`,
  };
}

function dialsOfProxy({ table, sockets, settings }: Evaluation): Socket[] {
  if (sockets.mesh.kind === 'none') return [];
  const between = listPeerPorts(settings.profile);
  const own = settings.profile.ports.flatMap(({ ports }) => ports);
  return table.connections.filter(
    ({ local, remote }) =>
      isPassthroughSource(remote.address) &&
      between.includes(remote.port) &&
      !own.includes(local.port),
  );
}

/** A refusal would end an attempt at once. */
function unanswered(evaluation: Evaluation): Explanation | null {
  const waiting = evaluation.sockets.links.filter(isPendingConnect);
  if (waiting.length === 0) return null;
  return {
    cause: `No answer, not even a refusal, comes from: ${peerNames(evaluation, waiting)}. Something on the way drops the packets (a network policy), or the address or its node is gone.`,
    remedy: `Check network policies on ${peerPortNames(evaluation)} (kubectl get networkpolicy), and compare the addresses with the peers' current ones (kubectl get pod -o wide).`,
  };
}

/** Some servers learn of the other members from a port that is their clients'. */
function unansweredElsewhere(evaluation: Evaluation): Explanation | null {
  const attempts = attemptsElsewhere(evaluation);
  if (attempts.length === 0) return null;
  const where = formatNames(attempts.map(({ remote }) => formatEndpoint(remote)));
  return {
    cause: `No other member is linked, and no answer, not even a refusal, comes from ${where}. This server finds the others through: ${evaluation.settings.profile.advice.memberList}.`,
    remedy: `Check what should answer at ${where}, and the network policies on the way (kubectl get networkpolicy).`,
  };
}

function attemptsElsewhere(evaluation: Evaluation): readonly Socket[] {
  return evaluation.sockets.links.length === 0 ? evaluation.table.attempts : [];
}

/** Where each end dials the other: links of one direction alone. */
function oneWay(evaluation: Evaluation): Explanation | null {
  const { ports } = evaluation.settings.profile;
  const bothWays = ports.filter(dialsBothWays).map(({ role }) => role);
  const missing = evaluation.peers.flatMap(({ status, addresses }) =>
    status === 'missing' ? addresses : [],
  );
  const halves = evaluation.sockets.links.filter(
    ({ role, peer, state }) =>
      bothWays.includes(role) && state === 'up' && missing.includes(peer ?? ''),
  );
  if (halves.length === 0) return null;
  const isOwn = halves.some(({ direction }) => direction === 'outbound');
  return {
    cause: `Only links that ${isOwn ? 'this member' : 'the other end'} opened are up with: ${peerNames(evaluation, halves)}. ${isOwn ? 'Those members have' : 'This one has'} not connected back, cannot, or gave up.`,
    remedy: `Check how both ends are configured with each other (${evaluation.settings.profile.advice.memberList}), and network policies that block traffic ${isOwn ? 'into' : 'out of'} this pod on ${peerPortNames(evaluation)}.`,
  };
}

/** A link that the other end closed: it opened, so that the way is not the trouble. */
function closedByOthers(evaluation: Evaluation): Explanation | null {
  const closed = evaluation.sockets.links.filter(
    ({ state, rows }) => state === 'closing' && rows.some((row) => row.state === 'close_wait'),
  );
  if (closed.length === 0) return null;
  const by =
    evaluation.sockets.mesh.kind === 'none' ? 'the other end' : 'the mesh proxy or the other end';
  return {
    cause: `Connections to ${peerNames(evaluation, closed)} opened and were closed again by ${by}, and no other link works.`,
    remedy: remedyForPeers(evaluation),
  };
}

/**
 * Whether a mesh is there and says nothing. Its proxies take connections in place of the members, so that rows do not tell a
 * member that is down from a refusal.
 */
export function isMeshUnverified({ sockets, observation }: Evaluation): boolean {
  return sockets.mesh.kind !== 'none' && observation.asked.envoy?.answer.kind !== 'answered';
}

function refusedByMesh(evaluation: Evaluation): Explanation | null {
  if (!isMeshUnverified(evaluation)) return null;
  return {
    cause: `Not linked: ${formatNames(unlinkedPeers(evaluation))}. The mesh may be the reason: it delivers to loopback, takes a port for HTTP, or has mutual TLS at one end only (a DestinationRule, a member without a sidecar, a port excluded in one direction). Only if it is not: out of reach, or down.`,
    remedy: `Ask the mesh proxies first: quorum-probe diagnose does it for all members, and the probe with --ask envoy. ${remedyForPeers(evaluation)}`,
  };
}

/** The links over which leaders are elected. */
function electionLinks({ sockets, settings }: Evaluation): readonly Link[] {
  const port = getElectionPort(settings.profile);
  return port === null ? [] : getLinksByRole(sockets, port.role);
}

function linkedForElection(evaluation: Evaluation): number {
  return countLinksUp(evaluation, electionLinks(evaluation));
}

/** How many other members hold a link that is up; those whom a proxy hides count by their links. */
export function countLinksUp({ quorumPeers }: Evaluation, links: readonly Link[]): number {
  const clients = new Set(quorumPeers.clientLinks);
  const up = links.filter((link) => link.state === 'up' && !clients.has(link));
  return new Set(up.map((link) => link.peer ?? link)).size;
}

function isPodOnly({ sockets, settings }: Evaluation): boolean {
  const roles = settings.profile.ports.filter(isPeerPort).map(({ role }) => role);
  const listeners = sockets.listeners.filter(({ role }) => roles.includes(role));
  return listeners.length > 0 && listeners.every(({ reach }) => reach === 'pod');
}

function remedyForPeers(evaluation: Evaluation): string {
  return `Check that the other members run (kubectl get pod -o wide, kubectl logs), then what lies between them on ${peerPortNames(evaluation)}: network policies, a mesh, name resolution. Their own probes say more.`;
}

/** The ports between members as operators write them. */
function peerPortNames({ settings }: Evaluation): string {
  return settings.profile.ports
    .filter(isPeerPort)
    .map((spec) => `${spec.role} port ${spec.ports.join(' or ')}`)
    .join(' and ');
}

function peerNames(evaluation: Evaluation, links: readonly Link[]): string {
  return formatNames(
    links.flatMap(({ peer }) => (peer === null ? [] : formatPeer(evaluation, peer))),
  );
}

/** Peers without a working link; where they have no names, the words for them. */
function unlinkedPeers({ peers }: Evaluation): string[] {
  const names = peers.filter(({ status }) => status !== 'linked').map(({ name }) => name);
  return names.length === 0 ? ['the other members'] : names;
}
