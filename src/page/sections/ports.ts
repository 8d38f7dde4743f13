import { canReadSockets } from '../../agent/http/health.ts';
import type { PortReport, Report } from '../../common/model/report.ts';
import { renderStatusLabel, renderTable } from '../components.ts';
import { countStalledConnections, listDisplayedConnections } from '../displayed-connections.ts';
import { EMPTY_MARKUP, type Markup, type MarkupValue, markup } from '../markup.ts';
import { formatBytes } from '../text.ts';
import type { PageState } from '../view.ts';

const HEADERS = [
  'Port',
  'LISTEN',
  'ESTABLISHED',
  'Connections',
  'Stalled',
  'Accept queue',
  'Unread',
  'Unacknowledged',
  'Other sockets',
];

/** Renders the listener, connections and queues of each monitored port. */
export function renderPorts(state: PageState): Markup {
  if (!canReadSockets(state.report)) return EMPTY_MARKUP;
  const connections = listDisplayedConnections(state);
  const rows = selectActivePorts(state.report).map((port) =>
    buildRow(state, port, countStalledConnections(port, connections)),
  );
  return markup`<h2>Ports</h2>${renderTable('Sockets by port', HEADERS, rows)}
<p class="legend">LISTEN and ESTABLISHED count sockets, as <a href="metrics">quorum_probe_sockets</a> does. A connection within the pod, such as the sidecar's own session or one with a mesh proxy, has two sockets.</p>`;
}

/**
 * Selects the ports to display. If several ports serve the same purpose, such as a plaintext and a
 * TLS client port, the result contains those in use, or the first one if none is in use.
 */
function selectActivePorts({ ports }: Report): readonly PortReport[] {
  const isUsed = (port: PortReport) =>
    port.listener !== null || countSockets(port, 'listen') + countSockets(port, 'established') > 0;
  return ports.filter((port) => {
    const alternatives = ports.filter(({ role }) => role === port.role);
    return isUsed(port) || (!alternatives.some(isUsed) && alternatives[0] === port);
  });
}

function countSockets({ states }: PortReport, state: 'listen' | 'established'): number {
  return states[state] ?? 0;
}

function buildRow(state: PageState, port: PortReport, stalled: number): readonly MarkupValue[] {
  const { report } = state;
  const { listener, unreadBytes, unackedBytes } = port;
  const isStrict = report.asked.envoy?.ports.some(
    (proxied) => proxied.port === port.port && proxied.mtls === 'strict',
  );
  // A busy server always has some queued data, so a queue is highlighted only if the `queues`
  // health check does not pass.
  const queueStatus = report.checks.find(({ name }) => name === 'queues')?.status ?? 'pass';
  const renderQueue = (length: number, label: string | number) =>
    length > 0 && queueStatus !== 'pass' ? renderStatusLabel(queueStatus, label) : label;
  const otherStates = Object.entries(port.states)
    .filter(([name, count]) => count > 0 && name !== 'listen' && name !== 'established')
    .map(([name, count]) => `${count} ${name.toUpperCase()}`);
  return [
    markup`${port.port}<small>${port.role}${isStrict ? ', mTLS' : ''}</small>`,
    markup`<strong>${countSockets(port, 'listen')}</strong> ${renderListener(state, port)}`,
    markup`<strong>${countSockets(port, 'established')}</strong>`,
    renderConnections(state, port),
    stalled > 0 ? renderStatusLabel('stalled', stalled) : 0,
    listener === null ? '–' : renderQueue(listener.acceptQueue, listener.acceptQueue),
    renderQueue(unreadBytes, formatBytes(unreadBytes)),
    formatBytes(unackedBytes),
    otherStates.join(', ') || '–',
  ];
}

const BINDINGS = {
  wildcard: 'all addresses',
  pod: 'pod address',
  loopback: 'loopback only',
} as const;

function renderListener(
  { report, profile }: PageState,
  { listener, role, port }: PortReport,
): Markup {
  const status = report.checks.find(({ name }) => name === `${role}-port`)?.status ?? 'pass';
  if (listener !== null) {
    const endpoints = listener.addresses.map(
      (address) => `${address.includes(':') ? `[${address}]` : address}:${port}`,
    );
    return markup`${renderStatusLabel(status, endpoints.join(' '))}<small>${BINDINGS[listener.reach]}</small>`;
  }
  if (status === 'fail' || status === 'warn') return renderStatusLabel(status, 'not listening');
  const isLeaderOnly = profile.ports.some(
    (spec) => spec.role === role && spec.listens === 'leader',
  );
  return markup`not listening${isLeaderOnly ? markup`<small>only the leader listens</small>` : EMPTY_MARKUP}`;
}

function renderConnections(
  { report, profile }: PageState,
  { role, links: { inbound, outbound, expected } }: PortReport,
): Markup {
  // The matrix and the graph also require these connections only of a member that looks for a leader.
  const isOptional =
    expected !== null &&
    report.role !== 'looking' &&
    profile.ports.some(
      (spec) => spec.role === role && spec.links.kind === 'pairwise' && spec.mayBeIdleCut,
    );
  const expectation = expected === null || isOptional ? '' : ` of ${expected} expected`;
  const mayIncludeSidecar = inbound > 0 && report.asked.server && profile.status?.port === role;
  const notes = [
    `${inbound} in, ${outbound} out`,
    isOptional && 'needed only in an election',
    mayIncludeSidecar && "may include the sidecar's",
  ].flatMap((note) => (note ? markup`<small>${note}</small>` : []));
  return markup`${inbound + outbound}${expectation}${notes}`;
}
