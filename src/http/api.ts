import { readFile } from 'node:fs/promises';
import { type Request, type Response, Router } from 'express';
import type { AgentView } from '../model/agent-view.ts';
import type { EnsembleDocument } from '../model/ensemble.ts';
import type { Report } from '../model/report.ts';
import type { Transition } from '../model/words.ts';
import { keepOpen } from './server.ts';

/** The whole report as JSON, and the JSON Schema it keeps to. */
export function reportRouter(view: AgentView): Router {
  const bytesOf = keepNewest((report: Report) => Buffer.from(JSON.stringify(report)));
  let schema: Promise<Buffer> | null = null;
  const router = Router({ caseSensitive: true });
  router.get('/api/v1/report', (_request, response) => {
    response.type('json').send(bytesOf(view.report()));
  });
  router.get('/api/v1/report/schema', async (_request, response) => {
    schema ??= reportSchemaBytes();
    response.type('application/schema+json').send(await schema);
  });
  return router;
}

/** The schema as the build writes it beside the program; the schema builder alone would cost 3 MiB of heap. */
const SHIPPED = new URL('../report.schema.json', import.meta.url);

async function reportSchemaBytes(): Promise<Buffer> {
  try {
    return await readFile(SHIPPED);
  } catch {
    // Run from its sources, the program has no such file.
    const { publishedSchema, reportSchema } = await import('../model/report-schema.ts');
    return Buffer.from(JSON.stringify(publishedSchema(reportSchema)));
  }
}

/** `make`, run once for each new key: all who ask while the key stays the same get the same value. */
export function keepNewest<Key, Value>(make: (key: Key) => Value): (key: Key) => Value {
  let kept: { readonly key: Key; readonly value: Value } | null = null;
  return (key) => {
    if (kept === null || !Object.is(kept.key, key)) kept = { key, value: make(key) };
    return kept.value;
  };
}

export interface EvidenceSources {
  readonly onTransition: (listener: (transition: Transition) => void) => () => void;
  /** Aborted when the agent stops. */
  readonly stopSignal: AbortSignal;
  readonly transitions: () => readonly Transition[];
  /** What the members' probes say together; `null` where they are not asked. */
  readonly ensemble: () => EnsembleDocument | null;
}

/** `GET /api/v1/events`, as JSON or as server-sent events, and `GET /api/v1/ensemble`. */
export function evidenceRouter(sources: EvidenceSources): Router {
  const router = Router();
  const streams = createStreams({
    mostStreams: 8,
    beatMs: 15_000,
    beat: () => ': still here\n\n',
  });
  sources.onTransition((transition) =>
    streams.sendAll(`event: transition\ndata: ${JSON.stringify(transition)}\n\n`),
  );
  sources.stopSignal.addEventListener('abort', streams.close);
  router.get('/api/v1/events', (request, response) => {
    const wantsStream = request.accepts(['json', 'text/event-stream']) === 'text/event-stream';
    if (wantsStream && request.method === 'GET')
      streams.open(request, response, ': transitions follow\n\n');
    else response.json({ transitions: sources.transitions() });
  });
  router.get('/api/v1/ensemble', (_request, response) => {
    const ensemble = sources.ensemble();
    if (ensemble !== null) response.json(ensemble);
    else
      response.status(404).type('text/plain').send('peers are not asked; start with --ask peers\n');
  });
  return router;
}

/** A reader that lets more than this wait in its connection is dropped. */
const MOST_WAITING_BYTES = 64 * 1024;

interface StreamOptions {
  readonly mostStreams: number;
  /** Sent while nothing happens, so that the other end can tell silence from loss. */
  readonly beatMs: number;
  readonly beat: () => string;
}

/** Streams of server-sent events, a bounded number of them. */
export function createStreams({ mostStreams, beatMs, beat }: StreamOptions) {
  const readers = new Set<Response>();
  let isClosed = false;

  function send(reader: Response, event: string): void {
    if (reader.writableLength > MOST_WAITING_BYTES) reader.destroy();
    else reader.write(event);
  }

  return {
    /** Opens one that begins with `first`, or answers 503 when there are enough. */
    open(request: Request, response: Response, first: string): void {
      if (isClosed || readers.size >= mostStreams) {
        response.status(503).set('Retry-After', '10').type('text/plain');
        response.send(isClosed ? 'stopping\n' : `already ${readers.size} open streams\n`);
        return;
      }
      keepOpen(request);
      response.set('Content-Type', 'text/event-stream').flushHeaders();
      readers.add(response);
      const beats = setInterval(() => send(response, beat()), beatMs);
      response.on('close', () => {
        clearInterval(beats);
        readers.delete(response);
      });
      response.write(first);
    },
    sendAll(event: string): void {
      for (const reader of readers) send(reader, event);
    },
    /** Ends every stream and opens no more. */
    close(): void {
      isClosed = true;
      for (const reader of readers) reader.end();
    },
  };
}
