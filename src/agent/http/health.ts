import type { Request, RequestHandler, Response } from 'express';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import { describeReadiness } from '../../common/model/readiness.ts';
import { type Check, isCheckNotApplicable, type Report } from '../../common/model/report.ts';
import type { TcpState } from '../../common/model/socket.ts';
import {
  formatPrimaryFinding,
  groupFindingsByCause,
  isNotServingExplained,
  SYMPTOMS_HEADING,
} from '../../common/problems/finding-groups.ts';
import { OUTAGE_REASON_DESCRIPTIONS } from '../../common/problems/outage-reasons.ts';
import { replaceControlCharacters } from '../../common/util/terminal.ts';

/** Responses echo the values of `?exclude`, so their length and number are limited. */
const MAX_EXCLUDE_CHARS = 64;
const MAX_EXCLUDES = 16;

/**
 * Serves `/livez`, `/readyz` and `/healthz`, which respond with 200 or 503. The body has the text
 * format of the Kubernetes API server, or is JSON for `Accept: application/json`. `?verbose` also
 * lists the checks on success. `?format=json` selects JSON without a header, and adds the socket
 * counts of each port.
 *
 * `?exclude=CHECK` hides a check in the body but does not change the status code. Readiness
 * requires a quorum that has been stable for some time, not only checks that pass right now. If
 * exclusion changed the status code, a member could become ready before it has synced with the
 * leader, or while the sidecar cannot read the socket table.
 */
export function createHealthHandlers(
  view: SidecarStateReader,
  watched: MonitoredTargets,
): Record<'livez' | 'readyz' | 'healthz' | 'oneCheck', RequestHandler> {
  const countSockets = () => countSocketsByPort(view.report(), watched);
  return {
    livez(request, response) {
      sendResult(request, response, checkLiveness(view), countSockets);
    },
    readyz(request, response) {
      if (request.headers['user-agent']?.startsWith('kube-probe/')) view.recordKubeletProbe();
      sendResult(request, response, checkReadiness(view, watched), countSockets);
    },
    healthz(request, response) {
      sendResult(request, response, checkHealth(view.report(), watched), countSockets);
    },
    oneCheck(request, response) {
      const checks = listHealthChecks(view.report(), watched);
      const check = checks.find(({ name }) => name === request.params['check']);
      if (check) {
        const passed = check.status === 'pass' || check.status === 'warn';
        const endpoint = `readyz/${check.name}`;
        const result = { endpoint, passed, checks: [check], reason: null };
        sendResult(request, response, result, countSockets);
      } else {
        const reason = `no such check; the checks are: ${checks.map(({ name }) => name).join(', ')}`;
        response.status(404);
        if (wantsJson(request))
          response.json({ status: 'failed', reason, checks: [], warnings: [] });
        else response.type('text/plain').send(`${reason}\n`);
      }
    },
  };
}

function checkLiveness(view: SidecarStateReader): HealthResult {
  const passed = view.alive();
  const [status, reason] = passed
    ? (['pass', 'the scan loop is running'] as const)
    : (['fail', 'quorum-probe has not started a socket scan in the last 60 s'] as const);
  const checks = [{ name: 'scan-loop', status, reason }];
  return { endpoint: 'livez', passed, checks, reason: null };
}

function checkReadiness(view: SidecarStateReader, watched: MonitoredTargets): HealthResult {
  const report = view.report();
  const result = { endpoint: 'readyz', checks: listHealthChecks(report, watched) };
  const explanation = describeReadiness(report.readiness, Date.now());
  if (isReady(view, report)) {
    return { ...result, passed: true, reason: report.bootstrap ? explanation : null };
  }
  const cause =
    report.readiness.state !== 'unknown' && isNotServingExplained(report.findings)
      ? formatPrimaryFinding(report.findings)
      : null;
  const reason = view.stopping()
    ? 'quorum-probe is shutting down and reports not ready while connections drain'
    : (cause ?? explanation);
  return { ...result, passed: false, reason, ...describeConsequences(report) };
}

function checkHealth(report: Report, watched: MonitoredTargets): HealthResult {
  const { verdict, quorum } = report;
  const passed = (verdict === 'healthy' || verdict === 'degraded') && !quorum.writesBlocked;
  return {
    endpoint: 'healthz',
    passed,
    checks: listHealthChecks(report, watched),
    reason:
      formatPrimaryFinding(report.findings) ??
      (quorum.writesBlockedBy
        ? `writes fail, because ${OUTAGE_REASON_DESCRIPTIONS[quorum.writesBlockedBy]}`
        : null),
    ...describeConsequences(report),
  };
}

function describeConsequences({ findings }: Report): Pick<HealthResult, 'following'> {
  const codes = groupFindingsByCause(findings).following.map(({ code }) => code);
  return codes.length === 0 ? {} : { following: `${SYMPTOMS_HEADING}: ${codes.join(', ')}` };
}

/**
 * Returns the report's checks, followed by the checks that have not run yet, with status `unknown`.
 */
function listHealthChecks(report: Report, watched: MonitoredTargets): readonly Check[] {
  const reported = new Set(report.checks.map(({ name }) => name));
  const missing = watched.checks
    .filter((name) => !reported.has(name))
    .map(
      (name): Check => ({
        name,
        status: 'unknown',
        reason: 'the first socket scan has not finished yet',
      }),
    );
  return [...report.checks, ...missing];
}

/** The sockets on one port. The counts are `null` if no recent scan has succeeded. */
interface PortSockets {
  readonly port: number;
  readonly role: string;
  readonly listen: number | null;
  readonly established: number | null;
}

/** Returns the same counts as the metric `quorum_probe_sockets`. */
function countSocketsByPort(report: Report, watched: MonitoredTargets): readonly PortSockets[] {
  const scanned = canReadSockets(report) ? report.ports : [];
  return watched.ports.map(({ port, role }) => {
    const states = scanned.find((one) => one.port === port)?.states;
    const count = (state: TcpState) => (states === undefined ? null : (states[state] ?? 0));
    return { port, role, listen: count('listen'), established: count('established') };
  });
}

/** Returns whether the last scan of the socket table succeeded. */
export function canReadSockets({ checks }: Report): boolean {
  return checks.some(({ name, status }) => name === 'scan' && ['pass', 'warn'].includes(status));
}

function sendResult(
  request: Request,
  response: Response,
  content: HealthResult,
  countSockets: () => readonly PortSockets[],
): void {
  const exclusion = parseExcludes(request);
  response.status(content.passed ? 200 : 503);
  if (hasJsonParameter(request)) {
    response.json({ ...buildHealthJson(content, exclusion), ports: countSockets() });
  } else if (wantsJson(request)) {
    response.json(buildHealthJson(content, exclusion));
  } else {
    const verbose = request.query['verbose'] !== undefined;
    response.type('text/plain').send(formatHealthText(content, exclusion, verbose));
  }
}

export function hasJsonParameter(request: Request): boolean {
  return request.query['format'] === 'json';
}

function wantsJson(request: Request): boolean {
  return (
    hasJsonParameter(request) ||
    request.accepts(['text/plain', 'application/json']) === 'application/json'
  );
}

/** Returns the check names in the `?exclude=` parameters. */
function parseExcludes(request: Request): readonly string[] {
  return [request.query['exclude'] ?? []]
    .flat()
    .filter((name) => typeof name === 'string')
    .slice(0, MAX_EXCLUDES)
    .map((name) => name.slice(0, MAX_EXCLUDE_CHARS));
}

/**
 * Returns whether `/readyz` responds with 200. The result is always false while the sidecar is
 * shutting down.
 */
export function isReady(view: SidecarStateReader, report: Report): boolean {
  return report.ready && !view.stopping();
}

/** The result of a health endpoint, before it is formatted as text or JSON. */
interface HealthResult {
  /**
   * The endpoint's name, which appears in the last line of the response, as in `readyz check
   * passed`.
   */
  readonly endpoint: string;
  readonly passed: boolean;
  readonly checks: readonly Check[];
  /**
   * One line that describes the most important detected problem and how to fix it, or `null` if the
   * list of checks already explains the result.
   */
  readonly reason: string | null;
  /**
   * One line that lists the other detected problems that are probably symptoms of the one in
   * `reason`.
   */
  readonly following?: string;
}

/**
 * Formats the body like the Kubernetes API server: `ok`, or one line per check and a closing line.
 * A failure starts with the cause and the remedy, because an operator in a hurry reads only the
 * first line.
 */
export function formatHealthText(
  result: HealthResult,
  excluded: readonly string[],
  verbose: boolean,
): string {
  if (result.passed && !verbose) {
    return 'ok';
  }
  const lines = [
    ...(result.reason === null ? [] : [result.reason]),
    ...(result.following === undefined ? [] : [result.following]),
    ...result.checks.map((check) => formatCheck(check, excluded)),
    ...listWarnings(result, excluded),
    `${result.endpoint} check ${result.passed ? 'passed' : 'failed'}`,
  ];
  return lines.map((line) => `${replaceControlCharacters(line)}\n`).join('');
}

/** Builds the body for `Accept: application/json`. */
function buildHealthJson(result: HealthResult, excluded: readonly string[]): object {
  return {
    status: result.passed ? 'passed' : 'failed',
    reason: result.reason === null ? null : replaceControlCharacters(result.reason),
    checks: result.checks.map((check) => ({
      ...check,
      reason: replaceControlCharacters(check.reason),
      excluded: excluded.includes(check.name),
    })),
    warnings: listWarnings(result, excluded).map(replaceControlCharacters),
  };
}

function formatCheck(check: Check, excluded: readonly string[]): string {
  const { name, status, reason } = check;
  if (excluded.includes(name)) return `[+]${name} excluded: ok`;
  if (isCheckNotApplicable(check)) return `[+]${name} skipped, ${reason}`;
  switch (status) {
    case 'pass':
      return `[+]${name} ok`;
    case 'warn':
      return `[+]${name} ok, with a warning: ${reason}`;
    case 'fail':
      return `[-]${name} failed: ${reason}`;
    case 'unknown':
      return `[?]${name} unknown: ${reason}`;
  }
}

function listWarnings({ passed, checks }: HealthResult, excluded: readonly string[]): string[] {
  const unknown = excluded.filter((name) => !checks.some((check) => check.name === name));
  const lines: string[] = [];
  if (unknown.length > 0) {
    const names = unknown.map((name) => JSON.stringify(name)).join(',');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  if (unknown.length < excluded.length && !passed) {
    lines.push('warn: ?exclude only hides the output of a check; it does not change the result');
  }
  return lines;
}

/**
 * The ports, checks and peers that the configuration defines. Health responses and metrics list all
 * of them from the first request, even before the first scan has finished.
 */
export interface MonitoredTargets {
  readonly ports: readonly { readonly port: number; readonly role: string }[];
  /**
   * The names of the health checks for the monitored system, such as `client-port`, in display
   * order.
   */
  readonly checks: readonly string[];
  /**
   * The configured names or addresses of the other members. Empty if only the ensemble size is
   * configured.
   */
  readonly peers: readonly string[];
}
