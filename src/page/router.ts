import { Router } from 'express';
import type { Report } from '../common/model/report.ts';
import { memoizeLast } from '../common/util/pure/collections.ts';
import { renderPage, renderPageUpdate } from './render.ts';
import { sendHtml } from './send-html.ts';
import { createLiveUpdateHandler, STREAM_LIMITS, type StreamLimits } from './stream.ts';
import type { PageState, StatusPageDataProvider } from './view.ts';

/**
 * Serves the status page and its event stream. The pages use relative URLs, so they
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
  const getUpdate = cacheRendering(renderPageUpdate);

  const router = Router();
  router.get('/', (request, response) => {
    // A tab that has no stream polls for the data of a `page` event.
    if (request.query['format'] === 'json') response.json({ nowMs: getNowMs(), ...getUpdate() });
    else sendHtml(response, getPage());
  });
  router.get('/api/v1/stream', createLiveUpdateHandler(view, getUpdate, limits, getNowMs));
  return router;
}
