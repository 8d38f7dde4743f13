import { groupBy } from '../../model/collections.ts';
import type { MemberRole, PeerReport, Report } from '../../model/report.ts';
import type { PageState } from './view.ts';

type ReportLink = Report['links'][number];

/**
 * What a line of the picture stands for: a link in one of its states, or a link that is not there:
 * `missing` although needed, `idle` because nothing needs it now, `hidden` behind the mesh proxy,
 * `unknown` where the rows cannot tell.
 */
export type LaneState = ReportLink['state'] | 'missing' | 'idle' | 'hidden' | 'unknown';

/** One line of the picture: the links of one port, direction and state between two members. */
export interface Lane {
  /** The port's role and number, or what there is to say where no port is known. */
  readonly label: string;
  readonly direction: 'inbound' | 'outbound' | null;
  readonly state: LaneState;
  /** None where the line stands for a link that is not there. */
  readonly links: readonly ReportLink[];
}

/** A peer as the picture draws it. `stranger`: linked, but no member of the configured ensemble. */
export interface PeerFigure {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly status: PeerReport['status'] | 'stranger';
  readonly role: MemberRole;
  readonly lanes: readonly Lane[];
}

/** The peers with their lines: the configured ones, then addresses that no member bears. */
export function peerFigures(state: PageState): readonly PeerFigure[] {
  const { links, peers } = state.report;
  const leader = leaderName(state);
  const members = peers.map((peer): PeerFigure => {
    const own = links.filter((link) => isWith(peer, link));
    const lanes = [...lanesOf(own), ...absentLanes(state, peer, own)];
    return {
      ...{ name: peer.name, addresses: peer.addresses, status: peer.status },
      role: peerRole(state, peer, own, leader),
      lanes: lanes.length > 0 ? lanes : [laneWithoutLink('links', stateWithoutLink(peer))],
    };
  });
  const others = links.filter(
    (link) => link.peer !== null && !peers.some((peer) => isWith(peer, link)),
  );
  const strangers = [...groupBy(others, ({ peer }) => peer ?? '')].map(
    ([name, own]): PeerFigure => ({
      ...{ name, addresses: [], role: 'unknown', lanes: lanesOf(own) },
      status: peers.length > 0 ? 'stranger' : statusBy(own),
    }),
  );
  return [...members, ...strangers];
}

function isWith(peer: PeerReport, link: ReportLink): boolean {
  return link.peer !== null && (link.peer === peer.name || peer.addresses.includes(link.peer));
}

/** How a peer stands that is known by its links alone: the best of them, unless one has stalled. */
function statusBy(links: readonly ReportLink[]): PeerReport['status'] {
  const states = new Set(links.map(({ state }) => state));
  if (states.has('stalled')) return 'stalled';
  if (states.has('up')) return 'linked';
  return states.has('connecting') ? 'connecting' : 'unknown';
}

/** Links that look the same are one line. */
function lanesOf(links: readonly ReportLink[]): readonly Lane[] {
  const alike = groupBy(links, (link) =>
    [link.role, link.port, link.direction, link.state].join(' '),
  );
  return [...alike.values()].flatMap((some) =>
    some.slice(0, 1).map(({ role, port, direction, state }) => ({
      ...{ label: `${role} ${port}`, direction, state },
      links: some,
    })),
  );
}

/** Lines for links that this peer could have and has not. */
function absentLanes(
  { report, profile, ensemble }: PageState,
  peer: PeerReport,
  links: readonly ReportLink[],
): readonly Lane[] {
  const self = report.member.name;
  return profile.ports.flatMap(({ role, ports, mayBeIdleCut }) => {
    const pair = ensemble.links.find(
      (one) => one.role === role && one.between.includes(self) && one.between.includes(peer.name),
    );
    if (pair === undefined || links.some((link) => link.role === role)) return [];
    const isHidden = pair.sight[pair.between[0] === self ? 0 : 1] === 'unknown';
    const port = report.ports.find((one) => one.role === role)?.port ?? ports[0] ?? '';
    const lane = (state: LaneState) => [laneWithoutLink(`${role} ${port}`, state)];
    if (pair.need !== 'needed') return mayBeIdleCut && !isHidden ? lane('idle') : [];
    if (!isHidden) return lane('missing');
    return peer.status === 'linked' ? lane('hidden') : [];
  });
}

function stateWithoutLink({ status }: PeerReport): LaneState {
  if (status === 'missing') return 'missing';
  return status === 'linked' ? 'hidden' : 'unknown';
}

function laneWithoutLink(label: string, state: LaneState): Lane {
  return { label, direction: null, state, links: [] };
}

/** The peer that leads: by its own probe's word, else the one that this learner is linked to. */
function leaderName({ report, profile: { quorum }, ensemble }: PageState): string | null {
  const [told] = ensemble.leaders;
  if (told !== undefined || quorum.kind !== 'hub' || report.role !== 'learner') return told ?? null;
  const link = report.links.find(
    ({ role, direction }) => role === quorum.port && direction === 'outbound',
  );
  return report.peers.find((peer) => link && isWith(peer, link))?.name ?? null;
}

function peerRole(
  { report, profile: { quorum }, ensemble }: PageState,
  { name }: PeerReport,
  links: readonly ReportLink[],
  leader: string | null,
): MemberRole {
  const told = ensemble.members.find((member) => member.name === name)?.report?.role;
  if (told !== undefined && told !== 'unknown') return told;
  if (name === leader) return 'leader';
  const follows =
    quorum.kind === 'hub' && report.role === 'leader' && links.some((l) => l.role === quorum.port);
  return follows ? 'learner' : 'unknown';
}
