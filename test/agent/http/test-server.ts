import { request } from 'node:http';
import type { TestContext } from 'node:test';
import { Router } from 'express';
import { createSidecarHttpApp, type SidecarHttpAppOptions } from '../../../src/agent/http/app.ts';
import type { ConnectionLimits } from '../../../src/agent/http/server.ts';
import { type HttpServer, startHttpServer } from '../../../src/agent/http/server.ts';
import type { SidecarStateReader } from '../../../src/common/model/agent-view.ts';
import { createStopAllowedHandler } from '../../../src/hold/stop-allowed.ts';
import { eventually } from '../../support/eventually.ts';
import { BUILD, WATCHED } from './sample-report.ts';

export interface TestResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: string;
}

export interface TestServer {
  readonly server: HttpServer;
  /** Sends one request on a new connection. */
  get(
    path: string,
    headers?: Readonly<Record<string, string>>,
    method?: string,
  ): Promise<TestResponse>;
}

/** Serves `view` on a free loopback port until the test ends. */
export async function serve(
  t: TestContext,
  view: SidecarStateReader,
  changes: Partial<SidecarHttpAppOptions> & { readonly limits?: ConnectionLimits } = {},
): Promise<TestServer> {
  const { limits, ...options } = changes;
  const fail = (error: unknown) => {
    throw error;
  };
  const app = createSidecarHttpApp(view, {
    watched: WATCHED,
    build: BUILD,
    logLinesDropped: () => 0,
    stopAllowed: NO_STOPS,
    authenticate: null,
    ensembleApi: Router(),
    page: createFakePage(),
    onError: fail,
    ...options,
  });
  const server = await startHttpServer(app, {
    host: '127.0.0.1',
    port: 0,
    onError: fail,
    ...(limits ? { limits } : {}),
  });
  t.after(() => server.stop(0));
  return {
    server,
    get: (path, headers = {}, method = 'GET') => ask(server.port, path, headers, method),
  };
}

/** A `/stop-allowed` handler that allows every shutdown immediately. */
export const NO_STOPS = createStopAllowedHandler({
  decide: async () => ({ kind: 'allowed', reason: 'nobody is needed', release: null, checks: [] }),
  hold(_waitMs, answer) {
    answer({ kind: 'allowed', reason: 'nobody is needed', release: null, checks: [] });
    return () => {};
  },
});

/** Replaces the status page, which has its own tests. */
function createFakePage(): Router {
  return Router().get('/', (_request, response) => {
    response.type('text/plain').send('a page\n');
  });
}

/** Polls until the condition is true. */
export async function waitUntil(condition: () => boolean): Promise<void> {
  await eventually({
    what: String(condition),
    withinMs: 60_000,
    pollMs: 5,
    check: () => condition() || null,
  });
}

function ask(
  port: number,
  path: string,
  headers: Readonly<Record<string, string>>,
  method: string,
): Promise<TestResponse> {
  return new Promise((resolve, reject) => {
    const asking = request(
      { host: '127.0.0.1', port, path, headers, method, agent: false },
      (response) => {
        let body = '';
        response.setEncoding('utf8');
        response.on('data', (chunk: string) => {
          body += chunk;
        });
        response.on('end', () => {
          resolve({ status: response.statusCode ?? 0, headers: response.headers, body });
        });
        response.on('error', reject);
      },
    );
    asking.on('error', reject);
    asking.end();
  });
}
