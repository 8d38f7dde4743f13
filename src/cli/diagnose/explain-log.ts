import { describeFileError, UsageError } from '../../common/input/usage-error.ts';
import type { Profile } from '../../common/model/profile.ts';
import { createGeneralState } from '../../common/problems/repair-state.ts';
import { selectSteps } from '../../common/problems/select-steps.ts';
import { createStep } from '../../common/problems/steps.ts';
import { getErrorCode } from '../../common/util/pure/errors.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { openInput } from '../../common/util/regular-file.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { DEFAULT_PROFILE } from '../../systems/index.ts';
import { addBuiltInLogRules } from '../../systems/logs.ts';
import { ZTUNNEL_SIGNATURES } from '../../systems/shared/logs/ztunnel.ts';
import { CLIENT_LOG_ADVICE } from '../../systems/zookeeper/log-writers.ts';
import {
  explainMatch,
  explainUnrecognizedError,
  type LogExplanation,
  mergeExplanationsByQuote,
} from './analyze/causes/log-causes.ts';
import { listLogNotes } from './analyze/log-notes.ts';
import {
  type DiagnosedProblem,
  type EnsembleDiagnosis,
  type ReportedProblem,
  reportProblem,
} from './analyze/schema.ts';
import { describeLogLevel } from './logs/detect-system.ts';
import { decodeLogInput } from './logs/input.ts';
import { reportsFailure, summarizeMessage } from './logs/notable-messages.ts';
import { describeOmissions } from './logs/omissions.ts';
import {
  analyzeExportedLog,
  type ExportedLog,
  type ServerLog,
  type SystemChoice,
} from './logs/sources.ts';
import { findScriptExit } from './logs/start-errors.ts';

const PROFILE_SOURCES: Readonly<Record<SystemChoice['by'], string>> = {
  given: '--profile',
  detected: 'detected from the log',
  guessed: 'guessed from a known message',
  assumed: 'default',
  foreign: 'not applied, because another program wrote the log',
};

/**
 * Searches a server log for errors and returns their causes and remedies. The path `-` means
 * standard input. If `profile` is null, the system is detected from the lines. The result is never
 * `healthy`, because a log cannot prove that an ensemble works.
 */
export async function diagnoseLogFile(
  path: string,
  profile: Profile | null,
): Promise<EnsembleDiagnosis> {
  const log = await readLog(path, profile && addBuiltInLogRules(profile));
  const result = typeof log === 'string' ? { summary: log } : explainServers(log);
  return {
    schemaVersion: 1,
    at: new Date().toISOString(),
    target: `--log ${path}`,
    namespace: null,
    health: 'unknown',
    summary: '',
    profile: {
      name: profile?.name ?? DEFAULT_PROFILE,
      by: PROFILE_SOURCES[profile === null ? 'assumed' : 'given'],
    },
    size: { members: null, by: 'the member count cannot be determined from a log' },
    mesh: 'unknown',
    causes: [],
    members: [],
    paths: [],
    ensemble: null,
    gaps: [],
    ...result,
    ...(typeof log !== 'string' && describeOmissions(log.omissions, result)),
  };
}

/** Returns the analyzed log, or a description of the input if it is not a log. */
async function readLog(path: string, profile: Profile | null): Promise<ExportedLog | string> {
  try {
    const stream = await openInput(path);
    try {
      const input = await decodeLogInput(stream);
      return input.kind === 'text' ? await analyzeExportedLog(input, profile) : input.reason;
    } finally {
      stream.destroy();
    }
  } catch (error) {
    const isGzipError = error instanceof Error && getErrorCode(error)?.startsWith('Z_');
    const reason = isGzipError
      ? `the gzip data is damaged or incomplete (${error.message}); download the file again`
      : describeFileError(error);
    throw new UsageError(`--log: ${sanitizeLine(reason)}`);
  }
}

function explainServers({
  servers,
  ignoredContainers,
  hasLogLines,
}: ExportedLog): Partial<EnsembleDiagnosis> {
  const [main] = servers;
  if (main === undefined) {
    return {
      summary:
        'the input is empty; if it came from kubectl logs --previous, omit --previous, and otherwise check the container name and the log level',
    };
  }
  const known = mergeKnownErrors(servers);
  const advisories = mergeKnownErrors(
    servers.map((server) => ({ ...server, match: server.advisory ?? null })),
  );
  const recurring = mergeKnownErrors(servers.map(selectRecurringFault));
  const unrecognized = mergeExplanationsByQuote(
    servers.toSorted(compareFatalFirst).flatMap(explainUnrecognized),
  );
  // A fatal error ranks after a known cause, but before a symptom or a routine notice.
  const isCause = (cause: DiagnosedProblem): boolean =>
    !cause.follows && cause.severity === 'critical';
  const causes = [
    ...known.filter(isCause),
    ...unrecognized.filter(isCause),
    ...known.filter((cause) => !isCause(cause) && cause.severity === 'critical'),
    ...advisories,
    ...recurring,
    ...known.filter(({ severity }) => severity !== 'critical'),
    ...unrecognized.filter((cause) => !isCause(cause)),
  ];
  const exits = causes.length === 0 ? servers.flatMap(explainScriptExit) : [];
  causes.push(...mergeExplanationsByQuote(exits));
  const [first] = causes;
  if (causes.length === 0 && !hasLogLines && main.system.by === 'assumed') {
    return {
      summary:
        'the input does not look like a log, because no line has a timestamp or a log level; pass the output of kubectl logs',
    };
  }
  const subject = servers.find(({ name }) => name === first?.members[0]) ?? main;
  const { system } = subject;
  const levelAdvice =
    exits.length === 0 && subject.hasOnlyErrors && subject.match === null && system.profile !== null
      ? `; ${describeLogLevel(system.profile.name)}`
      : '';
  return {
    health: known.some(({ severity }) => severity === 'critical') ? 'not-healthy' : 'unknown',
    summary: `${first ? describeCause(first, subject) : describeNoCause(servers)} (${describeSystem(system)})${levelAdvice}`,
    profile: { name: system.profile?.name ?? DEFAULT_PROFILE, by: describeProfileSource(system) },
    causes: [
      ...causes.map((cause) => ({ ...cause, follows: cause.follows && cause !== first })),
      ...listLogNotes(servers),
    ].map(reportWithoutCluster),
    gaps:
      ignoredContainers.length === 0
        ? []
        : [
            `The lines of ${joinWithAnd(ignoredContainers)} were ignored, because they do not come from the server.`,
          ],
  };
}

/** A fault that has ended is only a warning, because the server works at the end of the log. */
function selectRecurringFault(server: ServerLog): ServerLog {
  if (server.recurring === undefined) return { ...server, match: null };
  const { signature, lines } = server.recurring;
  const title = `a fault has ended, but it keeps returning: ${signature.title}`;
  return { ...server, match: { signature: { ...signature, title, advisory: true }, lines } };
}

/** A log shows nothing about the other members, so the steps name no pods to keep or to delete. */
function reportWithoutCluster(cause: DiagnosedProblem): ReportedProblem {
  const state = { ...createGeneralState(cause.code, 'unknown'), affected: cause.members };
  const isSideUnknown = cause.certainty === 'suspected';
  return reportProblem({ ...cause, steps: selectSteps(cause.steps, { ...state, isSideUnknown }) });
}

/** Merges the known errors of each system separately, because the remedies for one code differ. */
function mergeKnownErrors(servers: readonly ServerLog[]): DiagnosedProblem[] {
  const profiles = new Set(servers.map(({ system }) => system.profile));
  return [...profiles].flatMap((profile) =>
    mergeExplanationsByQuote(
      servers
        .filter(({ system }) => system.profile === profile)
        .flatMap((server) => explainKnownError(server, servers.length > 1)),
    ),
  );
}

function explainKnownError(
  { name, match, unrecognized, system }: ServerLog,
  hasPeers: boolean,
): LogExplanation[] {
  if (match === null) return [];
  // A routine notice does not explain why a server exits.
  if (unrecognized !== undefined && match.signature.notice) return [];
  const explanation = explainMatch(name, match, hasPeers);
  const appliesToAnySystem = ZTUNNEL_SIGNATURES.some(({ code }) => code === explanation.code);
  const isUncertain = system.by === 'assumed' || system.by === 'guessed';
  if (!isUncertain || appliesToAnySystem) return [explanation];
  const caveat = createStep('note', `This advice applies only if ${system.title} wrote the log.`);
  return [{ ...explanation, certainty: 'suspected', steps: [caveat, ...explanation.steps] }];
}

/** Orders the servers so that a merged problem gets the severity of its worst error. */
function compareFatalFirst(a: ServerLog, b: ServerLog): number {
  return Number(b.isFatal === true) - Number(a.isFatal === true);
}

/** An error that the server survived is only a warning, because clients can cause such errors. */
function explainUnrecognized(server: ServerLog): LogExplanation[] {
  const { name, unrecognized, isFatal } = server;
  if (unrecognized === undefined) return [];
  const severity = isFatal ? 'critical' : 'warning';
  return [{ ...explainUnrecognizedError(name, unrecognized, isFatal === true), severity }];
}

/** A start script prints neither timestamps nor levels, so only its last words show why it has ended. */
function explainScriptExit({ name, tail = [], hasOnlyErrors, isUp }: ServerLog): LogExplanation[] {
  const line = hasOnlyErrors && !isUp ? findScriptExit(tail) : undefined;
  if (line === undefined) return [];
  return [
    {
      member: name,
      code: 'start-failed',
      certainty: 'suspected',
      title: `the start script probably exits with "${line}"`,
      summary: `The output ends before the server has started, with this message: ${line}`,
      cause: 'The message is probably the reason why the start script has ended.',
      steps: [
        createStep(
          'check',
          "Find the quoted message in the container's script, and check the file, certificate or setting that the script tests there.",
        ),
      ],
      evidence: tail,
    },
  ];
}

/** A symptom, such as an unreachable peer, does not tell whether the quorum is lost, so that is added. */
function describeCause(first: DiagnosedProblem, server: ServerLog): string {
  const { code, headline, follows } = first;
  const { outage, unrecognized, notable } = server;
  if (outage === undefined || !follows) return headline;
  if (outage.code !== code) return `${headline}; ${outage.title}`;
  const lines = unrecognized ?? notable;
  return `${headline}; ${lines === undefined ? 'cause unknown' : `the log also shows "${summarizeMessage(lines)}"`}`;
}

function quoteNotableMessage(servers: readonly ServerLog[]): string | null {
  const server =
    servers.find(({ notable }) => reportsFailure(notable ?? [])) ??
    servers.find(({ notable }) => notable);
  if (server?.notable === undefined) return null;
  const { name, notable, state, isUp } = server;
  const quote = `the log${name === '' ? '' : ` of ${name}`} shows "${summarizeMessage(notable)}"`;
  // The server may have exited with this message, unless the log shows that it works.
  if (state === 'joined')
    return `${quote}, which may be harmless because the member has joined the cluster`;
  return isUp ? `${quote}, which may be harmless` : quote;
}

function describeNoCause(servers: readonly ServerLog[]): string {
  const out = servers.filter(({ state, isUp }) => state === 'out' && !isUp);
  const quote = quoteNotableMessage(out.length > 0 ? out : servers);
  if (out.length > 0) {
    const names = joinWithAnd(out.map(({ name }) => name).filter(Boolean)) || 'the member';
    return `the log shows no join after ${names} last started or left the cluster; ${quote ?? 'cause unknown'}; if the server has restarted, try kubectl logs --previous`;
  }
  if (quote !== null) return quote;
  const earlier = servers.some(({ dismissed }) => dismissed !== undefined)
    ? ', but it shows an earlier error'
    : '';
  if (servers.some(({ state }) => state === 'joined')) {
    return `the log shows no known error after the member last joined the cluster${earlier}`;
  }
  return servers.some(({ isUp }) => isUp)
    ? `the log shows no known error after the server last started${earlier}`
    : 'the log shows no known error; if the server has restarted, try kubectl logs --previous';
}

function describeProfileSource(system: SystemChoice): string {
  return system.by === 'detected' && system.title !== system.profile.title
    ? `assumed, because the log shows only that ${system.title} wrote it`
    : PROFILE_SOURCES[system.by];
}

function describeSystem(system: SystemChoice): string {
  if (system.by === 'foreign') {
    const advice = system.isClient ? `; ${CLIENT_LOG_ADVICE}` : '';
    return `no profile describes the program that wrote this log${advice}`;
  }
  const { by, title } = system;
  if (by === 'assumed' || by === 'guessed')
    return `${by} ${title}; set --profile for another system`;
  return by === 'detected' ? `detected ${title}` : `read as a log of ${title}`;
}
