import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { readCertificate, watchCertificate } from '../../../src/agent/evidence/certificate.ts';

const CHAIN = join(import.meta.dirname, '../../fixtures/certificates/chain.pem');
const chain = readFileSync(CHAIN, 'utf8');
const [leaf = '', authority = ''] = chain.split(/(?<=-----END CERTIFICATE-----\n)/);

const LEAF = {
  subject: 'O=Lab, CN=zk-0',
  notBefore: '2026-11-26T03:08:09.000Z',
  notAfter: '2027-02-24T03:08:09.000Z',
};

function writeTemporaryFile(t: TestContext, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-certificate-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'tls.crt'), text);
  return join(folder, 'tls.crt');
}

test('the certificate that expires first is chosen from any position in a chain', async (t) => {
  assert.deepEqual(await readCertificate(CHAIN), LEAF);
  assert.deepEqual(await readCertificate(writeTemporaryFile(t, authority + leaf)), LEAF);
  const { subject } = await readCertificate(writeTemporaryFile(t, authority));
  assert.equal(subject, 'O=Lab, CN=quorum CA');
});

test('the text that openssl prints around a certificate is ignored', async (t) => {
  const path = writeTemporaryFile(
    t,
    `Certificate:\r\n    Data:\r\n${leaf.replaceAll('\n', '\r\n')}`,
  );
  assert.deepEqual(await readCertificate(path), LEAF);
});

for (const [what, text, expectedError] of [
  ['an empty file', '', /contains no PEM certificate/],
  ['a key store', '\u0000\u0001binary', /contains no PEM certificate/],
  [
    'a certificate followed by a private key',
    `${leaf}-----BEGIN PRIVATE KEY-----\nMC4\n-----END PRIVATE KEY-----\n`,
    /contains a private key; use a file that contains only certificates/,
  ],
  [
    'an EC private key followed by a certificate',
    `-----BEGIN EC PRIVATE KEY-----\nMC4\n-----END EC PRIVATE KEY-----\n${leaf}`,
    /contains a private key/,
  ],
  [
    'a truncated certificate',
    leaf.slice(0, 200) + leaf.slice(-40),
    /tls\.crt (cannot be parsed|contains no PEM certificate)/,
  ],
] as const) {
  test(`${what} is rejected with a reason`, async (t) => {
    await assert.rejects(readCertificate(writeTemporaryFile(t, text)), expectedError);
  });
}

test('the error for a missing file names the file', async () => {
  await assert.rejects(
    readCertificate('/nowhere/tls.crt'),
    /certificate file \/nowhere\/tls\.crt cannot be read: ENOENT.*is it mounted/,
  );
});

test('any text is either parsed or rejected with a one-line error', async (t) => {
  const path = writeTemporaryFile(t, '');
  const pieces = fc.oneof(
    fc.constantFrom(...leaf.split('\n'), '-----BEGIN CERTIFICATE-----'),
    fc.string(),
  );
  await fc.assert(
    fc.property(fc.array(pieces, { maxLength: 20 }), async (lines) => {
      writeFileSync(path, lines.join('\n'));
      await readCertificate(path).then(
        ({ notAfter }) => assert.ok(!Number.isNaN(Date.parse(notAfter))),
        (error: unknown) => assert.ok(error instanceof Error && !error.message.includes('\n')),
      );
    }),
    { numRuns: 200 },
  );
});

test('a renewed file is reloaded after a minute, and an invalid file keeps the last certificate', async (t) => {
  const path = writeTemporaryFile(t, leaf);
  let nowMs = 0;
  const errors: string[] = [];
  const watch = await watchCertificate(path, {
    clock: () => nowMs,
    onError: (reason) => errors.push(reason),
  });
  const pollAfter = async (ms: number, text: string): Promise<string | null> => {
    writeFileSync(path, text);
    nowMs += ms;
    await watch.poll();
    return watch.certificate()?.subject ?? null;
  };
  assert.equal(watch.certificate()?.subject, LEAF.subject);
  assert.equal(await pollAfter(59_000, authority), LEAF.subject);
  assert.equal(await pollAfter(1_000, authority), 'O=Lab, CN=quorum CA');
  assert.equal(await pollAfter(60_000, 'nothing'), 'O=Lab, CN=quorum CA');
  assert.equal(await pollAfter(60_000, 'still nothing'), 'O=Lab, CN=quorum CA');
  assert.equal(errors.length, 2);
  assert.equal(await pollAfter(60_000, leaf), LEAF.subject);
});

test('an invalid file is rejected at start-up', async (t) => {
  const dependencies = { clock: () => 0, onError: assert.fail };
  await assert.rejects(
    watchCertificate(writeTemporaryFile(t, 'nothing'), dependencies),
    /contains no PEM certificate/,
  );
});
