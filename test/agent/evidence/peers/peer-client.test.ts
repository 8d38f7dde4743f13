import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  loadClientConfig,
  watchClientConfig,
} from '../../../../src/agent/evidence/peers/peer-client.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { skipWithout } from '../../../support/tools.ts';

test('an empty, incomplete or mismatched file never replaces the valid client configuration', {
  skip: skipWithout('openssl'),
}, async (t) => {
  const authority = createCertificateAuthority(t);
  const [pair, other] = [authority.issue('client'), authority.issue('other')];
  const path = join(authority.folder, 'client.yaml');
  const token = join(authority.folder, 'token');
  const tls = `tls_config:\n  ca_file: ${authority.ca}\n  cert_file: ${pair.cert}\n  key_file: ${pair.key}\n`;
  const authorization = 'authorization:\n  credentials_file: token\n';
  writeFileSync(token, 'first\n');
  writeFileSync(path, tls + authorization);
  const errors: string[] = [];
  const client = await watchClientConfig(path, (reason) => errors.push(reason));
  const valid = client.value();
  const ca = authority.textOf(authority.ca);
  for (const [file, text, expected] of [
    [pair.cert, `${authority.textOf(other.cert)}\n`, /does not match the certificate/],
    [pair.cert, '', /the certificate is empty/],
    [pair.key, '', /the key is invalid/],
    [authority.ca, '', /the CA bundle is empty/],
    [authority.ca, ca + ca.slice(0, 100), /the CA bundle is empty, incomplete/],
    [token, '\n', /the password or token is empty/],
    [path, '', /no longer sets tls_config/],
    [path, authorization, /no longer sets tls_config/],
    [path, tls, /no longer sets basic_auth or authorization/],
  ] as const) {
    const original = authority.textOf(file);
    writeFileSync(file, text);
    await client.poll();
    assert.deepEqual(client.value(), valid);
    assert.match(errors.pop() ?? '', expected);
    writeFileSync(file, original);
    await client.poll();
    assert.deepEqual(errors, []);
  }
  writeFileSync(token, 'the second\n');
  await client.poll();
  assert.equal(client.value().authorization, 'Bearer the second');
});

test('no mistake in a client configuration puts the secret in the error', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-client-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const secret = 'Zq81invented';
  const path = join(folder, 'client.yaml');
  const isWithoutSecret = (error: Error) => !error.message.includes(secret);
  const passwords = ['|', '>', '!x!', '*', '@', '[', '"', 'a: ', '"a"'].map(
    (start) => start + secret,
  );
  for (const text of [
    ...passwords.map((password) => `basic_auth:\n  username: probe\n  password: ${password}\n`),
    `basic_auth: {username: probe, password: ab,${secret}}`,
    `basic_auth: {username: probe, password:${secret}}`,
    `basic_auth: {username: probe, password_file: ${secret}}`,
    `authorization: {credentials_file: "${secret}\\0"}`,
    `tls_config: {cert: a, key_file: ${secret}}`,
    `${secret}:`,
  ]) {
    writeFileSync(path, text);
    await assert.rejects(loadClientConfig(path), isWithoutSecret, text);
  }
  await assert.rejects(
    loadClientConfig(`authorization: {credentials: ${secret}}`),
    isWithoutSecret,
  );
});

test('an inline configuration starts without its files, and follows them', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-login-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [user, password] = [join(folder, 'user'), join(folder, 'password')];
  const errors: string[] = [];
  const client = await watchClientConfig(
    JSON.stringify({ basic_auth: { username_file: user, password_file: password } }),
    (reason) => errors.push(reason),
  );
  assert.match(errors.join(), /the password or token is empty/);
  writeFileSync(user, 'root\n');
  for (const text of ['first', 'the second']) {
    writeFileSync(password, text);
    await client.poll();
    assert.equal(client.value().authorization, `Basic ${btoa(`root:${text}`)}`);
  }
});

test('an inline configuration must not contain a password', async () => {
  await assert.rejects(
    loadClientConfig('{"basic_auth":{"username":"a","password":"b"}}'),
    /given as text/,
  );
});

test('server_cert_file provides the name to verify', {
  skip: skipWithout('openssl'),
}, async (t) => {
  const authority = createCertificateAuthority(t);
  for (const [names, expected] of [
    ['IP:127.0.0.2,DNS:db.example', 'db.example'],
    ['DNS:*.db.example', 'server.db.example'],
    ['IP:127.0.0.2', '127.0.0.2'],
  ] as const) {
    const { cert } = authority.issue('db', names);
    const { tls } = await loadClientConfig(
      JSON.stringify({ tls_config: { ca_file: authority.ca, server_cert_file: cert } }),
    );
    assert.deepEqual([tls?.serverName, tls?.isUnverified], [expected, false]);
  }
});
