import { type Request, type Response, Router } from 'express';
import type { AgentView } from '../model/agent-view.ts';
import { formatPrimaryFinding, groupFindingsByCause, SYMPTOMS_HEADING } from '../model/findings.ts';
import { describeReadiness } from '../model/readiness.ts';
import type { Check, Report } from '../model/report.ts';

/** Responses echo the values of `?exclude`, so their length and number are limited. */
const LONGEST_NAME = 64;
const MOST_NAMES = 16;

/**
 * Serves the health endpoints, which respond with 200 or 503. The body has the text format of the
 * Kubernetes API server, or is JSON for `Accept: application/json`. `?verbose` also lists the
 * checks on success.
 *
 * `?exclude=CHECK` hides a check but does not change the result, because readiness is not the sum
 * of the current checks: it requires a quorum that has lasted for the settling time. If exclusion
 * changed the result, a member could be ready before it has synced, or while the probe cannot read
 * the sockets.
 */
export function healthRouter(view: AgentView, watched: Watched): Router {
  const router = Router({ caseSensitive: true });
  router.get('/livez', (request, response) => {
    sendResult(request, response, livez(view));
  });
  router.get('/readyz', (request, response) => {
    sendResult(request, response, readyz(view, watched));
  });
  router.get('/healthz', (request, response) => {
    sendResult(request, response, healthz(view.report(), watched));
  });
  router.get('/readyz/:check', (request, response) => {
    const checks = allChecks(view.report(), watched);
    const check = checks.find(({ name }) => name === request.params.check);
    if (check) {
      const passed = check.status === 'pass' || check.status === 'warn';
      const endpoint = `readyz/${check.name}`;
      sendResult(request, response, { endpoint, passed, checks: [check], reason: null });
    } else {
      const reason = `no such check; the checks are: ${checks.map(({ name }) => name).join(', ')}`;
      response.status(404);
      if (wantsJson(request)) response.json({ status: 'failed', reason, checks: [], warnings: [] });
      else response.type('text/plain').send(`${reason}\n`);
    }
  });
  return router;
}

function livez(view: AgentView): HealthAnswer {
  const passed = view.alive();
  const [status, reason] = passed
    ? (['pass', 'the scan loop is running'] as const)
    : (['fail', 'no scan attempt has begun in the last 60 s'] as const);
  const checks = [{ name: 'scan-loop', status, reason }];
  return { endpoint: 'livez', passed, checks, reason: null };
}

function readyz(view: AgentView, watched: Watched): HealthAnswer {
  const report = view.report();
  const result = { endpoint: 'readyz', checks: allChecks(report, watched) };
  const words = describeReadiness(report.readiness, Date.now());
  if (isReady(view, report)) {
    return { ...result, passed: true, reason: report.bootstrap ? words : null };
  }
  const reason = view.stopping()
    ? 'the probe is stopping: it is not ready while connections drain'
    : words;
  return { ...result, passed: false, reason, ...following(report) };
}

function healthz(report: Report, watched: Watched): HealthAnswer {
  const passed = report.verdict === 'healthy' || report.verdict === 'degraded';
  return {
    endpoint: 'healthz',
    passed,
    checks: allChecks(report, watched),
    reason: formatPrimaryFinding(report.findings),
    ...following(report),
  };
}

function following({ findings }: Report): Pick<HealthAnswer, 'following'> {
  const codes = groupFindingsByCause(findings).following.map(({ code }) => code);
  return codes.length === 0 ? {} : { following: `${SYMPTOMS_HEADING}: ${codes.join(', ')}` };
}

/**
 * Returns the report's checks, followed by the checks that have not run yet, with status `unknown`.
 */
function allChecks(report: Report, watched: Watched): readonly Check[] {
  const held = new Set(report.checks.map(({ name }) => name));
  const missing = watched.checks
    .filter((name) => !held.has(name))
    .map((name): Check => ({ name, status: 'unknown', reason: 'not scanned yet' }));
  return [...report.checks, ...missing];
}

function sendResult(request: Request, response: Response, content: HealthAnswer): void {
  const exclusion = parseExcludes(request);
  response.status(content.passed ? 200 : 503);
  if (wantsJson(request)) {
    response.json(healthJson(content, exclusion));
  } else {
    const verbose = request.query['verbose'] !== undefined;
    response.type('text/plain').send(healthText(content, exclusion, verbose));
  }
}

function wantsJson(request: Request): boolean {
  return request.accepts(['text/plain', 'application/json']) === 'application/json';
}

/** Returns the check names in the `?exclude=` parameters. */
function parseExcludes(request: Request): readonly string[] {
  return [request.query['exclude'] ?? []]
    .flat()
    .filter((name) => typeof name === 'string')
    .slice(0, MOST_NAMES)
    .map((name) => name.slice(0, LONGEST_NAME));
}

/** Returns whether `/readyz` responds with 200. A probe that is shutting down is never ready. */
export function isReady(view: AgentView, report: Report): boolean {
  return report.ready && !view.stopping();
}

/** The result of a health endpoint, before it is formatted as text or JSON. */
interface HealthAnswer {
  /** The endpoint's name for the closing line, such as `readyz`. */
  readonly endpoint: string;
  readonly passed: boolean;
  readonly checks: readonly Check[];
  /** The main finding and its remedy in one line, or `null` if the checks explain the result. */
  readonly reason: string | null;
  /** One line that lists the findings that are probably consequences of the main finding. */
  readonly following?: string;
}

/**
 * Formats the body like the Kubernetes API server: `ok`, or one line per check and a closing line.
 * A failure starts with the cause and the remedy, because an operator in a hurry reads only the
 * first line.
 */
export function healthText(
  result: HealthAnswer,
  excluded: readonly string[],
  verbose: boolean,
): string {
  if (result.passed && !verbose) {
    return 'ok';
  }
  const lines = [
    ...(result.reason === null ? [] : [result.reason]),
    ...(result.following === undefined ? [] : [result.following]),
    ...result.checks.map((check) => checkLine(check, excluded)),
    ...warnings(result, excluded),
    `${result.endpoint} check ${result.passed ? 'passed' : 'failed'}`,
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** Builds the body for `Accept: application/json`. */
function healthJson(result: HealthAnswer, excluded: readonly string[]): unknown {
  return {
    status: result.passed ? 'passed' : 'failed',
    reason: result.reason,
    checks: result.checks.map((check) => ({ ...check, excluded: excluded.includes(check.name) })),
    warnings: warnings(result, excluded),
  };
}

function checkLine({ name, status, reason }: Check, excluded: readonly string[]): string {
  if (excluded.includes(name)) return `[+]${name} excluded: ok`;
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

function warnings({ passed, checks }: HealthAnswer, excluded: readonly string[]): string[] {
  const unknown = excluded.filter((name) => !checks.some((check) => check.name === name));
  const lines: string[] = [];
  if (unknown.length > 0) {
    const names = unknown.map((name) => JSON.stringify(name)).join(',');
    lines.push(`warn: some health checks cannot be excluded: no matches for ${names}`);
  }
  if (unknown.length < excluded.length && !passed) {
    lines.push('warn: excluding a check hides its line; it never turns a failure into a success');
  }
  return lines;
}

/** Replaces control characters, so that text from the network cannot start a new line. */
function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}

/**
 * The ports, checks and peers that the configuration defines. Health responses and metrics list all
 * of them from the first request, even before the first scan has finished.
 */
export interface Watched {
  readonly ports: readonly { readonly port: number; readonly role: string }[];
  /** The profile's checks in display order, such as `client-port` and `quorum-link`. */
  readonly checks: readonly string[];
  /**
   * The configured names or addresses of the other members. Empty if only the ensemble size is
   * configured.
   */
  readonly peers: readonly string[];
}
