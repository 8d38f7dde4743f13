import type { NameShortener } from '../../common/model/member-names.ts';
import { formatRole } from '../../common/model/vocabulary.ts';
import { formatDuration } from '../../common/util/pure/duration.ts';
import { renderOmittedItemsNote } from '../components.ts';
import { isConnectionFault } from '../displayed-connections.ts';
import { createMemberNameFormatter } from '../displayed-members.ts';
import { LEADER_ICON } from '../icons.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { formatBytes, formatConnectionState, formatRtt, getDisplayStatus } from '../text.ts';
import { MAX_DISPLAYED_MEMBERS } from '../timeline.ts';
import type { PageState } from '../view.ts';
import {
  buildDiagramPeers,
  type DiagramConnectionLine,
  type DiagramConnectionState,
  type DiagramPeer,
  describePeerStatus,
  isPeerConnectionOptional,
  selectPeersToDisplay,
} from './diagram-model.ts';

/**
 * Renders this member, its peers and a line for each kind of connection between them. The diagram
 * uses HTML instead of SVG, so that the browser wraps long names at any width.
 */
export function renderConnectionDiagram(state: PageState): Markup {
  const { report } = state;
  const peers = buildDiagramPeers(state);
  if (peers.length === 0) return markup`<p class="muted">No peer is configured or connected.</p>`;
  const formatName = createMemberNameFormatter(state);
  const { kind } = report.mesh;
  return markup`<div class="diagram">
<div class="box member ${getDisplayStatus(report)}"><p class="address">this member</p>
<p class="name">${report.role === 'leader' ? LEADER_ICON : EMPTY_MARKUP}${formatName(report.member.name)}</p>
<p class="address">${report.member.addresses.join(', ')}</p><p class="status">${formatRole(report.role)}</p></div>
${kind === 'none' || kind === 'unknown' ? EMPTY_MARKUP : markup`<p class="proxy">${kind} proxy</p>`}
<ul class="peers">${selectPeersToDisplay(peers, MAX_DISPLAYED_MEMBERS).map((peer) => drawPeer(peer, formatName))}</ul></div>
${renderOmittedItemsNote(peers.length - MAX_DISPLAYED_MEMBERS)}`;
}

function drawPeer(peer: DiagramPeer, formatName: NameShortener): Markup {
  const { name, addresses, role, lines } = peer;
  const { tone, label } = describePeerBox(peer);
  return markup`<li class="peer ${tone}"><ul>${lines.map(drawLine)}</ul>
<div class="box"><p class="name" title="${name}">${role === 'leader' ? LEADER_ICON : EMPTY_MARKUP}${formatName(name)}</p>
<p class="address">${addresses.filter((address) => address !== formatName(name)).join(', ')}</p>
<p class="status">${role === '' ? '' : `${role} · `}${label}</p></div></li>`;
}

/**
 * Chooses the colour and the label of a peer's box. Either end can cause a connection to fail, so
 * the box shows the peer's own state if it is known, and the lines show the connection's fault.
 */
function describePeerBox(peer: DiagramPeer): { readonly tone: string; readonly label: string } {
  const { status, member } = peer;
  if (member?.isFaulty) return { tone: member.state, label: member.state };
  if (member?.state === 'working') {
    if (status === 'missing') return { tone: 'working', label: 'working · connection missing' };
    if (isConnectionFault(status) || status === 'connecting')
      return { tone: 'working', label: 'working' };
  }
  const label = describePeerStatus(peer);
  if (isConnectionFault(status)) return { tone: 'unknown', label };
  return { tone: isPeerConnectionOptional(peer) ? 'optional' : status, label };
}

/**
 * The symbol that the diagram draws on a connection in each state, so that readers do not have to
 * rely on colour.
 */
const LINE_SYMBOLS: Partial<Record<DiagramConnectionState, string>> = {
  stalled: '‖',
  troubled: '!',
  'one-sided': '◐',
  missing: '✕',
  connecting: '…',
  closing: '–',
  unknown: '?',
};

function drawLine(line: DiagramConnectionLine): Markup {
  const { label, direction, state, links } = line;
  const symbol = LINE_SYMBOLS[state];
  return markup`<li class="line ${state} ${direction ?? ''}"><span>${label}${links.length > 1 ? ` ×${links.length}` : ''}<span class="sr-only"> ${direction ?? ''} ${formatConnectionState(state)}</span></span>
<span class="wire" aria-hidden="true">${symbol === undefined ? EMPTY_MARKUP : markup`<b>${symbol}</b>`}</span>
<span class="detail">${describeLine(line)}</span></li>`;
}

function describeLine({ state, links }: DiagramConnectionLine): string {
  switch (state) {
    case 'up': {
      const rttMs = findMax(links.map(({ vitals }) => vitals?.rttMs));
      const idleMs = findMax(links.map(({ vitals }) => vitals?.lastHeardMs));
      return [
        rttMs !== null && formatRtt(rttMs),
        idleMs !== null && `data ${formatDuration(idleMs)} ago`,
      ]
        .filter(Boolean)
        .join(' · ');
    }
    case 'stalled': {
      const stalledMs = findMax(links.map((link) => link.stalledMs));
      const bytes = links.reduce((sum, { unackedBytes }) => sum + unackedBytes, 0);
      const duration = stalledMs === null ? '' : ` ${formatDuration(stalledMs)}`;
      return `stalled${duration}${bytes > 0 ? ` · ${formatBytes(bytes)}` : ''}`;
    }
    case 'idle':
      return 'not connected';
    case 'hidden':
      return 'connected via the proxy';
    default:
      return formatConnectionState(state);
  }
}

function findMax(values: readonly (number | null | undefined)[]): number | null {
  const known = values.filter((value) => typeof value === 'number');
  return known.length === 0 ? null : Math.max(...known);
}
