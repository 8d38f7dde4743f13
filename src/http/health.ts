import { type Request, type Response, Router } from 'express';
import type { AgentView } from '../model/agent-view.ts';
import { formatPrimaryFinding, groupFindingsByCause, SYMPTOMS_HEADING } from '../model/findings.ts';
import { readinessText } from '../model/readiness.ts';
import type { Check, Report } from '../model/report.ts';

/** A client's own words go back to it no longer than this. */
const LONGEST_NAME = 64;
const MOST_NAMES = 16;

/**
 * The health endpoints: 200 or 503, bodies as text in the way of the Kubernetes API server, or JSON
 * for `Accept: application/json`; `?verbose` lists the checks of a success too.
 *
 * `?exclude=CHECK` takes a check out of the list, not out of the judgement. Readiness is one
 * judgement over time (a quorum that has held for the settling time) and not the sum of the checks of
 * the moment: were an excluded check left out of it, a member could be called ready before its data
 * is synced, or because the probe cannot look.
 */
export function healthRouter(view: AgentView, watched: Watched): Router {
  const router = Router({ caseSensitive: true });
  router.get('/livez', (request, response) => {
    answer(request, response, livez(view));
  });
  router.get('/readyz', (request, response) => {
    answer(request, response, readyz(view, watched));
  });
  router.get('/healthz', (request, response) => {
    answer(request, response, healthz(view.report(), watched));
  });
  router.get('/readyz/:check', (request, response) => {
    const checks = allChecks(view.report(), watched);
    const check = checks.find(({ name }) => name === request.params.check);
    if (check) {
      const passed = check.status === 'pass' || check.status === 'warn';
      const endpoint = `readyz/${check.name}`;
      answer(request, response, { endpoint, passed, checks: [check], reason: null });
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
  const answer = { endpoint: 'readyz', checks: allChecks(report, watched) };
  const words = readinessText(report.readiness, Date.now());
  if (isReady(view, report)) {
    return { ...answer, passed: true, reason: report.bootstrap ? words : null };
  }
  const reason = view.stopping()
    ? 'the probe is stopping: it is not ready while connections drain'
    : words;
  return { ...answer, passed: false, reason, ...following(report) };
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

/** The report's checks, and as unknown those it does not hold yet. */
function allChecks(report: Report, watched: Watched): readonly Check[] {
  const held = new Set(report.checks.map(({ name }) => name));
  const missing = watched.checks
    .filter((name) => !held.has(name))
    .map((name): Check => ({ name, status: 'unknown', reason: 'not scanned yet' }));
  return [...report.checks, ...missing];
}

function answer(request: Request, response: Response, content: HealthAnswer): void {
  const exclusion = excluded(request);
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

/** The names given by `?exclude=`. */
function excluded(request: Request): readonly string[] {
  return [request.query['exclude'] ?? []]
    .flat()
    .filter((name) => typeof name === 'string')
    .slice(0, MOST_NAMES)
    .map((name) => name.slice(0, LONGEST_NAME));
}

/** Whether `/readyz` answers 200: the report's readiness, refused from the first stop signal on. */
export function isReady(view: AgentView, report: Report): boolean {
  return report.ready && !view.stopping();
}

/** What a health endpoint answers, before it is written as text or JSON. */
interface HealthAnswer {
  /** The endpoint's name for the closing line, such as `readyz`. */
  readonly endpoint: string;
  readonly passed: boolean;
  readonly checks: readonly Check[];
  /** Why, in one line: the leading finding with its remedy; `null` where the checks say it all. */
  readonly reason: string | null;
  /** Findings that most likely follow from that one, in one line more. */
  readonly following?: string;
}

/**
 * The body in the way of the Kubernetes API server: `ok`, or a line for each check and a closing line.
 * A failure begins with its cause and the remedy: that line is what somebody in a hurry reads.
 */
export function healthText(
  answer: HealthAnswer,
  excluded: readonly string[],
  verbose: boolean,
): string {
  if (answer.passed && !verbose) {
    return 'ok';
  }
  const lines = [
    ...(answer.reason === null ? [] : [answer.reason]),
    ...(answer.following === undefined ? [] : [answer.following]),
    ...answer.checks.map((check) => checkLine(check, excluded)),
    ...warnings(answer, excluded),
    `${answer.endpoint} check ${answer.passed ? 'passed' : 'failed'}`,
  ];
  return lines.map((line) => `${oneLine(line)}\n`).join('');
}

/** The same for programs. */
function healthJson(answer: HealthAnswer, excluded: readonly string[]): unknown {
  return {
    status: answer.passed ? 'passed' : 'failed',
    reason: answer.reason,
    checks: answer.checks.map((check) => ({ ...check, excluded: excluded.includes(check.name) })),
    warnings: warnings(answer, excluded),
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

/** Keeps what came from sockets, names or servers from breaking out of its line. */
function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ');
}

/**
 * What is known from the settings before the first look, so that every answer names all of it from
 * the first request on, whatever the report of the moment holds.
 */
export interface Watched {
  readonly ports: readonly { readonly port: number; readonly role: string }[];
  /** The checks the profile has, such as `client-port` and `quorum-link`, in the order to show. */
  readonly checks: readonly string[];
  /** The other members as configured by name or address; empty where only a number is known. */
  readonly peers: readonly string[];
}
