import {
  getCombinedLinkStatus,
  getLinkStatus,
  type LinkStatus,
  type MemberPairConnection,
} from '../../common/model/ensemble.ts';
import type { NameShortener } from '../../common/model/member-names.ts';
import { renderOmittedItemsNote, renderStatusLabel, renderTable } from '../components.ts';
import { buildDisplayedTopology, getDisplayedPairStatus } from '../displayed-connections.ts';
import { createMemberNameFormatter, listDisplayedMembers } from '../displayed-members.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { renderMemberPageAccess } from '../pod-commands.ts';
import { CONNECTION_STATUS_LABELS, FAULTY_CONNECTION_STATUSES } from '../text.ts';
import { MAX_DISPLAYED_MEMBERS } from '../timeline.ts';
import type { PageState } from '../view.ts';

const SYMBOLS = new Map<LinkStatus, string>([
  ['linked', '●'],
  ['one-sided', '◐'],
  ['troubled', '◌'],
  ['missing', '✕'],
  ['not-needed', '–'],
  ['unknown', '?'],
]);

/**
 * Renders a table of the status of each member's connections to every other member. The
 * table appears only if this sidecar queries the other sidecars (`--ask peers`).
 */
export function renderConnectivityMatrix(state: PageState): Markup {
  if (!state.ensemble.asked) return EMPTY_MARKUP;
  const ensemble = buildDisplayedTopology(state);
  const members = listDisplayedMembers(state, MAX_DISPLAYED_MEMBERS);
  const renderCell = (from: string, to: string) =>
    ensemble.roles.map((role) => {
      const status = getDisplayedPairStatus(ensemble, role, from, to);
      const source =
        status === getLinkStatus(ensemble, role, from, to) ? '' : ' (reported by the other end)';
      return markup`<b class="${status}" role="img" title="${role}: ${CONNECTION_STATUS_LABELS[status]}${source}">${SYMBOLS.get(status) ?? ''}</b>`;
    });
  const rows = members.map((from) => [
    from.shortName,
    ...members.map((to) => (to === from ? '' : renderCell(from.name, to.name))),
  ]);
  const legend = [...SYMBOLS].map(
    ([status, symbol]) =>
      markup`<span>${renderStatusLabel(status, symbol)} ${CONNECTION_STATUS_LABELS[status]}</span> `,
  );
  const commands = renderMemberPageAccess(
    members.filter(({ self }) => !self),
    state.probePort,
  );
  return markup`<div class="matrix">${renderTable('Connections between members', ['Seen by', ...members.map(({ shortName }) => shortName)], rows)}</div>
<p class="legend">Each cell has one symbol per port: ${ensemble.roles.join(', ')}.<br>${legend}</p>
${renderOmittedItemsNote(ensemble.members.length - members.length)}
${renderFaultyLinks(state, ensemble.links)}
${commands.length === 0 ? EMPTY_MARKUP : markup`<details id="pages" ${commands.length <= 4 ? 'open' : ''}><summary>Open another member's page</summary>${commands}</details>`}`;
}

function renderFaultyLinks(state: PageState, links: readonly MemberPairConnection[]): Markup {
  const formatName = createMemberNameFormatter(state);
  const items = links
    .filter(
      (link) =>
        link.need !== 'not-needed' &&
        FAULTY_CONNECTION_STATUSES.includes(getCombinedLinkStatus(link)),
    )
    .slice(0, MAX_DISPLAYED_MEMBERS)
    .map((link) => renderFaultyLink(link, formatName));
  return items.length === 0 ? EMPTY_MARKUP : markup`<ul class="faulty-links">${items}</ul>`;
}

function renderFaultyLink(link: MemberPairConnection, formatName: NameShortener): Markup {
  const [a = '', b = ''] = link.between.map(formatName);
  const status = getCombinedLinkStatus(link);
  const problem = link.oneSided
    ? `seen only by ${link.sight[0] === 'up' ? a : b}`
    : CONNECTION_STATUS_LABELS[status];
  return markup`<li>${renderStatusLabel(status, `${a} – ${b}`)}: the connection on the ${link.role} port is ${problem}.</li>`;
}
