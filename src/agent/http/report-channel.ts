import type { Socket } from 'node:net';
import { Router } from 'express';
import type { SidecarStateReader } from '../../common/model/agent-view.ts';
import { PEER_REPORT_POLLING_ENDPOINT } from '../../common/model/report-channel.ts';
import { fingerprintPeerView, serializePeerView } from './peer-view.ts';

interface ReportChannelOptions {
  readonly view: Pick<SidecarStateReader, 'report' | 'refresh'>;
  readonly stopSignal: AbortSignal;
}

/**
 * Limits on a persistent connection over which another sidecar polls this one. The connection is
 * closed after about five minutes of normal polling, so that changed passwords and certificates
 * take effect. The request limit also bounds the work that one connection can cause.
 */
const MAX_REQUESTS = 300;
const MAX_AGE_MS = 300_000;

const SWITCHING_PROTOCOLS = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${PEER_REPORT_POLLING_ENDPOINT.protocol}\r\n\r\n`;

/**
 * Serves `/api/v1/report/channel`, a persistent connection over which another member's sidecar
 * polls this member's report. The client sends one byte per poll and receives the report, or only
 * its timestamp if nothing relevant has changed. The HTTP server's connection limit and idle
 * timeout also apply to these connections.
 */
export function createPeerReportPollingRouter(options: ReportChannelOptions): Router {
  const sockets = new Set<Socket>();
  options.stopSignal.addEventListener('abort', () => {
    for (const socket of sockets) socket.destroy();
  });

  function serveChannel(socket: Socket): void {
    const expiresMs = performance.now() + MAX_AGE_MS;
    let sentFingerprint: string | null = null;
    let requests = 0;
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    socket.on('data', (chunk: Buffer) => {
      requests += 1;
      const isExpired = requests > MAX_REQUESTS || performance.now() > expiresMs;
      // Close the connection if it has expired, or if the client sent a new request before it read
      // the previous response.
      if (isExpired || chunk.length > 1 || socket.writableLength > 0) {
        socket.destroy();
        return;
      }
      // The upgrade request has refreshed the report, and this call keeps it fresh for the peer's stop decisions.
      void options.view.refresh({ isRepeated: true });
      const report = options.view.report();
      const fingerprint = fingerprintPeerView(report);
      socket.write(fingerprint === sentFingerprint ? `${report.at}\n` : serializePeerView(report));
      sentFingerprint = fingerprint;
    });
    socket.write(SWITCHING_PROTOCOLS);
  }

  const router = Router({ caseSensitive: true });
  router.get('/api/v1/report/channel', (request, response) => {
    if (
      request.method === 'GET' &&
      request.headers.upgrade === PEER_REPORT_POLLING_ENDPOINT.protocol
    ) {
      serveChannel(request.socket);
    } else {
      response.status(426).set('Upgrade', PEER_REPORT_POLLING_ENDPOINT.protocol).type('text/plain');
      response.send(
        'this endpoint is reserved for other quorum-probe sidecars; use /api/v1/report instead\n',
      );
    }
  });
  return router;
}
