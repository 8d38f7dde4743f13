import { createSecureContext, type TLSSocket } from 'node:tls';
import type { ClientAuthType, TlsServerConfig } from '../model/web-config.ts';
import { loadHttps } from '../util/node-http.ts';
import { readFirst, type ServerMaker } from './server.ts';

/** A listener's TLS settings, with the PEM contents of its certificate, key and CA files. */
export interface TlsMaterial {
  readonly config: Pick<TlsServerConfig, 'clientAuth' | 'minVersion' | 'maxVersion'>;
  readonly cert: string;
  readonly key: string;
  readonly ca: string | null;
}

/** Creates an HTTPS server whose certificate can be replaced while it runs. */
export interface TlsServerMaker extends ServerMaker {
  /** Replaces the certificates for new connections. */
  renew(material: TlsMaterial): void;
}

/** Throws if the certificate, key and CA bundle are invalid or do not match. */
export function checkMaterial(material: TlsMaterial): void {
  createSecureContext(contextOf(material));
}

export function tlsServerMaker(material: TlsMaterial): TlsServerMaker {
  const { clientAuth } = material.config;
  let renewServer = (_material: TlsMaterial): void => {};
  return {
    createServer(options, listener) {
      const { headersTimeout = 0 } = options;
      const server = loadHttps().createServer(
        {
          ...options,
          ...contextOf(material),
          handshakeTimeout: headersTimeout,
          requestCert: clientAuth !== 'NoClientCert',
          rejectUnauthorized: clientAuth === 'RequireAndVerifyClientCert',
        },
        listener,
      );
      server.prependListener('secureConnection', (socket) => {
        if (!isWelcome(socket, clientAuth)) socket.destroy();
      });
      readFirst(server, 'connection', headersTimeout, handshakeOf);
      renewServer = (next) => server.setSecureContext(contextOf(next));
      return server;
    },
    renew: (next) => renewServer(next),
  };
}

/** The type of a TLS record that begins a handshake (RFC 8446, section 5.1). */
const HANDSHAKE = 22;
const PLAIN_HTTP =
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\nthis port speaks TLS; use https\n';

/**
 * Passes a TLS handshake through, or returns an error response for a client that sent plain HTTP.
 * Because TLS starts only after the first byte, idle connections allocate no TLS state.
 */
function handshakeOf(sent: Buffer): Buffer | string {
  return sent[0] === HANDSHAKE ? sent : PLAIN_HTTP;
}

function contextOf({ config: { minVersion, maxVersion }, cert, key, ca }: TlsMaterial) {
  return { cert, key, minVersion, maxVersion, ...(ca === null ? {} : { ca }) };
}

function isWelcome(socket: TLSSocket, clientAuth: ClientAuthType): boolean {
  switch (clientAuth) {
    case 'NoClientCert':
    case 'RequestClientCert':
      return true;
    case 'RequireAnyClientCert':
      return hasCertificate(socket);
    case 'VerifyClientCertIfGiven':
      return socket.authorized || !hasCertificate(socket);
    case 'RequireAndVerifyClientCert':
      return socket.authorized;
  }
}

function hasCertificate(socket: TLSSocket): boolean {
  return socket.getPeerX509Certificate() !== undefined;
}
