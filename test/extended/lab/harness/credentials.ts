import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { getWorkspace } from './workspace.ts';

export const PASSWORD = 'lab-password';

/** The DNS name in the certificate. Consul requires this name for its servers. */
export const SERVER_NAME = 'server.dc1.consul';

/** The paths of the files that servers, tools and probes need for TLS and a login. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** The file for `--server-client-config`. */
  readonly clientConfig: string;
  /** Adds a bearer token to `clientConfig`, as an operator does once the server has issued one. */
  readonly setToken: (token: string) => Promise<void>;
}

/**
 * Writes a certificate for 127.0.0.1 and a client configuration that every lab user can read. If
 * `username` is null, the configuration has only TLS settings.
 */
export async function writeCredentials(
  t: Pick<TestContext, 'after'>,
  label: string,
  username: string | null,
): Promise<Credentials> {
  const authority = createCertificateAuthority(t);
  const pair = authority.issue('server', 'IP:127.0.0.1', `DNS:${SERVER_NAME}`);
  const directory = join(getWorkspace().directory, `${label}-credentials`);
  await mkdir(directory);
  await chmod(directory, 0o755);
  async function write(name: string, text: string): Promise<string> {
    const path = join(directory, name);
    await writeFile(path, text);
    await chmod(path, 0o644);
    return path;
  }
  await write('password', PASSWORD);
  const writeConfig = (login: object) =>
    write('server.yaml', JSON.stringify({ tls_config: { ca_file: 'ca.crt' }, ...login }));
  return {
    ca: await write('ca.crt', authority.textOf(authority.ca)),
    cert: await write('tls.crt', authority.textOf(pair.cert)),
    key: await write('tls.key', authority.textOf(pair.key)),
    clientConfig: await writeConfig(
      username === null ? {} : { basic_auth: { username, password_file: 'password' } },
    ),
    async setToken(token) {
      await write('token', token);
      await writeConfig({ authorization: { credentials_file: 'token' } });
    },
  };
}
