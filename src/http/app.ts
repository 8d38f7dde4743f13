import express, {
  type ErrorRequestHandler,
  type Express,
  type Request,
  type RequestHandler,
  type Response,
  Router,
} from 'express';
import type { AgentView } from '../model/agent-view.ts';
import { reportRouter } from './api.ts';
import { healthRouter } from './health.ts';
import { type MetricsOptions, metricsRouter } from './metrics.ts';
import { keepOpen } from './server.ts';

export interface AppOptions extends MetricsOptions {
  /** Lets requests in, health and stops aside; `null` where everybody is. */
  readonly authenticate: RequestHandler | null;
  /** Answers whether this member's server may stop. */
  readonly stops: StopQuestions;
  /** Serves the events and what the members say together. */
  readonly evidence: Router;
  /** Serves `GET /` and what belongs to it, last in line. */
  readonly page: Router;
  /** Is told of a request that failed by a fault of ours, never of a client's mistake. */
  readonly onError: (error: unknown) => void;
}

/**
 * Health, metrics, report and page over one view of the agent. GET and HEAD only; everything is
 * read from the view, and no request starts work.
 */
export function createApp(view: AgentView, options: AppOptions): Express {
  const app = healthFirst(view, options);
  if (options.authenticate !== null) app.use(options.authenticate);
  app.use(metricsRouter(view, options));
  app.use(reportRouter(view));
  app.use(options.evidence);
  app.use(options.page);
  app.use((_request, response) => {
    response.status(404).type('text/plain').send('not found\n');
  });
  app.use(failure(options.onError));
  return app;
}

/** What the kubelet asks alone, for a listener of its own. */
export function createHealthApp(
  view: AgentView,
  { onError, ...options }: Pick<AppOptions, 'watched' | 'stops' | 'onError'>,
): Express {
  const app = healthFirst(view, options);
  app.use((_request, response) => {
    response.status(404).type('text/plain').send('not found; only health is served here\n');
  });
  app.use(failure(onError));
  return app;
}

/** What is never refused for load comes before all that may be. */
function healthFirst(
  view: AgentView,
  { watched, stops }: Pick<AppOptions, 'watched' | 'stops'>,
): Express {
  const app = express();
  app.disable('x-powered-by');
  // Every answer is of the moment: hashing it for a tag would be work for nothing.
  app.disable('etag');
  app.use(headers);
  app.use(readOnly);
  app.use(healthRouter(view, watched));
  app.use(stopRouter(stops));
  return app;
}

const headers: RequestHandler = (_request, response, next) => {
  response.set({
    'Cache-Control': 'no-store',
    'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
    'Cross-Origin-Resource-Policy': 'same-origin',
    'Referrer-Policy': 'no-referrer',
    'X-Content-Type-Options': 'nosniff',
  });
  next();
};

const readOnly: RequestHandler = (request, response, next) => {
  if (request.method === 'GET' || request.method === 'HEAD') {
    next();
  } else {
    response.status(405).set('Allow', 'GET, HEAD').type('text/plain').send('GET and HEAD only\n');
  }
};

function failure(onError: AppOptions['onError']): ErrorRequestHandler {
  return (error: unknown, _request, response, _next) => {
    const status = clientFault(error);
    if (status === null) onError(error);
    if (response.headersSent) {
      // So that the client does not take a part for the whole.
      response.destroy();
    } else {
      response.status(status ?? 500).type('text/plain');
      response.send(status === null ? 'internal error\n' : 'bad request\n');
    }
  };
}

/** The 4xx status that express gave an error for what the client sent, such as a broken `%` in the path. */
function clientFault(error: unknown): number | null {
  if (error instanceof Error && 'status' in error && typeof error.status === 'number') {
    return error.status >= 400 && error.status < 500 ? error.status : null;
  }
  return null;
}

/** How a question ended; see the agent's stop requests, which answer it. */
export interface StopAnswer {
  readonly kind: 'allowed' | 'held' | 'timed-out' | 'given-up';
  readonly reason: string;
}

/** Who answers whether this member's server may stop. */
export interface StopQuestions {
  /** The decision of this moment. */
  decide(): StopAnswer;
  /** Answers once, after `waitMs` at the latest, and gives what ends the question without an answer. */
  hold(waitMs: number, answer: (answer: StopAnswer) => void): () => void;
}

/** One at a time is usual; who comes always gets a place. */
const MOST_HELD = 8;
/** Longer than any sensible grace period of a pod. */
const LONGEST_WAIT_MS = 600_000;
const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000 };

/**
 * `GET /stop-allowed?wait=60s`, for a container's `preStop.httpGet`: answers 200 as soon as the ensemble can
 * spare this member, and 503 where it could not within the time. Without `wait` it only says whether it could
 * now, and no other member learns of the question.
 */
function stopRouter(questions: StopQuestions): Router {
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
      const text = 'wait must be a time of at most 10m, such as /stop-allowed?wait=60s\n';
      response.status(400).type('text/plain').send(text);
      return;
    }
    if (waitMs === 0 || request.method === 'HEAD') say(response, questions.decide());
    else hold(request, response, waitMs);
  });
  return router;
}

/** An answer that waits for the ensemble. */
interface Held {
  /** The client's address. */
  readonly from: string;
  /** Answers at once. */
  letGo(): void;
}

/** The oldest of the address that has most: a crowd takes its own places. In a mesh all come from one address. */
function oldestOfMost(held: readonly Held[]): Held | undefined {
  const count = (address: string) => held.filter(({ from }) => from === address).length;
  const most = Math.max(...held.map(({ from }) => count(from)));
  return held.find(({ from }) => count(from) === most);
}

/** A time in milliseconds; 0 where none is given, `null` for what is no time. */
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
