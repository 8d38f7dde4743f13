import { type EnsembleLink, getCombinedLinkStatus } from '../../model/ensemble.ts';
import { formatDuration, type NameShortener } from '../../model/format.ts';
import { isPeerPort } from '../../model/profile.ts';
import type { CheckStatus, PortReport, Report } from '../../model/report.ts';
import { formatRole } from '../../model/vocabulary.ts';
import { type Lane, type LaneState, type PeerFigure, peerFigures } from './lanes.ts';
import { type Markup, markup, NOTHING, STAR } from './markup.ts';
import { STAGE_WORDS, standingOf } from './timeline.ts';
import type { PageState } from './view.ts';
import { namesIn, size, toneOf } from './words.ts';

/** Peers that are drawn, and other lines of a list. */
const MOST_PEERS = 15;

/**
 * This member with its ports, its peers, and between them a line for each kind of link. Boxes of text that the
 * browser lays out, so that names of any length fit every width.
 */
export function picture(state: PageState): Markup {
  const all = peerFigures(state);
  const shown = all.length > MOST_PEERS ? troubleFirst(all).slice(0, MOST_PEERS) : all;
  const short = namesIn(state);
  return markup`<h2>This member and its links</h2>
<div class="picture">
${drawMember(state, short)}
${drawProxy(state.report)}
<ul class="peers">${shown.map((peer) => drawPeer(state, peer, short))}</ul>
</div>
${all.length === 0 ? markup`<p class="quiet">No peer is configured and none is linked.</p>` : NOTHING}
${shown.length < all.length ? markup`<p class="quiet">${all.length - shown.length} more in the <a href="api/v1/report">report</a>.</p>` : NOTHING}
${brokenLinks(state, short)}
${state.ensemble.asked ? markup`<p class="quiet">Another member's page: <code>kubectl port-forward pod/NAME :${state.probePort}</code></p>` : NOTHING}`;
}

function troubleFirst(peers: readonly PeerFigure[]): readonly PeerFigure[] {
  const rank = { missing: 0, stalled: 1, connecting: 2, stranger: 3, unknown: 4, linked: 5 };
  return peers.toSorted((a, b) => rank[a.status] - rank[b.status]);
}

function drawProxy({ mesh }: Report): Markup {
  if (mesh.kind === 'none' || mesh.kind === 'unknown') return NOTHING;
  const delivery = mesh.inbound === 'unknown' ? '' : ` · ${mesh.inbound} inbound`;
  return markup`<p class="proxy">${mesh.kind} proxy${delivery}</p>`;
}

/** This member: name, role, what the server says of itself, and each port with its listener and its load. */
function drawMember(state: PageState, short: NameShortener): Markup {
  const { report } = state;
  const { mode = null, version = null } = report.asked.srvr ?? {};
  const word = [mode, version].filter((one) => one !== null).join(', ');
  return markup`<div class="member ${toneOf(report)}"><p class="tag">this member</p>
<p class="name">${short(report.member.name)}</p>
<p class="role">${report.role === 'leader' ? STAR : NOTHING}${formatRole(report.role)}</p>
${word === '' ? NOTHING : markup`<p class="tag">the server says: ${word}</p>`}
<ul class="ports">${servingPorts(report).map((port) => drawPort(state, port))}</ul></div>`;
}

/** Where any of several ports serves a role, those that listen, or the first of them all. */
function servingPorts({ ports }: Report): readonly PortReport[] {
  return ports.filter((port) => {
    const same = ports.filter(({ role }) => role === port.role);
    return port.listener !== null || (same.every((p) => p.listener === null) && same[0] === port);
  });
}

function drawPort(state: PageState, port: PortReport): Markup {
  const isStrict = state.report.asked.envoy?.ports.some(
    (asked) => asked.port === port.port && asked.mtls === 'strict',
  );
  const lock = isStrict ? markup` <span class="lock">mTLS</span>` : NOTHING;
  return markup`<li class="port ${portStatus(state, port)}${port.listener ? ' open' : ''}"><strong>${port.role} ${port.port}</strong>${lock}<br>${portWords(state, port)}</li>`;
}

/** The port's own check where there is one; queues that count show here, and a port that need not be open is quiet. */
function portStatus({ report }: PageState, port: PortReport): CheckStatus | 'quiet' {
  const statusOf = (check: string) => report.checks.find(({ name }) => name === check)?.status;
  const own = statusOf(`${port.role}-port`);
  if (!port.listener && own !== 'fail') return 'quiet';
  const queues = statusOf('queues');
  const waits = (port.listener?.acceptQueue ?? 0) > 0 || port.unreadBytes > 0;
  if (waits && queues !== undefined && queues !== 'pass' && own !== 'fail') return queues;
  return own ?? 'unknown';
}

/** What matters most about a port: a queue first, then the listener and its links. */
function portWords({ report, profile }: PageState, port: PortReport): string {
  const waiting = port.listener?.acceptQueue ?? 0;
  const queues = [
    waiting > 0 ? `${waiting} not accepted` : '',
    port.unreadBytes > 0 ? `${size(port.unreadBytes)} unread` : '',
  ].filter(Boolean);
  const spec = profile.ports.find(({ role }) => role === port.role);
  const leadersOnly = !port.listener && spec?.listens === 'leader' && report.role !== 'leader';
  const listener = leadersOnly ? 'only the leader listens' : listenerWords(port);
  const { inbound, outbound } = port.links;
  const came = spec !== undefined && !isPeerPort(spec) ? 'connected' : 'in';
  const links = [inbound > 0 ? `${inbound} ${came}` : '', outbound > 0 ? `${outbound} out` : ''];
  return [...(queues.length > 0 ? queues : [listener]), ...links].filter(Boolean).join(' · ');
}

/** Where a port listens. */
function listenerWords({ listener }: PortReport): string {
  if (listener === null) return 'not listening';
  if (listener.reach === 'wildcard') return 'on all addresses';
  return listener.reach === 'pod' ? 'on the pod address' : 'on loopback only';
}

/** A peer with the lines that lead to it, and what its own probe says where that is asked. */
function drawPeer({ report, ensemble }: PageState, peer: PeerFigure, short: NameShortener): Markup {
  const { name, addresses, status, role, lanes } = peer;
  const words = statusWords(peer);
  const member = ensemble.members.find((one) => one.name === name);
  const others = addresses.filter((address) => address !== short(name)).join(', ');
  const told = ensemble.asked && member ? standingOf(member, report).stage : null;
  return markup`<li class="peer ${status}${words === NO_LINK_NEEDED ? ' spare' : ''}">
<ul class="lanes">${lanes.map(drawLane)}</ul>
<div class="box"><p class="name" title="${name}">${role === 'leader' ? STAR : NOTHING}${short(name)}</p>
${others === '' ? NOTHING : markup`<p class="address">${others}</p>`}
<p class="status">${role === 'unknown' || role === 'absent' ? '' : `${formatRole(role)} · `}${words}</p>${told === null ? NOTHING : markup`<p class="stage ${told}">${member?.voter === false ? 'observer · ' : ''}${STAGE_WORDS[told]}</p>`}</div></li>`;
}

const NO_LINK_NEEDED = 'no link needed';

/** A peer's status in words. */
function statusWords({ status, lanes }: PeerFigure): string {
  if (status === 'stranger') return 'not a member';
  // A link that is up all the same changes nothing: elections leave some.
  const isSpare =
    lanes.length > 0 && lanes.every(({ state }) => state === 'idle' || state === 'up');
  return status === 'unknown' && isSpare ? NO_LINK_NEEDED : status;
}

/** Signs in the middle of a line, so that colour is never the only mark. */
const SIGNS: Partial<Record<LaneState, string>> = {
  stalled: '‖',
  missing: '✕',
  connecting: '…',
  closing: '–',
  unknown: '?',
};

/** A line with its port, its direction and what ails it. */
function drawLane(lane: Lane): Markup {
  const { label, direction, state, links } = lane;
  const sign = SIGNS[state];
  return markup`<li class="lane ${state} ${direction ?? ''}"><span>${label}${links.length > 1 ? ` ×${links.length}` : ''}<span class="unseen"> ${direction ?? ''} ${state}</span></span>
<span class="wire${sign === undefined ? '' : ' signed'}" aria-hidden="true">${sign === undefined ? NOTHING : markup`<b>${sign}</b>`}</span>
<span class="detail">${laneWords(lane)}</span></li>`;
}

/** What matters most about a line's links. */
function laneWords({ state, links }: Lane): string {
  switch (state) {
    case 'up': {
      const rttMs = longest(links.map(({ vitals }) => vitals?.rttMs));
      const heardMs = longest(links.map(({ vitals }) => vitals?.lastHeardMs));
      const trip = rttMs === null ? [] : [`${rttMs.toFixed(rttMs < 10 ? 1 : 0)} ms`];
      return [...trip, ...(heardMs === null ? [] : [`heard ${formatDuration(heardMs)} ago`])].join(
        ' · ',
      );
    }
    case 'stalled': {
      const stalledMs = longest(links.map((link) => link.stalledMs));
      const bytes = links.reduce((sum, { unackedBytes }) => sum + unackedBytes, 0);
      const since = stalledMs === null ? '' : ` ${formatDuration(stalledMs)}`;
      return `stalled${since}${bytes > 0 ? ` · ${size(bytes)}` : ''}`;
    }
    case 'idle':
      return 'idle, not needed';
    case 'hidden':
      return 'seen at the proxy';
    case 'unknown':
      return 'not known';
    default:
      return state;
  }
}

function longest(times: readonly (number | null | undefined)[]): number | null {
  const known = times.filter((ms) => typeof ms === 'number');
  return known.length === 0 ? null : Math.max(...known);
}

/** Needed links that do not work by what the members say together, those among other members too. */
function brokenLinks({ ensemble }: PageState, short: NameShortener): Markup {
  const broken = ensemble.links.filter(
    (link) =>
      link.need !== 'not-needed' &&
      ['missing', 'one-sided', 'troubled'].includes(getCombinedLinkStatus(link)),
  );
  if (!ensemble.asked || broken.length === 0) return NOTHING;
  return markup`<h3>Links that do not work</h3><ul class="broken-links">${broken
    .slice(0, MOST_PEERS)
    .map((link) => drawBroken(link, short))}</ul>`;
}

function drawBroken(link: EnsembleLink, short: NameShortener): Markup {
  const { between, role, sight, oneSided } = link;
  const [a, b] = between;
  const who = oneSided ? `: only ${short(sight[0] === 'up' ? a : b)} has it` : '';
  const sign = getCombinedLinkStatus(link);
  return markup`<li class="${sign}"><strong>${short(a)} – ${short(b)}</strong> ${role} ${sign}${who}</li>`;
}
