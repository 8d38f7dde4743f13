import type { RequestHandler } from 'express';
import { createEventStreams } from '../agent/http/event-streams.ts';
import type { PageUpdate } from './render.ts';
import type { StatusPageDataProvider } from './view.ts';

export interface StreamLimits {
  readonly maxStreams: number;
  readonly heartbeatMs: number;
  /**
   * The delay between a new report and the page update. All reports that arrive during the delay
   * cause only one update.
   */
  readonly debounceMs: number;
}

export const STREAM_LIMITS: StreamLimits = { maxStreams: 16, heartbeatMs: 5_000, debounceMs: 200 };

/**
 * Serves the server-sent events at `/api/v1/stream`. An open status page uses `page` (new HTML) and
 * `beat` (a heartbeat). Clients that fetch the report themselves use `changed` (a new report
 * exists) and `alive` (a heartbeat). The HTML is rendered once for all clients, and only while at
 * least one is connected.
 *
 * The data of each event is a JSON object whose `nowMs` is the sidecar's clock in Unix milliseconds.
 * A `page` event also has the fields of `PageUpdate`, whose HTML can differ between releases.
 */
export function createLiveUpdateHandler(
  view: StatusPageDataProvider,
  render: () => PageUpdate,
  limits: StreamLimits,
  getNowMs: () => number,
): RequestHandler {
  /**
   * The page content that was last sent to the browsers. The next update includes only the sections
   * that differ from this content.
   */
  let current: PageUpdate | null = null;
  let isUpdateScheduled = false;

  const formatEvent = (name: 'page' | 'beat' | 'changed' | 'alive', update?: PageUpdate) =>
    `event: ${name}\ndata: ${JSON.stringify({ nowMs: getNowMs(), ...update })}\n\n`;
  const streams = createEventStreams({
    ...limits,
    createHeartbeat() {
      // Update the page on every heartbeat, because the displayed durations and the timeline
      // advance even without a new health report.
      scheduleUpdate();
      void view.refresh({ isRepeated: true });
      return formatEvent('beat') + formatEvent('alive');
    },
  });

  function scheduleUpdate(): void {
    if (isUpdateScheduled) return;
    isUpdateScheduled = true;
    setTimeout(sendUpdate, limits.debounceMs).unref();
  }

  function sendUpdate(): void {
    isUpdateScheduled = false;
    try {
      const next = render();
      const changed = Object.entries(next.sections).filter(
        ([id, html]) => current?.sections[id] !== html,
      );
      current = next;
      streams.sendAll(formatEvent('page', { ...next, sections: Object.fromEntries(changed) }));
    } catch {
      // Rendering failed. Disconnect the browsers instead of throwing, because an exception in a
      // timer would crash the sidecar. When they reconnect, the HTTP error handler logs the same
      // error.
      streams.disconnectAll();
    }
  }

  view.onReport(() => {
    if (!streams.hasClients()) return;
    streams.sendAll(formatEvent('changed'));
    scheduleUpdate();
  });
  if (view.stopSignal.aborted) streams.close();
  view.stopSignal.addEventListener('abort', streams.close);

  return (request, response) => {
    if (request.method === 'HEAD') {
      response.type('text/event-stream').end();
      return;
    }
    streams.open(request, response, () => {
      if (current === null || !streams.hasClients()) current = render();
      return formatEvent('page', current) + formatEvent('changed');
    });
  };
}
