import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { startHttpServer } from '../../../../src/agent/http/server.ts';
import { createTlsServerFactory } from '../../../../src/agent/http/tls.ts';
import { fetchSidecarReport } from '../../../../src/cli/diagnose/collect/query-sidecar.ts';
import type { ClientAuthType } from '../../../../src/common/model/web-config.ts';
import { createLeaderReport } from '../../../agent/http/sample-report.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { skipWithout } from '../../../support/tools.ts';

const skip = skipWithout('openssl');

/** Starts a fake sidecar that responds with the given status and a report, and returns its port. */
async function startFakeSidecar(
  t: TestContext,
  { status = 200, clientAuth }: { status?: number; clientAuth?: ClientAuthType },
): Promise<number> {
  const signer = createCertificateAuthority(t);
  const { cert, key } = signer.issue('elsewhere');
  const tlsFactory =
    clientAuth === undefined
      ? undefined
      : createTlsServerFactory({
          config: { clientAuth, minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' },
          cert: signer.textOf(cert),
          key: signer.textOf(key),
          ca: signer.textOf(signer.ca),
        });
  const server = await startHttpServer(
    (_, response) => {
      response.statusCode = status;
      response.end(JSON.stringify(createLeaderReport()));
    },
    {
      host: '127.0.0.1',
      port: 0,
      ...(tlsFactory && { factory: tlsFactory }),
      onError: (error) => assert.fail(error),
    },
  );
  t.after(() => server.stop(0));
  return server.port;
}

test('a quorum-probe sidecar is queried over HTTP, or over HTTPS if it uses TLS', {
  skip,
}, async (t) => {
  for (const clientAuth of [undefined, 'NoClientCert', 'RequestClientCert'] as const) {
    const port = await startFakeSidecar(t, clientAuth === undefined ? {} : { clientAuth });
    const result = await fetchSidecarReport('zk-0', port);
    assert.equal(typeof result === 'object' && result.verdict, 'healthy', String(result));
  }
});

test('the error says why a quorum-probe sidecar rejected the request', { skip }, async (t) => {
  const locked = await startFakeSidecar(t, { clientAuth: 'RequireAndVerifyClientCert' });
  const result = await fetchSidecarReport('zk-0', locked);
  assert.match(String(result), /^the quorum-probe sidecar requires a client certificate \(/);
  for (const clientAuth of [undefined, 'NoClientCert'] as const) {
    const port = await startFakeSidecar(t, { status: 401, ...(clientAuth && { clientAuth }) });
    const guarded = await fetchSidecarReport('zk-0', port);
    assert.equal(guarded, 'the quorum-probe sidecar requires a password (HTTP status 401)');
  }
  const broken = await fetchSidecarReport('zk-0', await startFakeSidecar(t, { status: 500 }));
  assert.equal(broken, 'the quorum-probe sidecar returned no report: HTTP status 500');
});
