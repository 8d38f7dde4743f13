import { groupBy } from '../../model/collections.ts';
import type { MemberRole, PeerReport, Report } from '../../model/report.ts';
import type { PageState } from './view.ts';

type ReportLink = Report['links'][number];

/**
 * What a line of the picture stands for: a link in one of its states, or a link that is not there:
 * `missing` although needed, `idle` because nothing needs it now, `hidden` behind the mesh proxy,
 * `unknown` where the rows cannot tell.
 */
export type LineState = ReportLink['state'] | 'missing' | 'idle' | 'hidden' | 'unknown';

/** One line of the picture: the links of one port, direction and state between two members. */
export interface DiagramLine {
  /** The port's role and number, or what there is to say where no port is known. */
  readonly label: string;
  readonly direction: 'inbound' | 'outbound' | null;
  readonly state: LineState;
  /** None where the line stands for a link that is not there. */
  readonly links: readonly ReportLink[];
}

/** A peer as the picture draws it. `stranger`: linked, but no member of the configured ensemble. */
export interface DiagramPeer {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly status: PeerReport['status'] | 'stranger';
  readonly role: MemberRole;
  readonly lines: readonly DiagramLine[];
}

/** The peers with their lines: the configured ones, then addresses that no member bears. */
export function buildDiagramPeers(state: PageState): readonly DiagramPeer[] {
  const { links, peers } = state.report;
  const leader = findLeaderName(state);
  const members = peers.map((peer): DiagramPeer => {
    const own = links.filter((link) => connectsToPeer(peer, link));
    const lines = [...groupIntoLines(own), ...buildAbsentLines(state, peer, own)];
    return {
      ...{ name: peer.name, addresses: peer.addresses, status: peer.status },
      role: getPeerRole(state, peer, own, leader),
      lines: lines.length > 0 ? lines : [createAbsentLine('links', getAbsentLineState(peer))],
    };
  });
  const others = links.filter(
    (link) => link.peer !== null && !peers.some((peer) => connectsToPeer(peer, link)),
  );
  const unlisted = [...groupBy(others, ({ peer }) => peer ?? '')].map(
    ([name, own]): DiagramPeer => ({
      ...{ name, addresses: [], role: 'unknown', lines: groupIntoLines(own) },
      status: peers.length > 0 ? 'stranger' : inferPeerStatus(own),
    }),
  );
  return [...members, ...unlisted];
}

function connectsToPeer(peer: PeerReport, link: ReportLink): boolean {
  return link.peer !== null && (link.peer === peer.name || peer.addresses.includes(link.peer));
}

/** How a peer stands that is known by its links alone: the best of them, unless one has stalled. */
function inferPeerStatus(links: readonly ReportLink[]): PeerReport['status'] {
  const states = new Set(links.map(({ state }) => state));
  if (states.has('stalled')) return 'stalled';
  if (states.has('up')) return 'linked';
  return states.has('connecting') ? 'connecting' : 'unknown';
}

/** Links that look the same are one line. */
function groupIntoLines(links: readonly ReportLink[]): readonly DiagramLine[] {
  const groups = groupBy(links, (link) =>
    [link.role, link.port, link.direction, link.state].join(' '),
  );
  return [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map(({ role, port, direction, state }) => ({
      ...{ label: `${role} ${port}`, direction, state },
      links: group,
    })),
  );
}

/** Lines for links that this peer could have and has not. */
function buildAbsentLines(
  { report, profile, ensemble }: PageState,
  peer: PeerReport,
  links: readonly ReportLink[],
): readonly DiagramLine[] {
  const self = report.member.name;
  return profile.ports.flatMap(({ role, ports, mayBeIdleCut }) => {
    const pair = ensemble.links.find(
      (one) => one.role === role && one.between.includes(self) && one.between.includes(peer.name),
    );
    if (pair === undefined || links.some((link) => link.role === role)) return [];
    const isHidden = pair.sight[pair.between[0] === self ? 0 : 1] === 'unknown';
    const port = report.ports.find((one) => one.role === role)?.port ?? ports[0] ?? '';
    const createLine = (state: LineState) => [createAbsentLine(`${role} ${port}`, state)];
    if (pair.need !== 'needed') return mayBeIdleCut && !isHidden ? createLine('idle') : [];
    if (!isHidden) return createLine('missing');
    return peer.status === 'linked' ? createLine('hidden') : [];
  });
}

function getAbsentLineState({ status }: PeerReport): LineState {
  if (status === 'missing') return 'missing';
  return status === 'linked' ? 'hidden' : 'unknown';
}

function createAbsentLine(label: string, state: LineState): DiagramLine {
  return { label, direction: null, state, links: [] };
}

/** The peer that leads: by its own probe's word, else the one that this learner is linked to. */
function findLeaderName({ report, profile: { quorum }, ensemble }: PageState): string | null {
  const [reported] = ensemble.leaders;
  if (reported !== undefined || quorum.kind !== 'hub' || report.role !== 'learner')
    return reported ?? null;
  const link = report.links.find(
    ({ role, direction }) => role === quorum.port && direction === 'outbound',
  );
  return report.peers.find((peer) => link && connectsToPeer(peer, link))?.name ?? null;
}

function getPeerRole(
  { report, profile: { quorum }, ensemble }: PageState,
  { name }: PeerReport,
  links: readonly ReportLink[],
  leader: string | null,
): MemberRole {
  const reported = ensemble.members.find((member) => member.name === name)?.report?.role;
  if (reported !== undefined && reported !== 'unknown') return reported;
  if (name === leader) return 'leader';
  const follows =
    quorum.kind === 'hub' && report.role === 'leader' && links.some((l) => l.role === quorum.port);
  return follows ? 'learner' : 'unknown';
}
