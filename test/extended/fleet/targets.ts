import { once } from 'node:events';
import { createServer } from 'node:http';
import * as z from 'zod';

/** Fake sidecars that share one loopback port, each under its own path. */
export interface Targets {
  readonly port: number;
  close(): void;
}

/** Returns the metrics for a path, or `null` if that target is down. */
export type ScrapeHandler = (path: string) => Promise<string | null>;

const addressSchema = z.object({ port: z.int() });

/** Starts the HTTP server for the fake scrape targets. It allows keep-alive connections. */
export async function serveTargets(answer: ScrapeHandler): Promise<Targets> {
  const server = createServer((request, response) => {
    answer(request.url ?? '').then(
      (text) => {
        if (text === null) response.writeHead(503).end();
        else response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(text);
      },
      () => response.writeHead(500).end(),
    );
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: addressSchema.parse(server.address()).port,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}
