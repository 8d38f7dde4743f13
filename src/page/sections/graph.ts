import { type EnsembleTopology, getCombinedLinkStatus } from '../../common/model/ensemble.ts';
import { renderOmittedItemsNote } from '../components.ts';
import { buildDisplayedTopology } from '../displayed-connections.ts';
import { type DisplayedMember, listDisplayedMembers } from '../displayed-members.ts';
import { LEADER_ICON } from '../icons.ts';
import { EMPTY_MARKUP, type Markup, markup } from '../markup.ts';
import { CONNECTION_STATUS_LABELS, FAULTY_CONNECTION_STATUSES } from '../text.ts';
import type { PageState } from '../view.ts';

const MAX_NODES = 9;
/**
 * The width of the SVG graph in pixels. It matches a phone's screen, so that the text stays
 * readable there.
 */
const WIDTH = 360;
const NODE_HEIGHT = 44;
/** The top margin of the graph in pixels, which leaves room for the "this member" label. */
const MARGIN = 18;
const CHAR_WIDTH = 9;

/** The meaning of each style of line. `troubled` also stands for `one-sided`, which looks the same. */
const LEGEND = [
  ['linked', 'connected'],
  ['optional', 'connected, not needed now'],
  ['troubled', 'not working properly'],
  ['missing', 'missing'],
] as const;

interface GraphNode {
  readonly member: DisplayedMember;
  readonly x: number;
  readonly y: number;
}

/** Draws the members on an ellipse, with one edge for each pair that has or needs a connection. */
export function drawEnsembleGraph(state: PageState): Markup {
  const members = listDisplayedMembers(state, MAX_NODES);
  if (members.length < 2) return EMPTY_MARKUP;
  const isCompact = members.length > 4;
  const nodeWidth = isCompact ? 84 : 136;
  const radiusY = 30 + 15 * members.length;
  const nodes = members.map((member, i): GraphNode => {
    const angle = (2 * Math.PI * i) / members.length;
    return {
      member,
      x: Math.round(WIDTH / 2 + ((WIDTH - nodeWidth) / 2 - 2) * Math.sin(angle)),
      y: Math.round(MARGIN + NODE_HEIGHT / 2 + radiusY * (1 - Math.cos(angle))),
    };
  });
  const height = Math.max(...nodes.map(({ y }) => y)) + NODE_HEIGHT / 2 + 2;
  const topology = buildDisplayedTopology(state);
  const edges = nodes.flatMap((from, i) =>
    nodes.slice(i + 1).map((to) => drawEdge(topology, from, to)),
  );
  const description = members
    .map((member) => `${member.shortName}: ${describeMember(member)}`)
    .join('; ');
  return markup`<svg class="graph" role="img" aria-label="${description}" viewBox="0 0 ${WIDTH} ${height}">
${edges}${nodes.map((node) => drawNode(node, nodeWidth, isCompact))}</svg>
${renderLegend()}
${renderOmittedItemsNote(state.ensemble.members.length - members.length)}`;
}

function renderLegend(): Markup {
  const items = LEGEND.map(
    ([tone, label]) =>
      markup`<span><svg class="swatch" viewBox="0 0 20 18" aria-hidden="true"><path class="stroke ${tone}" d="M0 9H20"/></svg>${label}</span> `,
  );
  return markup`<p class="legend">${items}<span>${LEADER_ICON}leader</span></p>`;
}

/**
 * Draws the line between two members, styled by the worst status among the connections that they
 * require. If the members have only optional connections, the line is thin.
 */
function drawEdge(view: EnsembleTopology, from: GraphNode, to: GraphNode): Markup {
  const links = view.links.filter(
    ({ between }) => between.includes(from.member.name) && between.includes(to.member.name),
  );
  const required = links.filter(({ need }) => need !== 'not-needed').map(getCombinedLinkStatus);
  const fault = FAULTY_CONNECTION_STATUSES.find((status) => required.includes(status));
  if (fault === undefined && !links.map(getCombinedLinkStatus).includes('linked'))
    return EMPTY_MARKUP;
  const tone = fault ?? (required.includes('linked') ? 'linked' : 'optional');
  const title = links
    .map((link) => `${link.role} port: ${CONNECTION_STATUS_LABELS[getCombinedLinkStatus(link)]}`)
    .join(', ');
  const badge =
    fault === undefined
      ? EMPTY_MARKUP
      : markup`<g transform="translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2})"><circle r="8"/><text y="4">${fault === 'missing' ? '✕' : '!'}</text></g>`;
  return markup`<g class="edge ${tone}"><title>${title}</title><path class="stroke ${tone}" d="M${from.x} ${from.y}L${to.x} ${to.y}"/>${badge}</g>`;
}

function drawNode({ member, x, y }: GraphNode, width: number, isCompact: boolean): Markup {
  const { name, shortName, state, self, isLeader } = member;
  const maxChars = Math.floor(width / CHAR_WIDTH) - (isLeader ? 2 : 0);
  // Truncate a long pod name at the start, because the StatefulSet ordinal at the end distinguishes
  // the members.
  const label = shortName.length > maxChars ? `…${shortName.slice(2 - maxChars)}` : shortName;
  return markup`<g class="node ${state}${self ? ' self' : ''}" transform="translate(${x} ${y})"><title>${name}</title>
<rect x="${-width / 2}" y="${-NODE_HEIGHT / 2}" width="${width}" height="${NODE_HEIGHT}" rx="8"/>
<text class="name" y="-3">${isLeader ? markup`<tspan>★</tspan> ` : EMPTY_MARKUP}${label}</text>
<text y="13">${isCompact ? state : describeMember(member)}</text>
${self ? markup`<text class="tag" y="${-NODE_HEIGHT / 2 - 6}">this member</text>` : EMPTY_MARKUP}</g>`;
}

function describeMember({ roleLabel, state }: DisplayedMember): string {
  return roleLabel === '' ? state : `${roleLabel} · ${state}`;
}
