import { applyMembersFile } from '../../agent/config/apply-members-file.ts';
import {
  detectSystemFromListeningPorts,
  KNOWN_SYSTEM_PORTS,
  type Listener,
  MAX_LISTENING_SOCKETS_FOR_DETECTION,
} from '../../agent/config/listening-ports.ts';
import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import type { ProfileDetectionSettings, ScanCommandSettings } from '../../agent/config/settings.ts';
import { listObservers } from '../../agent/loop/current-members.ts';
import { describeMatch, recognizeSystem } from '../../agent/loop/recognize-system.ts';
import { buildEnsembleView } from '../../agent/quorum/ensemble/view.ts';
import { STATE_BEFORE_FIRST_SCAN } from '../../agent/quorum/state.ts';
import { assessMemberHealth } from '../../agent/report/assess.ts';
import {
  assertSocketTableReadable,
  PROC_NET_TCP_FILES,
  readProcSocketTables,
} from '../../agent/sockets/proc.ts';
import { createCpuMeter } from '../../agent/sockets/timing.ts';
import { describeFileError, UsageError } from '../../common/input/usage-error.ts';
import { buildEnsembleStatusDocument } from '../../common/model/ensemble.ts';
import type { Observation } from '../../common/model/observation.ts';
import type { HostReport, Report } from '../../common/model/report.ts';
import type { SystemRecognition } from '../../common/model/settings.ts';
import { readInput } from '../../common/util/regular-file.ts';
import {
  escapeControlCharacters,
  type TerminalFormat,
  type TerminalOutput,
} from '../../common/util/terminal.ts';
import { chooseHeadlineLeaders, formatEnsembleTable } from '../shared/ensemble-table.ts';
import type { ScannedHost } from './listings/observe-listing.ts';
import { scanProcFilesystem } from './scan-sources.ts';
import { formatScanTable } from './scan-table.ts';

/**
 * Scans once and prints the report. The exit code is 0 if the member is ready, 1 if it is not, and
 * 2 if that is unknown. For several hosts, it is 1 if any host is not ready and 0 only if all are.
 * With `--ensemble`, the code describes the whole ensemble.
 */
export async function scan(
  given: ScanCommandSettings,
  io: TerminalOutput,
  read = readInput,
): Promise<number> {
  let command: ScanCommandSettings;
  let hosts: readonly ScannedHost[];
  try {
    command = await applyMembersFile(await applyRecognizedSystem(given));
    hosts = await observeHosts(command, read);
  } catch (error) {
    io.error(`quorum-probe: ${describeFileError(error)}\n`);
    return 2;
  }
  for (const reason of command.ignored) io.error(`quorum-probe: ${reason}\n`);
  const reports = hosts.map(({ name, observation }) => ({
    name,
    report: assessMemberHealth(observation, STATE_BEFORE_FIRST_SCAN, command.evaluation).report,
  }));
  const [first] = reports;
  const [own] = hosts;
  if (first === undefined || own === undefined) return 2;
  const form: TerminalFormat = {
    colour: command.color === 'auto' ? io.colour : command.color === 'always',
    width: io.width,
  };
  // Only `scan` knows the value of `--color`, which decides whether style sequences may pass.
  const print = (text: string): void => io.out(escapeControlCharacters(text, form));
  if (command.ensemble) {
    print(formatEnsemble(command, own.observation, first.report, form));
    return getEnsembleExitCode(first.report, command);
  }
  print(formatReports(command.output, reports, form));
  const codes = reports.map(({ report }) => getMemberExitCode(report));
  return codes.includes(1) ? 1 : Math.max(...codes);
}

/** Chooses the profile as the sidecar does, so that a scan in its container gives the same result. */
async function applyRecognizedSystem(command: ScanCommandSettings): Promise<ScanCommandSettings> {
  const { resolveForSystem, source, evaluation } = command;
  if (resolveForSystem === undefined) return command;
  const { hosts } = await readListeners({ source, ports: new Map() });
  const listeners = hosts
    .flat()
    .filter(({ local }) => !evaluation.sidecarPorts?.includes(local.port));
  const found = recognizeSystem([listeners]);
  if (found.kind === 'unknown') throw new UsageError(found.reason);
  if (found.kind === 'no-server') return addRecognition(command, found);
  return addRecognition(resolveForSystem(found.profile, found.by), describeMatch(found, listeners));
}

function addRecognition(
  command: ScanCommandSettings,
  recognition: SystemRecognition,
): ScanCommandSettings {
  return { ...command, evaluation: { ...command.evaluation, recognition } };
}

async function observeHosts(
  command: ScanCommandSettings,
  read: typeof readInput,
): Promise<readonly ScannedHost[]> {
  const { evaluation, source } = command;
  if (source.kind === 'proc') {
    return [
      {
        name: evaluation.podName,
        observation: await scanProcFilesystem(command, evaluation, source),
      },
    ];
  }
  const { scanSocketToolOutput: observeListing } = await import('./listings/observe-listing.ts');
  return observeListing(command, source.path, await read(source.path), findProfileNames);
}

function findProfileNames(listeners: readonly Listener[]): readonly string[] {
  const found = detectSystemFromListeningPorts([
    listeners.slice(0, MAX_LISTENING_SOCKETS_FOR_DETECTION),
  ]);
  if (found.kind !== 'unclear') return found.kind === 'known' ? [found.name] : [];
  // One port is no sign of a system, because a sidecar of a stopped server may listen on it too.
  const open = new Set(listeners.map(({ local }) => local.port));
  return found.profiles.filter(
    (name) =>
      getBuiltInProfile(name).ports.filter(({ ports }) => ports.some((port) => open.has(port)))
        .length > 1,
  );
}

/** Formats the report of each host in the requested output format. */
function formatReports(
  output: ScanCommandSettings['output'],
  hosts: readonly HostReport[],
  form: TerminalFormat,
): string {
  const [only, another] = hosts;
  const isOne = another === undefined;
  switch (output) {
    case 'json':
      return `${JSON.stringify(isOne ? only?.report : { schemaVersion: 1, hosts }, null, 2)}\n`;
    case 'short':
      return hosts
        .map(({ name, report }) => formatShort(isOne ? report.member.name : name, report))
        .join('');
    case 'table': {
      const tables = hosts.map(({ report }) => formatScanTable(report, form));
      if (isOne) return tables.join('');
      const titled = tables.map((table, at) => `=== ${hosts[at]?.name} ===\n${table}`);
      return `The input contains the sockets of ${hosts.length} hosts; each host is evaluated separately.\n\n${titled.join('\n')}`;
    }
  }
}

/**
 * Formats one line per problem for `grep`: member, severity, code and summary. Informational
 * findings are omitted. If no finding explains why a member is not ready, its failed and unknown
 * checks are printed instead.
 */
function formatShort(name: string, { ready, findings, checks, scan }: Report): string {
  const problems = findings
    .filter(({ severity }) => severity !== 'info')
    .map(({ code, severity, summary }) => `${severity}: ${code}: ${summary}`);
  const isUnexplained = !ready && problems.length === 0;
  const open = checks.filter(
    ({ status }) => isUnexplained && (status === 'fail' || status === 'unknown'),
  );
  const failing = open.map(({ name, status, reason }) => `${status}: ${name}: ${reason}`);
  // The notes say why a listing shows too little, for example because it belongs to another system.
  const notes = isUnexplained
    ? (scan.listing?.notes ?? []).map((note) => `unknown: listing: ${note}`)
    : [];
  return [...problems, ...notes, ...failing].map((line) => `${name}: ${line}\n`).join('');
}

/**
 * Formats the output of `scan --ensemble`, which combines the local scan with the reports of the
 * other members' sidecars.
 */
function formatEnsemble(
  { evaluation, allowDegraded, output }: ScanCommandSettings,
  { queryResults, names, podAddresses }: Observation,
  own: Report,
  form: TerminalFormat,
): string {
  const { ensemble, podName, profile } = evaluation;
  const answers = queryResults.peers?.answer.answers ?? null;
  const observers = listObservers(podName, { queryResults, ensemble, names, podAddresses });
  const view = buildEnsembleView({ own, answers, profile, observers });
  const document = buildEnsembleStatusDocument(own, view);
  if (output === 'json') return `${JSON.stringify(document, null, 2)}\n`;
  const table = formatEnsembleTable(
    document,
    form,
    chooseHeadlineLeaders(view, profile.quorum),
    view.reports,
  );
  return document.verdict === 'degraded' && !allowDegraded
    ? `${table}\nThe exit code is 1 because the ensemble is degraded. Use --allow-degraded to exit with 0 as long as there is a quorum.\n`
    : table;
}

/** Returns 0 if the member is ready, 1 if it is not, and 2 if that is unknown. */
export function getMemberExitCode({ readiness, ready }: Report): number {
  if (readiness.state === 'unknown') return 2;
  return ready ? 0 : 1;
}

/**
 * Returns 0 if the ensemble is healthy and this member is ready, 1 if not, and 2 if that is
 * unknown. With `--allow-degraded`, any ensemble that has a quorum gives 0.
 */
export function getEnsembleExitCode(
  report: Report,
  { allowDegraded }: Pick<ScanCommandSettings, 'allowDegraded'>,
): number {
  const { verdict } = report.ensemble;
  const hasQuorum = verdict === 'healthy' || verdict === 'degraded';
  if (allowDegraded && hasQuorum) return 0;
  const codes = [
    getMemberExitCode(report),
    verdict === 'healthy' ? 0 : verdict === 'unknown' ? 2 : 1,
  ];
  return codes.includes(1) ? 1 : Math.max(...codes);
}

/**
 * Runs `scan --profile auto`, which first detects the monitored system from the listening ports. If
 * the ports do not identify exactly one system, it prints an error and returns exit code 2.
 */
export async function scanWithDetectedProfile(
  auto: ProfileDetectionSettings,
  io: TerminalOutput,
): Promise<number> {
  let command: ScanCommandSettings;
  let bytes: Uint8Array | null;
  try {
    const read = await readListeners(auto);
    const found = recognizeSystem(read.hosts, auto.ports);
    if (found.kind === 'unknown') throw new UsageError(`${auto.where}: ${found.reason}`);
    if (found.kind === 'no-server')
      throw new UsageError(
        `${auto.where}: no known server listens; specify the system with --profile NAME`,
      );
    command = addRecognition(
      auto.resolve(found.profile, found.by),
      describeMatch(found, read.hosts.flat()),
    );
    bytes = read.bytes;
  } catch (error) {
    io.error(`quorum-probe: ${describeFileError(error)}\n`);
    return 2;
  }
  const { evaluation, output, ensemble } = command;
  // The output of `--ensemble` and `-o short` does not name the detected system, so print it on
  // standard error.
  if (ensemble || output === 'short') {
    io.error(
      `quorum-probe: detected profile ${evaluation.profile.name}: ${evaluation.profileBy}\n`,
    );
  }
  if (bytes === null) return await scan(command, io);
  const given = bytes;
  return await scan(command, io, () => Promise.resolve(given));
}

interface ReadListeners {
  /** The listening sockets of each host. */
  readonly hosts: readonly (readonly Listener[])[];
  /**
   * The content of the `--input` file, which is kept for the scan because standard input can be
   * read only once. The value is `null` without `--input`.
   */
  readonly bytes: Uint8Array | null;
}

async function readListeners({
  source,
  ports,
}: Pick<ProfileDetectionSettings, 'source' | 'ports'>): Promise<ReadListeners> {
  if (source.kind === 'input') {
    const bytes = await readInput(source.path);
    const { parseListeners } = await import('./listings/observe-listing.ts');
    return { hosts: parseListeners(source.path, bytes), bytes };
  }
  assertSocketTableReadable(source.root);
  const counted = [...KNOWN_SYSTEM_PORTS, ...[...ports.values()].flat()];
  const { table } = await readProcSocketTables(
    source.root,
    PROC_NET_TCP_FILES,
    {
      watched: { counted, peer: [], capture: [], markers: [] },
      rowCap: MAX_LISTENING_SOCKETS_FOR_DETECTION,
    },
    {
      sliceMs: 5,
      clock: () => performance.now(),
      pause: () => new Promise((resolve) => setImmediate(resolve)),
      meter: createCpuMeter(),
    },
  );
  return { hosts: [table.listeners], bytes: null };
}
