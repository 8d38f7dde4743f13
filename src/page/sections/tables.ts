import { formatDuration } from '../../common/util/pure/duration.ts';
import { renderOmittedItemsNote, renderStatusLabel, renderTable } from '../components.ts';
import { listDisplayedConnections } from '../displayed-connections.ts';
import { createMemberNameFormatter } from '../displayed-members.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { formatBytes, formatConnectionState, formatRtt } from '../text.ts';
import type { PageState } from '../view.ts';
import { buildDiagramPeers, describePeerStatus, selectPeersToDisplay } from './diagram-model.ts';

const MAX_PEERS = 32;
const MAX_CONNECTIONS = 48;

/** Renders the data of the connection diagram as tables, with full names and TCP statistics. */
export function renderPeerTables(state: PageState): Markup {
  return markup`${renderPeers(state)}${renderConnections(state)}`;
}

function renderPeers(state: PageState): Markup {
  const peers = buildDiagramPeers(state);
  if (peers.length === 0) return EMPTY_MARKUP;
  const rows = selectPeersToDisplay(peers, MAX_PEERS).map((peer) => {
    const { name, addresses, status, role, member } = peer;
    const probe = member?.rttMs == null ? member?.probe : formatRtt(member.rttMs);
    return [
      addresses.includes(name) ? (member?.shortName ?? name) : name,
      member ? renderStatusLabel(member.state) : '–',
      role || '–',
      renderStatusLabel(status, describePeerStatus(peer)),
      addresses.join(', ') || '–',
      state.ensemble.asked ? (probe ?? '–') : 'not queried',
    ];
  });
  const headers = ['Member', 'State', 'Role', 'Connection', 'Addresses', 'Sidecar response'];
  return markup`<h2>Peers</h2>${renderTable('Peers', headers, rows)}${renderOmittedItemsNote(peers.length - rows.length)}`;
}

function renderConnections(state: PageState): Markup {
  const links = listDisplayedConnections(state);
  if (links.length === 0) return EMPTY_MARKUP;
  const formatName = createMemberNameFormatter(state);
  const rows = links
    .toSorted((a, b) => Number(a.state === 'up') - Number(b.state === 'up'))
    .slice(0, MAX_CONNECTIONS)
    .map(({ vitals, stalledMs, ...link }) => [
      `${link.port} ${link.role}`,
      link.peer === null ? 'hidden by the proxy' : formatName(link.peer),
      link.direction,
      renderStatusLabel(
        link.state,
        stalledMs === null
          ? formatConnectionState(link.state)
          : `${link.state} for ${formatDuration(stalledMs)}`,
      ),
      formatBytes(link.unackedBytes),
      vitals?.lastHeardMs == null ? '–' : `${formatDuration(vitals.lastHeardMs)} ago`,
      vitals?.rttMs == null ? '–' : formatRtt(vitals.rttMs),
    ]);
  const headers = ['Port', 'Peer', 'Direction', 'State', 'Unacknowledged', 'Last received', 'RTT'];
  return markup`<h2>Connections</h2>${renderTable('Connections', headers, rows)}${renderOmittedItemsNote(links.length - rows.length)}`;
}
