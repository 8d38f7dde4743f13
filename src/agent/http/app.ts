import express, {
  type ErrorRequestHandler,
  type Express,
  type RequestHandler,
  Router,
} from 'express';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import { createReportRouter } from './api.ts';
import { createHealthHandlers, hasJsonParameter } from './health.ts';
import { createMetricsHandler, type MetricsOptions } from './metrics.ts';
import { createRefreshHandler } from './refresh.ts';

export interface SidecarHttpAppOptions extends MetricsOptions {
  /**
   * Authenticates every request except health checks and `/stop-allowed`. `null` disables
   * authentication.
   */
  readonly authenticate: RequestHandler | null;
  /**
   * Handles `/stop-allowed` requests, which ask whether the server in this pod can shut down
   * without breaking the quorum.
   */
  readonly stopAllowed: RequestHandler;
  /** Serves `/api/v1/events` and `/api/v1/ensemble`. */
  readonly ensembleApi: Router;
  /** Serves the status page, its event stream and the runbook. */
  readonly page: Router;
  /** Called if a request fails with an internal error. Client errors are not reported. */
  readonly onError: (error: unknown) => void;
}

/** The kubelet calls these routes, so the apps register them before any authentication. */
function createKubeletRouter(
  view: SidecarStateReader,
  { watched, stopAllowed }: Pick<SidecarHttpAppOptions, 'watched' | 'stopAllowed'>,
): Router {
  const health = createHealthHandlers(view, watched);
  const refresh = createRefreshHandler(view, { isRepeated: false });
  const refreshCounts: RequestHandler = (request, response, next) =>
    hasJsonParameter(request) ? refresh(request, response, next) : next();
  return Router({ caseSensitive: true })
    .get('/readyz', refreshCounts, health.readyz)
    .get('/livez', refreshCounts, health.livez)
    .get('/readyz/:check', refreshCounts, health.oneCheck)
    .get('/healthz', refreshCounts, health.healthz)
    .get('/stop-allowed', createRefreshHandler(view, { isRepeated: true }), stopAllowed);
}

/**
 * Creates the Express app that serves the health endpoints, metrics, API and status page. The app
 * accepts only GET and HEAD. Its handlers serve the latest health report. A request can
 * make up for a deferred scan, but never causes more than the regular ones.
 */
export function createSidecarHttpApp(
  view: SidecarStateReader,
  options: SidecarHttpAppOptions,
): Express {
  const app = createBaseApp();
  app.use(createKubeletRouter(view, options));
  if (options.authenticate !== null) app.use(options.authenticate);
  app.get(
    '/metrics',
    createRefreshHandler(view, { isRepeated: false }),
    createMetricsHandler(view, options),
  );
  // The status page, the CLI and the other sidecars keep reading.
  app.get(['/', '/api/*path'], createRefreshHandler(view, { isRepeated: true }));
  app.use(createReportRouter(view)); // /api/v1/report
  app.use(options.ensembleApi); // /api/v1/events, /api/v1/ensemble
  app.use(options.page); // /, /runbook
  app.use((_request, response) => {
    response
      .status(404)
      .type('text/plain')
      .send(
        'not found; the main routes are /, /metrics, /readyz, /healthz, /livez, /api/v1/report and /runbook\n',
      );
  });
  app.use(createErrorHandler(options.onError));
  return app;
}

/**
 * Creates the Express app for the `--listen-health` port, which serves only the endpoints that the
 * kubelet calls.
 */
export function createHealthApp(
  view: SidecarStateReader,
  { onError, ...options }: Pick<SidecarHttpAppOptions, 'watched' | 'stopAllowed' | 'onError'>,
): Express {
  const app = createBaseApp();
  app.use(createKubeletRouter(view, options));
  app.use((_request, response) => {
    response
      .status(404)
      .type('text/plain')
      .send('not found; this port serves only /livez, /readyz, /healthz and /stop-allowed\n');
  });
  app.use(createErrorHandler(onError));
  return app;
}

function createBaseApp(): Express {
  const app = express();
  app.disable('x-powered-by');
  // Responses are never cached, so computing an ETag would waste CPU.
  app.disable('etag');
  app.use(setSecurityHeaders);
  app.use(rejectWriteMethods);
  return app;
}

const SECURITY_HEADERS = {
  'Cache-Control': 'no-store',
  'Content-Security-Policy': "default-src 'none'; frame-ancestors 'none'",
  'Cross-Origin-Resource-Policy': 'same-origin',
  'Referrer-Policy': 'no-referrer',
  'X-Content-Type-Options': 'nosniff',
};

const setSecurityHeaders: RequestHandler = (_request, response, next) => {
  response.set(SECURITY_HEADERS);
  next();
};

const rejectWriteMethods: RequestHandler = (request, response, next) => {
  if (request.method === 'GET' || request.method === 'HEAD') {
    next();
  } else {
    response
      .status(405)
      .set('Allow', 'GET, HEAD')
      .type('text/plain')
      .send('method not allowed; use GET or HEAD\n');
  }
};

function createErrorHandler(onError: SidecarHttpAppOptions['onError']): ErrorRequestHandler {
  return (error: unknown, _request, response, _next) => {
    const status = getClientErrorStatus(error);
    if (status === null) onError(error);
    if (response.headersSent) {
      // Abort the connection so that the client does not mistake a partial response for a complete
      // one.
      response.destroy();
    } else {
      response.status(status ?? 500).type('text/plain');
      response.send(status === null ? 'internal error\n' : 'bad request\n');
    }
  };
}

/**
 * Returns the 4xx status that Express assigned to a bad request, such as an invalid `%` escape in
 * the path.
 */
function getClientErrorStatus(error: unknown): number | null {
  if (error instanceof Error && 'status' in error && typeof error.status === 'number') {
    return error.status >= 400 && error.status < 500 ? error.status : null;
  }
  return null;
}
