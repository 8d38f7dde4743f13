import type { RequestHandler } from 'express';
import { createEventStreams } from '../event-streams.ts';
import type { PageUpdate } from './render.ts';
import type { PageView } from './view.ts';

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
 * Serves `/api/v1/stream`. The events `page` and `beat` update an open status page, and `changed`
 * and `alive` notify clients that fetch the data themselves. The page is rendered only while a
 * client is connected, and once for all clients.
 */
export function createStreamHandler(
  view: PageView,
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
      // Durations and the timeline advance even if no new report arrives.
      scheduleUpdate();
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
      // An exception in a timer would crash the probe. When the clients reconnect, the request
      // fails with the same error, which the app then logs.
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
