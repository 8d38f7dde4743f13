import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:https';
import { connect as connectPlain } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import {
  type ConnectionLimits,
  DEFAULT_CONNECTION_LIMITS,
  type HttpServer,
  keepConnectionOpen,
  startHttpServer,
} from '../../../src/agent/http/server.ts';
import {
  createTlsServerFactory,
  type TlsMaterial,
  type TlsServerFactory,
} from '../../../src/agent/http/tls.ts';
import type { ClientAuthType } from '../../../src/common/model/web-config.ts';
import {
  type Authority,
  createCertificateAuthority,
  type KeyPair,
} from '../../support/certificates.ts';
import { skipWithout } from '../../support/tools.ts';
import { connectRawClient, formatRequest } from './raw-client.ts';
import { waitUntil } from './test-server.ts';

const skip = skipWithout('openssl');
const large = Buffer.alloc(3_000_000, 'a');

interface Secured {
  readonly server: HttpServer;
  readonly maker: TlsServerFactory;
  readonly by: Authority;
  readonly material: TlsMaterial;
  /** Resolves to the response status, or to the connection error. */
  get(path: string, client?: KeyPair, ca?: string): Promise<number | string>;
}

async function startTlsServer(
  t: TestContext,
  changes: {
    readonly clientAuth?: ClientAuthType;
    readonly limits?: Partial<ConnectionLimits>;
  } = {},
): Promise<Secured> {
  const by = createCertificateAuthority(t);
  const { cert, key } = by.issue('server', 'IP:127.0.0.1', 'DNS:localhost');
  const material: TlsMaterial = {
    config: {
      clientAuth: changes.clientAuth ?? 'NoClientCert',
      minVersion: 'TLSv1.2',
      maxVersion: 'TLSv1.3',
    },
    cert: by.textOf(cert),
    key: by.textOf(key),
    ca: by.textOf(by.ca),
  };
  const maker = createTlsServerFactory(material);
  const server = await startHttpServer(
    (asked, response) => {
      if (asked.url === '/open') {
        keepConnectionOpen(asked);
        response.write('begun');
      } else response.end(asked.url === '/large' ? large : 'ok');
    },
    {
      host: '127.0.0.1',
      port: 0,
      onError: assert.fail,
      factory: maker,
      limits: { ...DEFAULT_CONNECTION_LIMITS, ...changes.limits },
    },
  );
  t.after(() => server.stop(0));
  const get = (path: string, client?: KeyPair, ca = by.textOf(by.ca)) =>
    new Promise<number | string>((resolve) => {
      const certificate =
        client === undefined ? {} : { cert: by.textOf(client.cert), key: by.textOf(client.key) };
      const options = { host: '127.0.0.1', port: server.port, path, ca, agent: false };
      const asking = request({ ...options, ...certificate }, (response) => {
        let bytes = 0;
        response.on('data', (chunk: Buffer) => {
          bytes += chunk.length;
        });
        response.on('end', () =>
          resolve(path === '/large' ? bytes : (response.statusCode ?? 'none')),
        );
        response.on('error', (error) => resolve(error.message));
      });
      asking.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
      asking.end();
    });
  return { server, maker, by, material, get };
}

test('small and large responses arrive complete over TLS', { skip }, async (t) => {
  const { get } = await startTlsServer(t);
  assert.equal(await get('/'), 200);
  assert.equal(await get('/large'), large.length);
});

test('plain HTTP on a TLS port gets an explanatory error', { skip }, async (t) => {
  const { server } = await startTlsServer(t);
  const client = await connectRawClient(t, server.port);
  client.send(formatRequest('/'));
  assert.match(
    await client.closed(),
    /^HTTP\/1\.1 400 [\s\S]*this port requires TLS; use https\n$/,
  );
});

const CLIENTS: readonly (readonly [
  ClientAuthType,
  none: boolean,
  untrusted: boolean,
  known: boolean,
])[] = [
  ['NoClientCert', true, true, true],
  ['RequestClientCert', true, true, true],
  ['RequireAnyClientCert', false, true, true],
  ['VerifyClientCertIfGiven', true, false, true],
  ['RequireAndVerifyClientCert', false, false, true],
];

for (const [clientAuth, none, untrusted, known] of CLIENTS) {
  test(`${clientAuth} accepts exactly the documented clients`, { skip }, async (t) => {
    const { get, by } = await startTlsServer(t, { clientAuth });
    const foreign = createCertificateAuthority(t, 'another authority').issue('untrusted');
    assert.equal((await get('/')) === 200, none, 'without a certificate');
    assert.equal(
      (await get('/', foreign)) === 200,
      untrusted,
      'with a certificate from another CA',
    );
    assert.equal((await get('/', by.issue('client'))) === 200, known, 'with a certificate of ours');
  });
}

test('new connections use a renewed certificate', { skip }, async (t) => {
  const { get, maker, by, material } = await startTlsServer(t);
  const later = createCertificateAuthority(t, 'the next authority');
  const { cert, key } = later.issue('server', 'IP:127.0.0.1');
  maker.renew({ ...material, cert: later.textOf(cert), key: later.textOf(key) });
  assert.equal(await get('/', undefined, later.textOf(later.ca)), 200);
  assert.notEqual(await get('/', undefined, by.textOf(by.ca)), 200);
});

test('the header timeout closes an unfinished handshake', { skip }, async (t) => {
  // The timeout also applies to the valid request at the end, whose handshake may be slow under load.
  const { server, get } = await startTlsServer(t, { limits: { headersMs: 1_000 } });
  const silent = await connectRawClient(t, server.port);
  const half = await connectRawClient(t, server.port);
  // These bytes start a TLS record but do not complete it.
  half.socket.write(Buffer.from([22, 3, 1, 2, 0, 1, 0]));
  await Promise.all([silent.closed(), half.closed()]);
  assert.equal(await get('/'), 200);
});

test('the header timeout closes a connection that sends no request after the handshake', {
  skip,
}, async (t) => {
  const { server } = await startTlsServer(t, { limits: { headersMs: 200 } });
  const client = await connectTls(t, server.port);
  client.resume();
  await once(client, 'close');
});

test('unfinished handshakes are evicted for new clients', { skip }, async (t) => {
  const limits = { maxConnections: 8 };
  const { server, get } = await startTlsServer(t, { limits });
  for (let count = 0; count < 40; count += 1) {
    const client = await connectRawClient(t, server.port);
    if (count % 2 === 0) client.socket.write(Buffer.from([22, 3, 1, 2, 0]));
  }
  for (let count = 0; count < 5; count += 1) assert.equal(await get('/'), 200);
  await waitUntil(() => server.connections().open <= 8);
});

test('a TLS response marked with keepConnectionOpen is not evicted', { skip }, async (t) => {
  const { server } = await startTlsServer(t, { limits: { maxConnections: 8 } });
  const open = await connectTls(t, server.port);
  open.write(formatRequest('/open'));
  await once(open, 'data');
  for (let count = 0; count < 40; count += 1) await connectRawClient(t, server.port);
  const next = await connectTls(t, server.port);
  next.write(formatRequest('/'));
  await once(next, 'data');
  assert.equal(open.destroyed, false);
});

test('a client that disconnects at any stage leaks no connection', {
  skip,
}, async (t) => {
  const { server } = await startTlsServer(t);
  for (let count = 0; count < 30; count += 1) {
    const plain = connectPlain(server.port, '127.0.0.1');
    plain.on('error', () => {});
    const client = connect({ socket: plain, rejectUnauthorized: false });
    client.on('error', () => {});
    const ends = [
      () => plain.resetAndDestroy(),
      () => client.destroy(),
      () => client.end(),
      () => client.end(formatRequest('/large')),
    ];
    await once(plain, 'connect');
    if (count % 3 > 0) await once(client, 'secureConnect');
    ends[count % ends.length]?.();
    client.resume();
  }
  await waitUntil(() => server.connections().open === 0);
});

async function connectTls(t: TestContext, port: number): Promise<TLSSocket> {
  const client = connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
  t.after(() => client.destroy());
  client.on('error', () => {});
  await once(client, 'secureConnect');
  return client;
}
