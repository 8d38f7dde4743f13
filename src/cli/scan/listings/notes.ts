import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../agent/connections/mesh.ts';
import { isPeerPort, type Profile } from '../../../common/model/profile.ts';
import type { SocketListingSummary } from '../../../common/model/report.ts';
import type { SocketScanCompleteness } from '../../../common/model/socket.ts';
import { findMostFrequent } from '../../../common/util/pure/collections.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { IncompleteOutputReason } from './contradictions.ts';
import type { SocketListCompleteness } from './coverage.ts';
import { type SocketToolName, SUPPORTED_FORMATS } from './formats.ts';
import { findClientPortsMovedToNextPort, findPortForwarders } from './host-setups.ts';
import type { HostSocketList } from './hosts.ts';
import { groupServerPortsByPurpose } from './port-groups.ts';
import { parseTcpStateName } from './row.ts';
import { hasSocketRows } from './section.ts';

const FIRST_UNPRIVILEGED_PORT = 1024;

/**
 * Builds the part of a scan report that describes the pasted input: how many sockets were parsed,
 * what the input leaves out, and which command would print the rest. `otherProfiles` names the systems
 * that the host may run instead of the monitored one.
 */
export function buildInputCompletenessReport(
  host: HostSocketList,
  { coverage, gaps, filtered }: SocketListCompleteness,
  profile: Profile,
  probePort: number,
  otherProfiles: readonly string[],
): SocketListingSummary {
  const unread = host.sections.flatMap((section) => section.unread);
  const tools = [...new Set(host.sections.flatMap((section) => [...section.tools]))];
  const ports = groupServerPortsByPurpose(profile).all;
  const usesNoProfilePort = !host.sockets.some(
    ({ local, remote }) => ports.includes(local.port) || ports.includes(remote.port),
  );
  const isMissing =
    gaps.size > 0 || (usesNoProfilePort && otherProfiles.length === 0 && coverage.kind !== 'whole');
  const run = isMissing ? suggestCommand(tools, gaps) : null;
  const isAssumed = coverage.kind === 'listing' && coverage.basis === 'assumed' && gaps.size === 0;
  const notes = [
    host.earlier > 0 &&
      'The input lists the sockets of this host more than once. Only the last output is evaluated.',
    otherProfiles.length > 0 &&
      `No parsed row belongs to a server of ${profile.name} (ports ${formatList(ports)}), but the listening ports are those of ${otherProfiles.join(' or ')}. To evaluate that system, add ${otherProfiles.map((name) => `--profile ${name}`).join(' or ')}.`,
    ...describeIncompleteOutput(host, gaps, profile, filtered),
    // A row that could not be parsed may be on one of the ports.
    usesNoProfilePort &&
      otherProfiles.length === 0 &&
      unread.length === 0 &&
      describeUnmatchedPorts(host, profile, probePort),
    isAssumed &&
      otherProfiles.length === 0 &&
      `The input does not show which command produced it, so quorum-probe assumes that it includes every socket on ports ${formatList(ports)}.`,
    ...quoteUnreadAttempts(unread),
    run !== null &&
      `For a complete result, run \`${run}\` on the server's host and pass all of its output to scan --input. For a pod, run \`kubectl exec POD -- cat /proc/net/tcp /proc/net/tcp6 | quorum-probe scan --input -\`.`,
  ];
  return {
    rows: host.sockets.length + host.duplicates,
    unread: unread.length,
    formats: tools.map((tool) => SUPPORTED_FORMATS[tool].name),
    ...serializeCoverage(coverage),
    notes: notes.filter((note) => note !== false),
    run,
  };
}

/**
 * Builds the warning that no socket in the input uses a port of the monitored system. The warning
 * suggests passing the input's most frequent port to `--ports`.
 */
function describeUnmatchedPorts(
  { sockets }: HostSocketList,
  profile: Profile,
  probePort: number,
): string {
  // Do not suggest the ports of the quorum-probe sidecar, a mesh proxy or system services such as
  // SSH. They stay open while the monitored server is down and could be mistaken for its ports.
  const unrelated = [probePort, ...MESH_REDIRECT_PORTS, ...MESH_DETECTION_PORTS];
  const isCandidate = (port: number) =>
    port >= FIRST_UNPRIVILEGED_PORT && !unrelated.includes(port);
  const ports = sockets
    .filter(({ local, remote }) => isCandidate(local.port) && isCandidate(remote.port))
    .flatMap(({ local, remote }) => [...new Set([local.port, remote.port])]);
  const [shared, another] = findMostFrequent(ports);
  const role = profile.ports.find(isPeerPort)?.role ?? 'ROLE';
  const port = another === undefined ? 'PORT' : shared;
  const own = formatList(groupServerPortsByPurpose(profile).all);
  return `No row is on a port of ${profile.name} (${own}), so the input shows none of its sockets. If the servers use non-default ports, specify them, for example with --ports ${role}=${port}. If they run another system, specify it with --profile.`;
}

function serializeCoverage(
  coverage: SocketScanCompleteness,
): Pick<SocketListingSummary, 'listeners' | 'connections' | 'basis'> {
  if (coverage.kind !== 'listing') {
    return { listeners: 'every-port', connections: 'every-port', basis: 'stated' };
  }
  const { listeners, connections, basis } = coverage;
  const plain = (extent: typeof listeners): SocketListingSummary['listeners'] =>
    extent === 'every-port' ? extent : [...extent].sort((a, b) => a - b);
  return { listeners: plain(listeners), connections: plain(connections), basis };
}

function suggestCommand(
  tools: readonly SocketToolName[],
  gaps: ReadonlySet<IncompleteOutputReason>,
): string {
  const tool = tools[0] ?? 'netstat';
  const { run } = SUPPORTED_FORMATS[tool];
  return tool === 'netstat' && gaps.has('truncated') ? `${run}W` : run;
}

function describeIncompleteOutput(
  host: HostSocketList,
  gaps: ReadonlySet<IncompleteOutputReason>,
  profile: Profile,
  filtered: readonly number[],
): string[] {
  const { sections } = host;
  const rows = sections.flatMap(({ sockets, unread }) => [...sockets, ...unread]).length;
  const named = sections.reduce((sum, { namedRows }) => sum + namedRows, 0);
  const unread = sections
    .flatMap((section) => section.unread)
    .filter(({ reason }) => reason !== 'name');
  const commands = sections
    .filter(hasSocketRows)
    .flatMap(({ command }) => (command === null ? [] : [`\`${command.text}\``]));
  const by = commands.length === 0 ? '' : ` by ${[...new Set(commands)].join(' and ')}`;
  const messages: Readonly<Record<IncompleteOutputReason, string>> = {
    'no-listeners': `No listeners (LISTEN sockets) were printed${by}, so quorum-probe cannot tell which ports are open.`,
    'no-connections': `Only listeners (LISTEN sockets) were printed${by}, so quorum-probe cannot tell whether this member is connected to its peers.`,
    filtered: `The socket list was filtered${by}: ${describeFilteredPorts(profile, filtered)}`,
    'filter-unknown': `The socket list was filtered${by} in a way that quorum-probe cannot interpret, so sockets that are missing from the input may still exist.`,
    'some-processes': `Only the sockets of some processes were listed${by}, and none of those processes listens on a port of ${profile.name}. The server's process may be missing from the input.`,
    'one-family': `Only IPv4 or only IPv6 sockets were listed${by}, and the server's listening sockets are not among them. The server may use the other IP version.`,
    names: `${named} of ${rows} rows contain names of hosts or services instead of numeric addresses and ports. Run netstat or ss with -n, or lsof with -nP.`,
    truncated:
      'IP addresses in the input may be truncated, so quorum-probe cannot identify the peers. Use netstat -W or ss to print full addresses.',
    unread: `${unread.length} of ${rows} socket lines could not be parsed. The first such line is: ${unread[0]?.text ?? ''}`,
    contradicted:
      'The socket listing is incomplete, so sockets that are missing from the input may still exist. The input shows at least one of these inconsistencies: an inbound connection without a listening socket, only one end of a local connection, a connected member without a client port, or fewer peer connections than the server always opens.',
    omitted:
      'The input indicates that lines were omitted, for example with "...", so sockets that are missing from the input may still exist.',
    forwarded: `The ports of ${profile.name} are owned by ${formatList(findPortForwarders(host.sockets, groupServerPortsByPurpose(profile)))}, which only forwards connections. List the sockets in the container or on the host where the server runs.`,
    'possibly-non-voting':
      'This host may be a non-voting member, because it connects to the port of the voting members but does not listen on that port itself. List all members with --members and the non-voting members with --observers.',
    'shifted-client-port': `The expected client port is closed, but the server listens on the next port after ${formatList(findClientPortsMovedToNextPort(host.sockets, groupServerPortsByPurpose(profile)))}. If clients use that port, specify it with --ports.`,
    'several-members':
      'This host connects to its own peer ports, so several members may run on it. The sockets cannot be attributed to one member.',
    fragment:
      'The input seems to be only a part of a listing from netstat, ss or lsof, so sockets that are missing from the input may still exist.',
    'mixed-hosts': `The input mixes the sockets of several hosts, and this report covers only ${host.name ?? 'one of them'}. Scan the output of each host separately.`,
  };
  return [...gaps].map((gap) => messages[gap]);
}

/**
 * Builds a message that lists the ports that are missing from the input because of a filter such as
 * grep.
 */
function describeFilteredPorts(profile: Profile, filtered: readonly number[]): string {
  const missing = profile.ports
    .filter((spec) => spec.ports.every((port) => filtered.includes(port)))
    .map((spec) => `the ${spec.title} (${formatList(spec.ports)})`);
  if (missing.length === 0)
    return 'some sockets may be missing from the input, so quorum-probe cannot check them.';
  return `rows of ${formatList(missing)} are missing from the input, so quorum-probe cannot check those sockets.`;
}

function formatList(items: readonly (string | number)[]): string {
  return joinWithAnd(items.map(String));
}

const MAX_QUOTED_ATTEMPTS = 3;

/** A row that cannot be evaluated still shows its state, and an unanswered connection often explains the fault. */
export function quoteUnreadAttempts(unread: readonly { readonly text: string }[]): string[] {
  const rows = unread
    .filter(({ text }) =>
      text.split(/[\s()]+/).some((word) => parseTcpStateName(word) === 'syn_sent'),
    )
    .slice(0, MAX_QUOTED_ATTEMPTS)
    .map(({ text }) => `"${text.replace(/\s+/g, ' ')}"`);
  return rows.length === 0
    ? []
    : [
        `These connection attempts have had no response, so check that their destinations exist and are reachable: ${rows.join(', ')}.`,
      ];
}
