/**
 * Limits the requests that a server rejects. The server may log each of them or count it as a failed login,
 * and only a person or a restart can remove the cause.
 */
import { isReadable, type ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerResponse, ServerStatusAdapter } from './adapter.ts';
import { isSameServerTarget, type ServerTarget } from './connection.ts';

/**
 * The pauses after the first rejections of a request without a login. They allow five requests in the first
 * hour, because a common limiter blocks an address after ten. The first two are short, because a single
 * closed connection proves little.
 */
const FIRST_PAUSES_MS = [1_000, 5_000, 60_000, 900_000];
const HOUR_MS = 3_600_000;
/**
 * A server can begin to accept a login at any time, for example when the user is created. Once it has rejected
 * the requests for `afterMs`, the pause is half of the time that this has lasted, up to `maxMs`.
 */
const SHORT_BACKOFF = { afterMs: 60_000, maxMs: 120_000 };

export function hasLogin({ client }: ServerTarget): boolean {
  return client?.authorization != null || client?.tls?.cert !== undefined;
}

/** Returns the pause after a request without a login has been rejected `rejections` times in a row. */
export function getPauseWithoutLoginMs(rejections: number): number {
  return FIRST_PAUSES_MS[rejections - 1] ?? HOUR_MS;
}

interface Rejection<Result> {
  readonly result: Result;
  readonly count: number;
  readonly sinceMs: number;
  readonly untilMs: number;
}

/**
 * Creates a function that sends a request, or returns the latest rejection while no request is due. Callers
 * therefore keep their timing. Another listener or login ends the pause at once.
 */
export function createRejectionLimiter<Result>(
  clock: () => number,
  getStatus: (result: Result) => ServerStatus,
) {
  let known: ServerTarget | null = null;
  let wasUnderstood = false;
  let rejection: Rejection<Result> | null = null;

  function record(target: ServerTarget, result: Result): Rejection<Result> | null {
    const status = getStatus(result);
    // Once a listener has understood a request, the settings are right and a failure may end at any time.
    wasUnderstood ||= isReadable(status) || status.isAwaitingPeer === true;
    const isMismatched = status.isMismatched && !wasUnderstood && !status.connectionRefusal;
    const isRejected = status.state === 'unauthorized' || isMismatched;
    if (!isRejected && status.unsupportedRemedy === undefined)
      // A timeout between two rejections does not show that their cause has ended.
      return isReadable(status) || rejection === null ? null : { ...rejection, untilMs: 0 };
    const nowMs = clock();
    const { count = 0, sinceMs = nowMs } = rejection ?? {};
    const pauseMs =
      isRejected && !hasLogin(target)
        ? getPauseWithoutLoginMs(count + 1)
        : computeShortPauseMs(nowMs - sinceMs);
    return { result, count: count + 1, sinceMs, untilMs: nowMs + pauseMs };
  }

  return async (target: ServerTarget, request: () => Promise<Result>): Promise<Result> => {
    if (known === null || !isSameServerTarget(known, target)) {
      wasUnderstood = false;
      rejection = null;
    }
    known = target;
    if (rejection !== null && clock() < rejection.untilMs) return rejection.result;
    const result = await request();
    rejection = record(target, result);
    return result;
  };
}

function computeShortPauseMs(rejectedMs: number): number {
  return rejectedMs < SHORT_BACKOFF.afterMs ? 0 : Math.min(rejectedMs / 2, SHORT_BACKOFF.maxMs);
}

export function limitRejectedQueries(
  adapter: ServerStatusAdapter,
  clock: () => number,
): ServerStatusAdapter {
  const limit = createRejectionLimiter<ServerResponse>(clock, ({ status }) => status);
  return { ...adapter, query: (target) => limit(target, () => adapter.query(target)) };
}
