import { isCheckNotApplicable, type Report } from '../../common/model/report.ts';
import { formatRole } from '../../common/model/vocabulary.ts';
import { groupFindingsByCause, SYMPTOMS_HEADING } from '../../common/problems/finding-groups.ts';
import {
  applyStyle,
  formatTable,
  type Style,
  type TerminalFormat,
} from '../../common/util/terminal.ts';
import { wrapWithIndent } from '../../common/util/text-layout.ts';
import { formatFinding } from '../shared/format-finding.ts';

/**
 * Formats a scan report for the terminal: the member's overall health, the detected problems with
 * their fixes, and tables of ports, connections and checks.
 */
export function formatScanTable(report: Report, form: TerminalFormat): string {
  const lines = [
    ...formatHeadline(report, form),
    // With `--profile auto`, show which system was detected and which listening ports identified
    // it.
    ...(report.profileBy === null
      ? []
      : formatLabelled('profile', `${report.profile}: ${report.profileBy}`, form)),
    ...formatListing(report, form),
    ...formatFindings(report, form),
    '',
    ...formatPorts(report, form),
    ...formatConnections(report, form),
    '',
    ...formatTable(
      ['CHECK', 'STATUS', 'REASON'],
      report.checks.map((check) => [
        check.name,
        isCheckNotApplicable(check) ? 'skipped' : check.status,
        check.reason,
      ]),
      form,
    ),
  ];
  return `${lines.join('\n')}\n`;
}

function formatHeadline(report: Report, form: TerminalFormat): readonly string[] {
  const [state, style]: [string, Style] = report.ready
    ? ['READY', 'green']
    : [report.readiness.state === 'unknown' ? 'UNKNOWN' : 'NOT READY', 'red'];
  const where = [report.member.name, ...report.member.addresses].join(' ');
  const { size, majority, votes } = report.quorum;
  const quorum =
    size === null
      ? 'ensemble size unknown'
      : `${votes === null ? '' : `${votes} of `}${size} voters, majority ${majority ?? '?'}`;
  const { kind, inbound } = report.mesh;
  const delivery = inbound === 'unknown' ? '' : ` (${inbound})`;
  const mesh = kind === 'none' || kind === 'unknown' ? '' : `, mesh ${kind}${delivery}`;
  const text = `${where}: ${formatRole(report.role)}, ${quorum}, ${report.profile}${mesh}, verdict ${report.verdict}`;
  return formatLabelled(state, text, form, style);
}

/** Formats a bold label followed by a text, and wraps the text to the terminal width. */
function formatLabelled(
  label: string,
  text: string,
  form: TerminalFormat,
  ...styles: readonly Style[]
): readonly string[] {
  const [first = '', ...rest] = wrapWithIndent(`${label}  `, '  ', text, form.width);
  return [applyStyle(label, form, 'bold', ...styles) + first.slice(label.length), ...rest];
}

/**
 * Formats the summary of a `scan --input` text: how many sockets were parsed, in which formats, and
 * what is missing.
 */
function formatListing({ scan: { listing } }: Report, form: TerminalFormat): readonly string[] {
  if (listing === null) return [];
  const unread = listing.unread === 0 ? '' : `, ${listing.unread} not read`;
  const read = `${listing.rows} ${listing.rows === 1 ? 'row' : 'rows'} read${unread}: ${listing.formats.join(', ')}`;
  const notes = listing.notes.flatMap((note) => wrapWithIndent('  - ', '    ', note, form.width));
  return [
    ...formatLabelled('listing', read, form),
    ...notes.map((line) => applyStyle(line, form, 'yellow')),
  ];
}

/**
 * Formats the detected problems. Problems that are only symptoms of the main problem are summarized
 * below it instead of being printed in full.
 */
function formatFindings({ findings }: Report, form: TerminalFormat): readonly string[] {
  const { first, following } = groupFindingsByCause(findings);
  const also = following.flatMap(({ code, summary }) =>
    wrapWithIndent('  - ', '    ', `${code}: ${summary}`, form.width),
  );
  return findings
    .filter((finding) => !following.includes(finding))
    .flatMap((finding) => [
      '',
      ...formatFinding(finding, form),
      ...finding.evidence.flatMap((row) =>
        wrapWithIndent('  | ', '  |   ', row, form.width).map((line) =>
          applyStyle(line, form, 'dim'),
        ),
      ),
      ...(finding === first && also.length > 0 ? [`  ${SYMPTOMS_HEADING}:`, ...also] : []),
    ]);
}

function formatPorts(report: Report, form: TerminalFormat): readonly string[] {
  return formatTable(
    ['PORT', 'ROLE', 'LISTEN', 'WAITING', 'IN', 'OUT', 'EXPECTED', 'STALLED', 'UNREAD', 'UNACKED'],
    report.ports.map(({ port, role, listener, links, unreadBytes, unackedBytes }) => [
      String(port),
      role,
      listener === null
        ? '-'
        : `${listener.addresses.join(' ')}${listener.reach === 'loopback' ? ' (loopback)' : ''}`,
      String(listener?.acceptQueue ?? '-'),
      String(links.inbound),
      String(links.outbound),
      String(links.expected ?? '-'),
      String(links.stalled),
      String(unreadBytes),
      String(unackedBytes),
    ]),
    form,
  );
}

function formatConnections(report: Report, form: TerminalFormat): readonly string[] {
  if (report.links.length === 0) return [];
  const hasTcpInfo = report.links.some(({ vitals }) => vitals !== null);
  const rows = report.links.map((link) => [
    link.role,
    link.direction === 'inbound' ? 'from' : 'to',
    link.peer ?? '(hidden by the mesh)',
    link.state,
    String(link.unackedBytes),
    formatSeconds(link.stalledMs),
    ...(hasTcpInfo ? formatTcpInfo(link.vitals) : []),
  ]);
  const head = ['LINK', '', 'PEER', 'STATE', 'UNACKED', 'STALLED'];
  return ['', ...formatTable(hasTcpInfo ? [...head, 'HEARD', 'RTT'] : head, rows, form)];
}

/** Formats the time since data was last received, and the round-trip time. */
function formatTcpInfo(tcpInfo: Report['links'][number]['vitals']): string[] {
  const rttMs = tcpInfo?.rttMs ?? null;
  return [
    formatSeconds(tcpInfo?.lastHeardMs ?? null),
    rttMs === null ? '-' : `${rttMs.toFixed(1)}ms`,
  ];
}

function formatSeconds(ms: number | null): string {
  return ms === null ? '-' : `${(ms / 1000).toFixed(1)}s`;
}
