import { type Request, type Response, Router } from 'express';
import { keepOpen } from './server.ts';

/** The result of a request to `/stop-allowed`. */
export interface StopAnswer {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
}

/** Decides whether this member's server may stop. The agent implements this interface. */
export interface StopQuestions {
  /** Returns the current decision without waiting. */
  decide(): StopAnswer;
  /** Calls `answer` once, after at most `waitMs`. Returns a function that cancels the request. */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
}

/** Normally only one request waits. At this limit, a new request evicts an older one. */
const MOST_HELD = 8;
/** This limit exceeds any reasonable termination grace period. */
const LONGEST_WAIT_MS = 600_000;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };

/**
 * Serves `GET /stop-allowed?wait=60s` for a container's `preStop.httpGet` hook. It responds with
 * 200 as soon as the ensemble keeps its quorum without this member, or with 503 after the timeout.
 * Without `wait`, it returns the current decision and does not announce a stop to the peers.
 */
export function stopRouter(questions: StopQuestions): Router {
  const router = Router({ caseSensitive: true });
  const held = new Map<Response, Held>();

  function hold(request: Request, response: Response, waitMs: number): void {
    const leaving = held.size < MOST_HELD ? undefined : oldestOfMost([...held.values()]);
    leaving?.letGo();
    keepOpen(request);
    const answer = (given: StopAnswer): void => {
      if (!response.writableEnded && !response.destroyed) say(response, given);
    };
    const end = questions.hold(waitMs, answer);
    held.set(response, {
      from: request.socket.remoteAddress ?? '',
      letGo() {
        end();
        held.delete(response);
        answer({ kind: 'given-up', reason: 'too many requests are waiting; try again' });
      },
    });
    response.once('close', () => {
      end();
      held.delete(response);
    });
  }

  router.get('/stop-allowed', (request, response) => {
    const waitMs = waitOf(request.query['wait']);
    if (waitMs === null) {
      const text = 'wait must be a duration of at most 10m, such as /stop-allowed?wait=60s\n';
      response.status(400).type('text/plain').send(text);
      return;
    }
    if (waitMs === 0 || request.method === 'HEAD') say(response, questions.decide());
    else hold(request, response, waitMs);
  });
  return router;
}

/** A request that is waiting until the member may stop. */
interface Held {
  /** The client's address. */
  readonly from: string;
  /** Responds with 503 immediately, to make room for a newer request. */
  letGo(): void;
}

/**
 * Returns the oldest request of the busiest client, so that one client cannot evict the others.
 * Behind a mesh proxy, all requests come from the same address.
 */
function oldestOfMost(held: readonly Held[]): Held | undefined {
  const count = (address: string) => held.filter(({ from }) => from === address).length;
  const most = Math.max(...held.map(({ from }) => count(from)));
  return held.find(({ from }) => count(from) === most);
}

/**
 * Parses the `wait` parameter to milliseconds. Returns 0 if it is absent and `null` if it is
 * invalid.
 */
function waitOf(given: unknown): number | null {
  if (given === undefined) return 0;
  const [, digits = '', unit = ''] =
    typeof given === 'string' ? (/^(\d{1,6})(ms|s|m)$/.exec(given) ?? []) : [];
  const factor = UNITS[unit];
  if (factor === undefined) return null;
  const waitMs = Number(digits) * factor;
  return waitMs <= LONGEST_WAIT_MS ? waitMs : null;
}

function say(response: Response, { kind, reason }: StopAnswer): void {
  response.status(kind === 'allowed' ? 200 : 503).type('text/plain');
  response.send(`${kind}: ${reason}\n`);
}
