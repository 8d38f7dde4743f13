import type { Request, RequestHandler, Response } from 'express';
import { hasJsonParameter } from '../agent/http/health.ts';
import { keepConnectionOpen } from '../agent/http/server.ts';
import { type StopAnswer, toCheckResult } from '../common/model/stop-checks.ts';
import { replaceControlCharacters } from '../common/util/terminal.ts';

/** Decides whether the server in this pod can shut down without the ensemble losing its quorum. */
export interface StopRequestHandler {
  /** Returns whether the server in this pod may shut down right now. */
  decide(): Promise<StopAnswer>;
  /**
   * Waits until the server in this pod may shut down or `waitMs` has passed, and then calls
   * `answer` once with the result. Returns a function that cancels the wait.
   */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
}

/**
 * The maximum number of `/stop-allowed` requests that may wait at the same time. Normally only the
 * preStop hook waits. At the limit, an older request receives a 503 response to make room for a new
 * one.
 */
const MAX_PENDING_REQUESTS = 8;
/**
 * The largest accepted value of the `wait` query parameter. Ten minutes exceeds any reasonable
 * termination grace period.
 */
const MAX_WAIT_MS = 600_000;
const MS_PER_UNIT: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };

/**
 * Serves `GET /stop-allowed?wait=60s` for a container's `preStop.httpGet` hook. It responds with
 * 200 as soon as the other members can keep the quorum without this one, or with 503 after the
 * timeout. Without `wait`, the request is a dry run: it returns immediately, and the other sidecars
 * are not told that this member is about to stop. With `format=json`, the body also says whether an
 * allowed stop is safe, and lists the checks.
 */
export function createStopAllowedHandler(handler: StopRequestHandler): RequestHandler {
  const pending = new Map<Response, PendingRequest>();

  function hold(request: Request, response: Response, waitMs: number): void {
    const evicted =
      pending.size < MAX_PENDING_REQUESTS ? undefined : findRequestToEvict([...pending.values()]);
    evicted?.evict();
    keepConnectionOpen(request);
    const answer = (value: StopAnswer): void => {
      if (!response.writableEnded && !response.destroyed) sendDecision(response, value);
    };
    const cancel = handler.hold(waitMs, answer);
    pending.set(response, {
      from: request.socket.remoteAddress ?? '',
      evict() {
        cancel();
        pending.delete(response);
        answer({
          kind: 'given-up',
          reason: 'too many requests are waiting on /stop-allowed; retry later',
          release: null,
          checks: [],
        });
      },
    });
    response.once('close', () => {
      cancel();
      pending.delete(response);
    });
  }

  return async (request, response) => {
    const waitMs = parseWaitMs(request.query['wait']);
    if (waitMs === null) {
      const text =
        'the "wait" parameter must be a duration of at most 10m, such as /stop-allowed?wait=60s\n';
      response.status(400).type('text/plain').send(text);
      return;
    }
    if (waitMs === 0 || request.method === 'HEAD') sendDryRun(response, await handler.decide());
    else hold(request, response, waitMs);
  };
}

/**
 * A `/stop-allowed` request whose response is delayed until the server in this pod can shut down
 * safely.
 */
interface PendingRequest {
  /** The client's address. */
  readonly from: string;
  /** Responds with 503 immediately, to make room for a newer request. */
  evict(): void;
}

/**
 * Selects the waiting request to reject when too many are waiting. It is the oldest request from
 * the IP address that has the most, so that one client cannot displace the others. Behind a mesh
 * proxy all clients share one address, so the oldest request overall is selected.
 */
function findRequestToEvict(pending: readonly PendingRequest[]): PendingRequest | undefined {
  const count = (address: string) => pending.filter(({ from }) => from === address).length;
  const maxCount = Math.max(...pending.map(({ from }) => count(from)));
  return pending.find(({ from }) => count(from) === maxCount);
}

/**
 * Parses the `wait` parameter to milliseconds. Returns 0 if it is absent and `null` if it is
 * invalid.
 */
function parseWaitMs(value: unknown): number | null {
  if (value === undefined) return 0;
  const [, digits = '', unit = ''] =
    typeof value === 'string' ? (/^(\d{1,6})(ms|s|m)$/.exec(value) ?? []) : [];
  const factor = MS_PER_UNIT[unit];
  if (factor === undefined) return null;
  const waitMs = Number(digits) * factor;
  return waitMs <= MAX_WAIT_MS ? waitMs : null;
}

/**
 * A waiting hook also lets go where waiting cannot help. That is no approval, so a dry run fails for every
 * release except these, which show that the stop cannot affect the quorum.
 */
const HARMLESS_RELEASES: readonly StopAnswer['release'][] = [null, 'not-running', 'no-vote'];

function sendDryRun(response: Response, answer: StopAnswer): void {
  const isUnproven = answer.kind === 'allowed' && !HARMLESS_RELEASES.includes(answer.release);
  sendDecision(response, answer, isUnproven ? 'not safe' : answer.kind);
}

function sendDecision(response: Response, answer: StopAnswer, result: string = answer.kind): void {
  response.status(result === 'allowed' ? 200 : 503);
  if (hasJsonParameter(response.req)) response.json(formatStopAnswer(answer));
  else response.type('text/plain').send(`${result}: ${replaceControlCharacters(answer.reason)}\n`);
}

/** Returns the body of a response with `format=json`. */
export function formatStopAnswer({ kind, reason, release, checks }: StopAnswer): object {
  return {
    result: kind,
    safe: kind === 'allowed' && release === null,
    release,
    reason: replaceControlCharacters(reason),
    checks: checks.map((check) => ({
      name: check.name,
      result: toCheckResult(check),
      reason: replaceControlCharacters(check.reason),
      ...(check.risk && { risk: check.risk }),
    })),
    notCovered: checks
      .filter((check) => check.kind === 'not-covered' || check.kind === 'waived')
      .map(({ name }) => name),
  };
}
