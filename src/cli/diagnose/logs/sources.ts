import type { Profile } from '../../../common/model/profile.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { DEFAULT_PROFILE } from '../../../systems/index.ts';
import { PROFILES_WITH_LOGS } from '../../../systems/logs.ts';
import { SERVER_ID } from '../../../systems/zookeeper/log-writers.ts';
import { createLogAnalyzer, isLogLine, type LogAnalysis, type LogAnalyzer } from './analyzer.ts';
import { createChronologicalBuffer } from './chronological.ts';
import { copyText } from './copy-text.ts';
import {
  createSystemDetector,
  getProductName,
  guessProfile,
  type SystemDetector,
} from './detect-system.ts';
import type { LogEntry } from './entry.ts';
import { createEntrySplitter } from './export-formats.ts';
import { copyLineStart } from './line-kinds.ts';
import { splitLines } from './lines.ts';
import type { OmissionKind, Omissions } from './omissions.ts';
import { hasCustomLogPatterns } from './patterns.ts';
import { createPodNamer } from './pod-names.ts';
import { findTimestampMs } from './timestamps.ts';

const MAX_PODS = 256;
const MAX_CONTAINERS = 1_024;
/** The number of lines that are tested against the signatures of every system. An excerpt is short. */
const MAX_EXCERPT_LINES = 200;

/** The system whose signatures apply to a log, and how it was chosen. */
export type SystemChoice =
  | {
      readonly by: 'given' | 'detected' | 'guessed' | 'assumed';
      readonly profile: Profile;
      /** The name of the system, which is only as specific as the evidence. */
      readonly title: string;
    }
  | { readonly by: 'foreign'; readonly profile: null; readonly isClient?: boolean };

export interface ServerLog extends LogAnalysis {
  /** The name of the pod. It is empty if the log has a single source without a name. */
  readonly name: string;
  readonly system: SystemChoice;
}

export interface ExportedLog {
  /** The logs of the servers. The server whose system is most certain comes first. */
  readonly servers: readonly ServerLog[];
  /** The names of the other containers in the servers' pods. */
  readonly ignoredContainers: readonly string[];
  /** Whether any line has a timestamp, a log level or an exception. */
  readonly hasLogLines: boolean;
  /** The parts of the input that were cut or not understood. */
  readonly omissions: Omissions;
}

/** The lines of one container. */
interface Source {
  readonly pod: string;
  readonly container: string;
  readonly detector: SystemDetector;
  analysis?: { readonly system: SystemChoice; readonly analyzer: LogAnalyzer };
}

/**
 * Analyzes a log that may hold several pods and containers. Each container gets its own analyzer, so
 * that one pod's recovery does not clear the errors of another. If `given` is null, the system of
 * each container is detected from its lines.
 */
export async function analyzeExportedLog(
  { start, texts }: { readonly start: string; readonly texts: AsyncIterable<string> },
  given: Profile | null,
): Promise<ExportedLog> {
  const sources = new Map<string, Source>();
  const pods = new Set<string>();
  // The first two server IDs in lines without a prefix. One ID alone does not separate anything.
  const serverIds = new Set<string>();
  let serverId: string | undefined;
  let hasLogLines = false;
  const namer = createPodNamer();
  const excerpt: string[] = [];
  let fallback: SystemChoice | undefined;
  const getFallback = (): SystemChoice => (fallback ??= chooseFallback(excerpt));

  function getSource(pod: string, container: string): Source {
    const key = `${pod}\n${container}`;
    const known = sources.get(key);
    if (known !== undefined) return known;
    const source = {
      pod: copyText(pod),
      container: copyText(container),
      detector: createSystemDetector(),
    };
    sources.set(copyText(key), source);
    pods.add(source.pod);
    if (pods.size > MAX_PODS || sources.size > MAX_CONTAINERS) {
      throw new Error(
        `the log contains lines from more than ${MAX_PODS} pods or ${MAX_CONTAINERS} containers; limit the log to the pods of one ensemble`,
      );
    }
    return source;
  }

  function preview(entry: LogEntry): void {
    const { pod, container, text, timeMs } = entry;
    const { detector } = getSource(pod, container);
    namer.preview(entry);
    for (const line of splitLines(text)) {
      detector.push(line);
      if (excerpt.length < MAX_EXCERPT_LINES) excerpt.push(copyLineStart(line));
      hasLogLines ||= timeMs !== null || findTimestampMs(line) !== null || isLogLine(line);
      const id = pod === '' && serverIds.size < 2 ? SERVER_ID.pattern.exec(line)?.[1] : undefined;
      if (id !== undefined) serverIds.add(id);
    }
  }

  function consume(entry: LogEntry): void {
    const { container, text, lines } = entry;
    const origin = getSource(entry.pod, container);
    const pod = namer.getName(entry);
    const named = pod === entry.pod ? origin : getSource(pod, container);
    const pairs = lines ?? splitLines(text).map((line) => ({ text: line, original: '' }));
    for (const { text: line, original } of pairs) {
      let source = named;
      if (pod === '' && serverIds.size > 1) {
        // A line without an ID, such as an exception, belongs to the server that logged last.
        serverId = SERVER_ID.pattern.exec(line)?.[1] ?? serverId ?? [...serverIds][0];
        source = getSource(`${SERVER_ID.label} ${serverId}`, container);
      }
      if (source.analysis === undefined) {
        // A source that starts after the preview is identified by its first line.
        source.detector.push(line);
        const system = chooseSystem(origin, [...sources.values()], given) ?? getFallback();
        source.analysis = { system, analyzer: createLogAnalyzer(system.profile?.logs) };
      }
      source.analysis.analyzer.push(line, original);
    }
  }

  const omissions = new Map<OmissionKind, number>();
  function report(kind: OmissionKind): void {
    omissions.set(kind, (omissions.get(kind) ?? 0) + 1);
  }

  const buffer = createChronologicalBuffer({ preview, consume, report });
  const splitter = createEntrySplitter(start, {
    onEntry: buffer.push,
    report,
    keepsOriginal: given !== null && hasCustomLogPatterns(given),
  });
  for await (const text of texts) splitter.write(text);
  splitter.end();
  buffer.end();
  if (namer.hasDoubt() && serverIds.size < 2) report('unknown-source');
  return { ...selectServers([...sources.values()], given), hasLogLines, omissions };
}

/** Returns null if no line of any source identifies a system. */
function chooseSystem(
  source: Source,
  all: readonly Source[],
  given: Profile | null,
): SystemChoice | null {
  if (given !== null) return { by: 'given', profile: given, title: given.title };
  const detected = source.detector.getResult();
  const name = detected === null ? findMainProfile(all) : detected.profile;
  if (name === undefined) return null;
  const profile = PROFILES_WITH_LOGS.get(name ?? '');
  if (profile === undefined)
    return { by: 'foreign', profile: null, isClient: detected?.hasClientLines === true };
  const title = detected?.showsMode ? profile.title : getProductName(profile);
  return { by: detected === null ? 'assumed' : 'detected', profile, title };
}

function chooseFallback(excerpt: readonly string[]): SystemChoice {
  const assumed = PROFILES_WITH_LOGS.get(DEFAULT_PROFILE);
  if (assumed === undefined) return { by: 'foreign', profile: null };
  const profile = guessProfile(excerpt, assumed);
  return {
    by: profile === assumed ? 'assumed' : 'guessed',
    profile,
    title: getProductName(profile),
  };
}

/** Returns the name of the profile that was detected with the most lines. */
function findMainProfile(sources: readonly Source[]): string | undefined {
  const [main] = sources
    .flatMap(({ detector }) => detector.getResult() ?? [])
    .filter(({ profile }) => profile !== null)
    .sort((a, b) => b.matchingLines - a.matchingLines);
  return main?.profile ?? undefined;
}

/**
 * Selects the server containers of each pod, so that the errors of a sidecar are not attributed to
 * the server. A container is recognized by its lines or, failing that, by its name.
 */
function selectServers(
  sources: readonly Source[],
  given: Profile | null,
): Omit<ExportedLog, 'hasLogLines' | 'omissions'> {
  const getDetected = ({ detector }: Source) => detector.getResult()?.profile ?? null;
  const mainProfile = given?.name ?? findMainProfile(sources) ?? DEFAULT_PROFILE;
  const isMain = (source: Source): boolean => getDetected(source) === mainProfile;
  const serverNames = new Set([mainProfile, ...sources.filter(isMain).map((s) => s.container)]);
  const criteria = [
    isMain,
    ({ container }: Source) => serverNames.has(container),
    (source: Source) => getDetected(source) !== null,
  ];
  const hasPods = sources.some(({ pod }) => pod !== '');
  const analyzed = sources.filter(
    (source) => source.analysis !== undefined && !(hasPods && isSurroundingText(source)),
  );
  const ignored = new Set<string>();
  const servers = [...Map.groupBy(analyzed, ({ pod }) => pod).values()].flatMap((containers) => {
    const selected = containers.filter(criteria.find((test) => containers.some(test)) ?? Boolean);
    for (const source of containers) {
      if (!selected.includes(source)) ignored.add(sanitizeLine(source.container));
    }
    return selected.flatMap(({ pod, container, analysis }): ServerLog[] => {
      if (analysis === undefined) return [];
      const name = [pod, selected.length > 1 ? container : ''].filter(Boolean).join('/');
      return [
        { ...analysis.analyzer.getResult(), name: sanitizeLine(name), system: analysis.system },
      ];
    });
  });
  const rank = ({ system }: ServerLog): number =>
    ['given', 'detected', 'foreign', 'guessed', 'assumed'].indexOf(system.by);
  return {
    servers: servers.sort((a, b) => rank(a) - rank(b)),
    ignoredContainers: [...ignored].filter(Boolean),
  };
}

/** Returns whether a source is only text around the entries, such as a title or a shell prompt. */
function isSurroundingText({ pod, detector, analysis }: Source): boolean {
  if (pod !== '' || detector.getResult() !== null) return false;
  const result = analysis?.analyzer.getResult();
  return result?.state === 'unknown' && result.match === null && result.unrecognized === undefined;
}
