import { readFile } from 'node:fs/promises';
import { Router } from 'express';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import type { EnsembleStatusDocument } from '../../common/model/ensemble.ts';
import type { Report } from '../../common/model/report.ts';
import type { Transition } from '../../common/model/transition.ts';
import { memoizeLast } from '../../common/util/pure/collections.ts';
import { createEventStreams } from './event-streams.ts';
import { serializePeerView } from './peer-view.ts';

/** Serves this member's latest health report as JSON, and the JSON Schema of that report. */
export function createReportRouter(view: SidecarStateReader): Router {
  const serializeReport = memoizeLast((report: Report) => Buffer.from(JSON.stringify(report)));
  let schema: Promise<Buffer> | null = null;
  const router = Router({ caseSensitive: true });
  router.get('/api/v1/report', (request, response) => {
    const serialize = request.query['view'] === 'peer' ? serializePeerView : serializeReport;
    response.type('json').send(serialize(view.report()));
  });
  router.get('/api/v1/report/schema', async (_request, response) => {
    schema ??= loadReportSchema();
    response.type('application/schema+json').send(await schema);
  });
  return router;
}

/**
 * The report's JSON Schema, generated at build time. Generating it at runtime would need 3 MiB of
 * additional heap.
 */
const BUILT_SCHEMA_FILE = new URL('../report.schema.json', import.meta.url);

async function loadReportSchema(): Promise<Buffer> {
  try {
    return await readFile(BUILT_SCHEMA_FILE);
  } catch {
    // The file does not exist if the program runs from its TypeScript sources.
    const { toPublishedJsonSchema, reportSchema } = await import(
      '../../common/model/report-schema.ts'
    );
    return Buffer.from(JSON.stringify(toPublishedJsonSchema(reportSchema)));
  }
}

interface EnsembleApiDependencies {
  readonly onTransition: (listener: (transition: Transition) => void) => () => void;
  /** Aborted when the sidecar shuts down, which ends all open event streams. */
  readonly stopSignal: AbortSignal;
  readonly transitions: () => readonly Transition[];
  /**
   * Returns the combined health reports of all members, or `null` if this sidecar does not query
   * the other sidecars (`--ask peers`).
   */
  readonly ensemble: () => EnsembleStatusDocument | null;
}

/** Serves `GET /api/v1/events` (as JSON or server-sent events) and `GET /api/v1/ensemble`. */
export function createEnsembleApiRouter(sources: EnsembleApiDependencies): Router {
  const router = Router();
  const streams = createEventStreams({
    maxStreams: 8,
    heartbeatMs: 15_000,
    createHeartbeat: () => ': still here\n\n',
  });
  sources.onTransition((transition) =>
    streams.sendAll(`event: transition\ndata: ${JSON.stringify(transition)}\n\n`),
  );
  sources.stopSignal.addEventListener('abort', streams.close);
  router.get('/api/v1/events', (request, response) => {
    const wantsStream = request.accepts(['json', 'text/event-stream']) === 'text/event-stream';
    if (wantsStream && request.method === 'GET')
      streams.open(request, response, () => ': transitions follow\n\n');
    else response.json({ transitions: sources.transitions() });
  });
  router.get('/api/v1/ensemble', (_request, response) => {
    const ensemble = sources.ensemble();
    if (ensemble !== null) response.json(ensemble);
    else
      response
        .status(404)
        .type('text/plain')
        .send('this sidecar does not query the other members; start it with --ask peers\n');
  });
  return router;
}
