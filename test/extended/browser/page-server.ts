import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Socket } from 'node:net';
import express from 'express';
import { createPageRouter } from '../../../src/page/router.ts';
import { createRunbookRouter } from '../../../src/page/runbook/router.ts';
import { STREAM_LIMITS, type StreamLimits } from '../../../src/page/stream.ts';
import type { PageState } from '../../../src/page/view.ts';
import { createFakePageView, type FakeView } from '../../page/fake-view.ts';
import { NOW_MS } from '../../page/states.ts';

export interface PageServer extends FakeView {
  readonly url: string;
  /** Closes all connections and rejects new ones until `goOnline` is called. */
  goOffline(): void;
  goOnline(): void;
  close(): Promise<void>;
}

/** Creates a clock that starts at the time of the sample states. */
function createClock(): () => number {
  const beganMs = performance.now();
  return () => NOW_MS + Math.round(performance.now() - beganMs);
}

/** Serves the page from a real HTTP server that the test can take offline. */
export async function servePage(
  state: PageState,
  limits: Partial<StreamLimits> = {},
  nowMs: () => number = createClock(),
): Promise<PageServer> {
  const fake = createFakePageView(state);
  const app = express().use(
    createPageRouter(fake.view, { ...STREAM_LIMITS, heartbeatMs: 200, ...limits }, nowMs),
    createRunbookRouter({
      builtInProfiles: [],
      profile: fake.view.state(nowMs()).profile,
      getReport: fake.view.report,
    }),
  );
  const server = createServer(app);
  const sockets = new Set<Socket>();
  let isOffline = false;
  server.on('connection', (socket) => {
    if (isOffline) socket.destroy();
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  return {
    ...fake,
    url: `http://127.0.0.1:${port}`,
    goOffline() {
      isOffline = true;
      for (const socket of sockets) socket.destroy();
    },
    goOnline() {
      isOffline = false;
    },
    async close() {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
