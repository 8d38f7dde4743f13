import type { Request, Response } from 'express';
import { keepConnectionOpen } from './server.ts';

/** A client is disconnected if more than this many bytes are buffered for it. */
const MAX_BUFFERED_BYTES = 256 * 1024;

interface StreamOptions {
  readonly maxStreams: number;
  /**
   * Interval of the heartbeat, which lets a client distinguish an idle stream from a dead
   * connection.
   */
  readonly heartbeatMs: number;
  readonly createHeartbeat: () => string;
}

/** Manages a limited number of server-sent event streams. */
export function createEventStreams({ maxStreams, heartbeatMs, createHeartbeat }: StreamOptions) {
  const readers = new Set<Response>();
  let isClosed = false;

  function send(reader: Response, event: string | Buffer): void {
    if (reader.writableEnded) return;
    if (reader.writableLength > MAX_BUFFERED_BYTES) reader.destroy();
    else reader.write(event);
  }

  return {
    /**
     * Opens a stream and sends its first events. Responds with 503 if the stream limit is reached.
     */
    open(request: Request, response: Response, createFirst: () => string): void {
      if (isClosed || readers.size >= maxStreams) {
        response.status(503).set('Retry-After', '10').type('text/plain');
        response.send(
          isClosed
            ? 'quorum-probe is shutting down\n'
            : `the limit of ${maxStreams} open event streams is reached; retry later\n`,
        );
        return;
      }
      const first = createFirst();
      keepConnectionOpen(request);
      response.set('Content-Type', 'text/event-stream').flushHeaders();
      readers.add(response);
      const heartbeatTimer = setInterval(() => send(response, createHeartbeat()), heartbeatMs);
      response.on('close', () => {
        clearInterval(heartbeatTimer);
        readers.delete(response);
      });
      response.write(first);
    },
    sendAll(event: string): void {
      // All clients share one buffer, so slow clients do not multiply the memory use.
      const bytes = Buffer.from(event);
      for (const reader of readers) send(reader, bytes);
    },
    hasClients: () => readers.size > 0,
    disconnectAll(): void {
      for (const reader of readers) reader.destroy();
    },
    /** Ends all open streams and rejects new ones. */
    close(): void {
      isClosed = true;
      for (const reader of readers) reader.end();
      readers.clear();
    },
  };
}
