import { createSecureContext, type TLSSocket } from 'node:tls';
import type { ClientAuthType, TlsServerConfig } from '../../common/model/web-config.ts';
import { loadHttps } from '../../common/util/node-http.ts';
import { interceptFirstBytes, type ServerFactory } from './server.ts';

/** A listener's TLS settings, with the PEM contents of its certificate, key and CA files. */
export interface TlsMaterial {
  readonly config: Pick<TlsServerConfig, 'clientAuth' | 'minVersion' | 'maxVersion'>;
  readonly cert: string;
  readonly key: string;
  readonly ca: string | null;
}

/** Creates an HTTPS server whose certificate can be replaced while it runs. */
export interface TlsServerFactory extends ServerFactory {
  /** Replaces the certificates for new connections. */
  renew(material: TlsMaterial): void;
}

/** Throws if the certificate, key and CA bundle are invalid or do not match. */
export function validateTlsMaterial(material: TlsMaterial): void {
  createSecureContext(buildContextOptions(material));
}

export function createTlsServerFactory(material: TlsMaterial): TlsServerFactory {
  const { clientAuth } = material.config;
  let renewServer = (_material: TlsMaterial): void => {};
  return {
    createServer(options, listener) {
      const { headersTimeout = 0 } = options;
      const server = loadHttps().createServer(
        {
          ...options,
          ...buildContextOptions(material),
          handshakeTimeout: headersTimeout,
          requestCert: clientAuth !== 'NoClientCert',
          rejectUnauthorized: clientAuth === 'RequireAndVerifyClientCert',
        },
        listener,
      );
      server.prependListener('secureConnection', (socket) => {
        if (!isClientAllowed(socket, clientAuth)) socket.destroy();
      });
      interceptFirstBytes(server, 'connection', headersTimeout, requireHandshake);
      renewServer = (next) => server.setSecureContext(buildContextOptions(next));
      return server;
    },
    renew: (next) => renewServer(next),
  };
}

/** The type of a TLS record that begins a handshake (RFC 8446, section 5.1). */
const HANDSHAKE = 22;
const TLS_REQUIRED_RESPONSE =
  'HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain\r\n\r\nthis port requires TLS; use https\n';

/**
 * Passes a TLS handshake through, or returns an error response for a client that sent plain HTTP.
 * Because TLS starts only after the first byte, idle connections allocate no TLS state.
 */
function requireHandshake(sent: Buffer): Buffer | string {
  return sent[0] === HANDSHAKE ? sent : TLS_REQUIRED_RESPONSE;
}

function buildContextOptions({ config: { minVersion, maxVersion }, cert, key, ca }: TlsMaterial) {
  return { cert, key, minVersion, maxVersion, ...(ca === null ? {} : { ca }) };
}

function isClientAllowed(socket: TLSSocket, clientAuth: ClientAuthType): boolean {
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
