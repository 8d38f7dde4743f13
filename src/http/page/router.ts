import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Router } from 'express';
import type { Report } from '../../model/report.ts';
import { createEventStreams } from '../event-streams.ts';
import { memoizeLast } from '../memoize.ts';
import { renderPage } from './render.ts';
import { style } from './style.ts';
import type { PageView } from './view.ts';

/** The page's own script, as it is shipped beside this module. */
const script = readFileSync(new URL('./live.js', import.meta.url), 'utf8');

/** The page's one policy: its own style and script by hash, its own stream, and nothing else. */
const POLICY = [
  "default-src 'none'",
  `style-src '${hashOf(style)}'`,
  `script-src '${hashOf(script)}'`,
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

function hashOf(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`;
}

export interface StreamLimits {
  readonly maxStreams: number;
  readonly heartbeatMs: number;
}

export const STREAM_LIMITS: StreamLimits = { maxStreams: 16, heartbeatMs: 5_000 };

/**
 * The status page at `/`, and at `/api/v1/stream` the news that it has changed: then open pages fetch it again. It
 * names what it loads relative to itself, so it works behind a path prefix such as the API server's pod proxy.
 */
export function createPageRouter(
  view: PageView,
  limits: StreamLimits = STREAM_LIMITS,
  nowMs: () => number = Date.now,
): Router {
  /** Every event bears this clock, so that pages can tell ages whatever theirs says. */
  const eventOf = (name: 'changed' | 'alive'): string =>
    `event: ${name}\ndata: ${JSON.stringify({ nowMs: nowMs() })}\n\n`;
  const streams = createEventStreams({ ...limits, createHeartbeat: () => eventOf('alive') });
  view.onReport(() => streams.sendAll(eventOf('changed')));
  view.stopSignal.addEventListener('abort', streams.close);

  // One page of a report for all who ask within the same second.
  const pageIn = memoizeLast((_second: number) =>
    memoizeLast((_report: Report) => Buffer.from(renderPage(view.state(nowMs()), script))),
  );
  const router = Router();
  router.get('/', (_request, response) => {
    response
      .set({
        'Content-Security-Policy': POLICY,
        'Cache-Control': 'no-store',
        'Referrer-Policy': 'no-referrer',
        'X-Content-Type-Options': 'nosniff',
      })
      .type('html')
      .send(pageIn(Math.floor(nowMs() / 1_000))(view.report()));
  });
  router.get('/api/v1/stream', (request, response) => {
    if (request.method === 'HEAD') response.type('text/event-stream').end();
    else streams.open(request, response, eventOf('changed'));
  });
  router.get('/runbook/:code', async (request, response) => {
    const section = await runbookSection(request.params.code);
    response.status(section === null ? 404 : 200).type('text/plain');
    response.send(section ?? 'there is no such section, or no runbook in this installation\n');
  });
  return router;
}

const RUNBOOK = new URL('../../../deploy/RUNBOOK.md', import.meta.url);

/** The part of the runbook under this heading, up to the next one; `null` where there is none. */
async function runbookSection(code: string): Promise<string | null> {
  const text = await readFile(RUNBOOK, 'utf8').catch(() => '');
  const section = text.split(/^(?=##+ )/m).find((part) => part.startsWith(`### ${code}\n`));
  return section ?? null;
}
