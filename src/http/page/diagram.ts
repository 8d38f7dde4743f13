import { type EnsembleLink, getCombinedLinkStatus } from '../../model/ensemble.ts';
import { formatDuration, type NameShortener } from '../../model/format.ts';
import { isPeerPort } from '../../model/profile.ts';
import type { CheckStatus, PortReport, Report } from '../../model/report.ts';
import { formatRole } from '../../model/vocabulary.ts';
import {
  buildDiagramPeers,
  type DiagramLine,
  type DiagramPeer,
  type LineState,
} from './diagram-model.ts';
import { EMPTY_MARKUP, LEADER_ICON, type Markup, markup } from './markup.ts';
import { createNameFormatter, formatBytes, getTone } from './text.ts';
import { STAGE_WORDS, standingOf } from './timeline.ts';
import type { PageState } from './view.ts';

/** Peers that are drawn, and other lines of a list. */
const MAX_PEERS = 15;

/**
 * This member with its ports, its peers, and between them a line for each kind of link. Boxes of text that the
 * browser lays out, so that names of any length fit every width.
 */
export function renderDiagram(state: PageState): Markup {
  const all = buildDiagramPeers(state);
  const shown = all.length > MAX_PEERS ? sortWorstFirst(all).slice(0, MAX_PEERS) : all;
  const short = createNameFormatter(state);
  return markup`<h2>This member and its links</h2>
<div class="picture">
${drawMember(state, short)}
${drawProxy(state.report)}
<ul class="peers">${shown.map((peer) => drawPeer(state, peer, short))}</ul>
</div>
${all.length === 0 ? markup`<p class="quiet">No peer is configured and none is linked.</p>` : EMPTY_MARKUP}
${shown.length < all.length ? markup`<p class="quiet">${all.length - shown.length} more in the <a href="api/v1/report">report</a>.</p>` : EMPTY_MARKUP}
${brokenLinks(state, short)}
${state.ensemble.asked ? markup`<p class="quiet">Another member's page: <code>kubectl port-forward pod/NAME :${state.probePort}</code></p>` : EMPTY_MARKUP}`;
}

function sortWorstFirst(peers: readonly DiagramPeer[]): readonly DiagramPeer[] {
  const rank = { missing: 0, stalled: 1, connecting: 2, stranger: 3, unknown: 4, linked: 5 };
  return peers.toSorted((a, b) => rank[a.status] - rank[b.status]);
}

function drawProxy({ mesh }: Report): Markup {
  if (mesh.kind === 'none' || mesh.kind === 'unknown') return EMPTY_MARKUP;
  const delivery = mesh.inbound === 'unknown' ? '' : ` · ${mesh.inbound} inbound`;
  return markup`<p class="proxy">${mesh.kind} proxy${delivery}</p>`;
}

/** This member: name, role, what the server says of itself, and each port with its listener and its load. */
function drawMember(state: PageState, short: NameShortener): Markup {
  const { report } = state;
  const { mode = null, version = null } = report.asked.srvr ?? {};
  const word = [mode, version].filter((one) => one !== null).join(', ');
  return markup`<div class="member ${getTone(report)}"><p class="tag">this member</p>
<p class="name">${short(report.member.name)}</p>
<p class="role">${report.role === 'leader' ? LEADER_ICON : EMPTY_MARKUP}${formatRole(report.role)}</p>
${word === '' ? EMPTY_MARKUP : markup`<p class="tag">the server says: ${word}</p>`}
<ul class="ports">${selectActivePorts(report).map((port) => drawPort(state, port))}</ul></div>`;
}

/** Where any of several ports serves a role, those that listen, or the first of them all. */
function selectActivePorts({ ports }: Report): readonly PortReport[] {
  return ports.filter((port) => {
    const same = ports.filter(({ role }) => role === port.role);
    return port.listener !== null || (same.every((p) => p.listener === null) && same[0] === port);
  });
}

function drawPort(state: PageState, port: PortReport): Markup {
  const isStrict = state.report.asked.envoy?.ports.some(
    (asked) => asked.port === port.port && asked.mtls === 'strict',
  );
  const lock = isStrict ? markup` <span class="lock">mTLS</span>` : EMPTY_MARKUP;
  return markup`<li class="port ${getPortStatus(state, port)}${port.listener ? ' open' : ''}"><strong>${port.role} ${port.port}</strong>${lock}<br>${describePort(state, port)}</li>`;
}

/** The port's own check where there is one; queues that count show here, and a port that need not be open is quiet. */
function getPortStatus({ report }: PageState, port: PortReport): CheckStatus | 'quiet' {
  const statusOf = (check: string) => report.checks.find(({ name }) => name === check)?.status;
  const own = statusOf(`${port.role}-port`);
  if (!port.listener && own !== 'fail') return 'quiet';
  const queues = statusOf('queues');
  const waits = (port.listener?.acceptQueue ?? 0) > 0 || port.unreadBytes > 0;
  if (waits && queues !== undefined && queues !== 'pass' && own !== 'fail') return queues;
  return own ?? 'unknown';
}

/** What matters most about a port: a queue first, then the listener and its links. */
function describePort({ report, profile }: PageState, port: PortReport): string {
  const waiting = port.listener?.acceptQueue ?? 0;
  const queues = [
    waiting > 0 ? `${waiting} not accepted` : '',
    port.unreadBytes > 0 ? `${formatBytes(port.unreadBytes)} unread` : '',
  ].filter(Boolean);
  const spec = profile.ports.find(({ role }) => role === port.role);
  const leadersOnly = !port.listener && spec?.listens === 'leader' && report.role !== 'leader';
  const listener = leadersOnly ? 'only the leader listens' : describeListener(port);
  const { inbound, outbound } = port.links;
  const came = spec !== undefined && !isPeerPort(spec) ? 'connected' : 'in';
  const links = [inbound > 0 ? `${inbound} ${came}` : '', outbound > 0 ? `${outbound} out` : ''];
  return [...(queues.length > 0 ? queues : [listener]), ...links].filter(Boolean).join(' · ');
}

/** Where a port listens. */
function describeListener({ listener }: PortReport): string {
  if (listener === null) return 'not listening';
  if (listener.reach === 'wildcard') return 'on all addresses';
  return listener.reach === 'pod' ? 'on the pod address' : 'on loopback only';
}

/** A peer with the lines that lead to it, and what its own probe says where that is asked. */
function drawPeer({ report, ensemble }: PageState, peer: DiagramPeer, short: NameShortener): Markup {
  const { name, addresses, status, role, lines } = peer;
  const words = describePeerStatus(peer);
  const member = ensemble.members.find((one) => one.name === name);
  const others = addresses.filter((address) => address !== short(name)).join(', ');
  const told = ensemble.asked && member ? standingOf(member, report).stage : null;
  return markup`<li class="peer ${status}${words === NO_LINK_NEEDED ? ' spare' : ''}">
<ul class="lanes">${lines.map(drawLine)}</ul>
<div class="box"><p class="name" title="${name}">${role === 'leader' ? LEADER_ICON : EMPTY_MARKUP}${short(name)}</p>
${others === '' ? EMPTY_MARKUP : markup`<p class="address">${others}</p>`}
<p class="status">${role === 'unknown' || role === 'absent' ? '' : `${formatRole(role)} · `}${words}</p>${told === null ? EMPTY_MARKUP : markup`<p class="stage ${told}">${member?.voter === false ? 'observer · ' : ''}${STAGE_WORDS[told]}</p>`}</div></li>`;
}

const NO_LINK_NEEDED = 'no link needed';

/** A peer's status in words. */
function describePeerStatus({ status, lines }: DiagramPeer): string {
  if (status === 'stranger') return 'not a member';
  // A link that is up all the same changes nothing: elections leave some.
  const isSpare =
    lines.length > 0 && lines.every(({ state }) => state === 'idle' || state === 'up');
  return status === 'unknown' && isSpare ? NO_LINK_NEEDED : status;
}

/** Signs in the middle of a line, so that colour is never the only mark. */
const LINE_SYMBOLS: Partial<Record<LineState, string>> = {
  stalled: '‖',
  missing: '✕',
  connecting: '…',
  closing: '–',
  unknown: '?',
};

/** A line with its port, its direction and what ails it. */
function drawLine(line: DiagramLine): Markup {
  const { label, direction, state, links } = line;
  const sign = LINE_SYMBOLS[state];
  return markup`<li class="lane ${state} ${direction ?? ''}"><span>${label}${links.length > 1 ? ` ×${links.length}` : ''}<span class="unseen"> ${direction ?? ''} ${state}</span></span>
<span class="wire${sign === undefined ? '' : ' signed'}" aria-hidden="true">${sign === undefined ? EMPTY_MARKUP : markup`<b>${sign}</b>`}</span>
<span class="detail">${describeLine(line)}</span></li>`;
}

/** What matters most about a line's links. */
function describeLine({ state, links }: DiagramLine): string {
  switch (state) {
    case 'up': {
      const rttMs = findMax(links.map(({ vitals }) => vitals?.rttMs));
      const heardMs = findMax(links.map(({ vitals }) => vitals?.lastHeardMs));
      const trip = rttMs === null ? [] : [`${rttMs.toFixed(rttMs < 10 ? 1 : 0)} ms`];
      return [...trip, ...(heardMs === null ? [] : [`heard ${formatDuration(heardMs)} ago`])].join(
        ' · ',
      );
    }
    case 'stalled': {
      const stalledMs = findMax(links.map((link) => link.stalledMs));
      const bytes = links.reduce((sum, { unackedBytes }) => sum + unackedBytes, 0);
      const since = stalledMs === null ? '' : ` ${formatDuration(stalledMs)}`;
      return `stalled${since}${bytes > 0 ? ` · ${formatBytes(bytes)}` : ''}`;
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

function findMax(times: readonly (number | null | undefined)[]): number | null {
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
  if (!ensemble.asked || broken.length === 0) return EMPTY_MARKUP;
  return markup`<h3>Links that do not work</h3><ul class="broken-links">${broken
    .slice(0, MAX_PEERS)
    .map((link) => drawBroken(link, short))}</ul>`;
}

function drawBroken(link: EnsembleLink, short: NameShortener): Markup {
  const { between, role, sight, oneSided } = link;
  const [a, b] = between;
  const who = oneSided ? `: only ${short(sight[0] === 'up' ? a : b)} has it` : '';
  const sign = getCombinedLinkStatus(link);
  return markup`<li class="${sign}"><strong>${short(a)} – ${short(b)}</strong> ${role} ${sign}${who}</li>`;
}
