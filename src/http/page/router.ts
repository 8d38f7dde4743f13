import { type Response, Router } from 'express';
import { memoizeLast } from '../../model/collections.ts';
import type { Report } from '../../model/report.ts';
import { CONTENT_SECURITY_POLICY } from './document.ts';
import { renderPage, renderPageUpdate } from './render.ts';
import { readRunbookSection } from './runbook.ts';
import { createLiveUpdateHandler, STREAM_LIMITS, type StreamLimits } from './stream.ts';
import type { PageState, StatusPageDataProvider } from './view.ts';

/**
 * Serves the status page, its event stream and the runbook. The pages use relative URLs, so they
 * also work behind a path prefix such as the API server's pod proxy.
 */
export function createPageRouter(
  view: StatusPageDataProvider,
  limits: StreamLimits = STREAM_LIMITS,
  getNowMs: () => number = Date.now,
): Router {
  /**
   * Caches the output of `render` for up to a second, or until the health report changes, so that
   * many clients cost no more CPU than one.
   */
  function cacheRendering<Output>(render: (state: PageState) => Output): () => Output {
    const cached = memoizeLast((_second: number, _report: Report) =>
      render(view.state(getNowMs())),
    );
    return () => cached(Math.floor(getNowMs() / 1_000), view.report());
  }
  const getPage = cacheRendering((state) => Buffer.from(renderPage(state)));

  const router = Router();
  router.get('/', (_request, response) => sendHtml(response, getPage()));
  router.get(
    '/api/v1/stream',
    createLiveUpdateHandler(view, cacheRendering(renderPageUpdate), limits, getNowMs),
  );
  router.get('/runbook/:code', async (request, response) => {
    const section = await readRunbookSection(request.params.code);
    response.vary('Accept');
    if (section === null) {
      response
        .status(404)
        .type('text/plain')
        .send(
          'runbook section not found; either the name is wrong or the runbook is not installed\n',
        );
    } else if (request.accepts(['text/plain', 'text/html']) === 'text/html') {
      const { renderRunbookPage } = await import('./runbook-page.ts');
      sendHtml(response, await renderRunbookPage(section, view.report()));
    } else {
      response.type('text/plain').send(section.markdown);
    }
  });
  return router;
}

function sendHtml(response: Response, html: Buffer | string): void {
  response.set('Content-Security-Policy', CONTENT_SECURITY_POLICY).type('html').send(html);
}
