import { CAPTURE_PORTS, MESH_MARKER_PORTS } from '../../../links/mesh.ts';
import { findMostFrequent } from '../../../model/collections.ts';
import { isPeerPort, type Profile } from '../../../model/profile.ts';
import type { SocketToolOutputReport } from '../../../model/report.ts';
import type { SocketScanCompleteness } from '../../../model/socket.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import type { IncompleteOutputReason } from './contradictions.ts';
import type { SocketListCompleteness } from './coverage.ts';
import { type ListingTool, SUPPORTED_FORMATS } from './formats.ts';
import { findPortForwarders, findShiftedClientPorts } from './host-setups.ts';
import type { HostSocketList } from './hosts.ts';
import { groupProfilePorts } from './port-groups.ts';
import { hasSocketRows } from './section.ts';

const FIRST_UNPRIVILEGED_PORT = 1024;

/**
 * Builds the part of a scan report that describes the pasted input: how many sockets were parsed,
 * what the input leaves out, and which command would print the rest.
 */
export function buildListingReport(
  host: HostSocketList,
  { coverage, gaps, filtered }: SocketListCompleteness,
  profile: Profile,
  probePort: number,
): SocketToolOutputReport {
  const unread = host.sections.flatMap((section) => section.unread);
  const tools = [...new Set(host.sections.flatMap((section) => [...section.tools]))];
  const ports = groupProfilePorts(profile).all;
  const offPorts = !host.sockets.some(
    ({ local, remote }) => ports.includes(local.port) || ports.includes(remote.port),
  );
  const isMissing = gaps.size > 0 || (offPorts && coverage.kind !== 'whole');
  const run = isMissing ? suggestCommand(tools, gaps) : null;
  const isAssumed = coverage.kind === 'listing' && coverage.basis === 'assumed' && gaps.size === 0;
  const notes = [
    host.earlier > 0 &&
      'The text lists this host more than once. Only the last listing is evaluated.',
    ...describeGaps(host, gaps, profile, filtered),
    offPorts && describeUnmatchedPorts(host, profile, probePort),
    isAssumed &&
      `The text does not include the command, so the listing is assumed to be complete for ports ${formatList(ports)}.`,
    run !== null &&
      `For a complete picture, run \`${run}\` there and paste all of its output, or for a pod: \`kubectl exec POD -- cat /proc/net/tcp /proc/net/tcp6 | quorum-probe scan --input -\`.`,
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
 * Builds the message for pasted output in which no socket uses a port of the monitored system. The
 * message suggests a `--ports` value based on the most frequent port.
 */
function describeUnmatchedPorts(
  { sockets }: HostSocketList,
  profile: Profile,
  probePort: number,
): string {
  // The probe, a mesh proxy and system services such as SSH keep running while the server is down.
  const unrelated = [probePort, ...CAPTURE_PORTS, ...MESH_MARKER_PORTS];
  const isCandidate = (port: number) =>
    port >= FIRST_UNPRIVILEGED_PORT && !unrelated.includes(port);
  const ports = sockets
    .filter(({ local, remote }) => isCandidate(local.port) && isCandidate(remote.port))
    .flatMap(({ local, remote }) => [...new Set([local.port, remote.port])]);
  const [shared, another] = findMostFrequent(ports);
  const role = profile.ports.find(isPeerPort)?.role ?? 'ROLE';
  const port = another === undefined ? 'PORT' : shared;
  const own = formatList(groupProfilePorts(profile).all);
  return `No row is on a port of ${profile.name} (${own}): if its members use other ports, set them, such as --ports ${role}=${port}.`;
}

function serializeCoverage(
  coverage: SocketScanCompleteness,
): Pick<SocketToolOutputReport, 'listeners' | 'connections' | 'basis'> {
  if (coverage.kind !== 'listing') {
    return { listeners: 'every-port', connections: 'every-port', basis: 'stated' };
  }
  const { listeners, connections, basis } = coverage;
  const plain = (extent: typeof listeners): SocketToolOutputReport['listeners'] =>
    extent === 'every-port' ? extent : [...extent].sort((a, b) => a - b);
  return { listeners: plain(listeners), connections: plain(connections), basis };
}

function suggestCommand(
  tools: readonly ListingTool[],
  gaps: ReadonlySet<IncompleteOutputReason>,
): string {
  const tool = tools[0] ?? 'netstat';
  const { run } = SUPPORTED_FORMATS[tool];
  return tool === 'netstat' && gaps.has('cut') ? `${run}W` : run;
}

function describeGaps(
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
    'no-listeners': `No listeners were listed${by}, so the open ports are unknown.`,
    'no-connections': `Only listeners were listed${by}, so the connections are unknown.`,
    filtered: `The listing was filtered${by}: ${describeFilteredPorts(profile, filtered)}`,
    'filter-unknown': `The listing was filtered${by} with an unsupported filter, so sockets that it does not show may still exist.`,
    'some-processes': `Only the sockets of some processes were listed${by}, and none of them listens on a port of ${profile.name}: the server may be another process.`,
    'one-family': `Only one address family was listed${by}, and the server does not listen there: it may listen on the other family.`,
    names: `${named} of ${rows} rows contain names instead of numbers: use -n.`,
    cut: 'Addresses may be truncated, so the peers cannot be identified: use netstat -W, or ss.',
    unread: `${unread.length} of ${rows} rows could not be read, the first: ${unread[0]?.text ?? ''}`,
    contradicted:
      'The listing is incomplete, so sockets that it does not show may still exist. It has a connection without a listener, only one end of a local connection, a connected member without a client port, or fewer connections than the system always opens.',
    omitted:
      'The text says that lines were omitted, so sockets that it does not show may still exist.',
    forwarded: `The ports of ${profile.name} are held by ${formatList(findPortForwarders(host.sockets, groupProfilePorts(profile)))}, which only forwards connections to a container or another host, where the server's own sockets are.`,
    'no-voter':
      'This host connects to a port on which every voter listens, but does not listen on it, so it may be a non-voting member. List the members with --members and the non-voting members with --observers.',
    moved: `The server listens on the next port after ${formatList(findShiftedClientPorts(host.sockets, groupProfilePorts(profile)))}. If it serves clients there, set that port with --ports.`,
    'several-members':
      'This host connects to its own peer ports, so several members may run on it. The sockets cannot be attributed to one member.',
    fragment: 'This is only a part of a listing, so sockets that it does not show may still exist.',
    parted: `The listing mixes rows of several hosts; this report covers ${host.name ?? 'one of them'}. Paste one host at a time.`,
  };
  return [...gaps].map((gap) => messages[gap]);
}

/** Describes the ports that a filter excluded, using their titles from the profile. */
function describeFilteredPorts(profile: Profile, filtered: readonly number[]): string {
  const missing = profile.ports
    .filter((spec) => spec.ports.every((port) => filtered.includes(port)))
    .map((spec) => `the ${spec.title} (${formatList(spec.ports)})`);
  if (missing.length === 0) return 'some rows are missing, so their state is unknown.';
  return `rows of ${formatList(missing)} are missing, so their state is unknown.`;
}

function formatList(items: readonly (string | number)[]): string {
  return joinWithAnd(items.map(String));
}
