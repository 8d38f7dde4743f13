import { encodeBasicAuth, type HttpClientConfig } from '../../../common/io/client-connection.ts';
import { type TextFileReader, watchFiles } from '../../../common/io/file-watcher.ts';
import {
  findCertifiedName,
  readSecretConfigText,
  readSecretText,
  validatePemTexts,
} from '../../../common/io/secret-files.ts';
import type { InlineOrFileSecret } from '../../../common/model/web-config.ts';
import { getErrorMessage } from '../../../common/util/pure/errors.ts';
import { readRegularFile } from '../../../common/util/regular-file.ts';
import { isInlineClientConfig, readClientConfig } from '../../config/web-config.ts';

const INLINE_CONFIG_NAME = 'the inline client configuration';

interface LoadedClientConfig {
  readonly config: HttpClientConfig;
  /** True if the file that should contain the password or token is empty. */
  readonly isSecretEmpty: boolean;
}

/**
 * Loads TLS settings and credentials from a file in Prometheus' HTTP client format, and reloads it
 * when it changes. Rejects if the file is unreadable or invalid.
 */
export async function watchClientConfig(source: string, onError: (reason: string) => void) {
  const path = isInlineClientConfig(source) ? INLINE_CONFIG_NAME : source;
  const files = await watchFiles((read) => readClientFiles(source, read), {
    async reload({ current, load }) {
      const next = await load();
      validateCredentials(path, next);
      rejectRemovedSettings(path, current.config, next.config);
      return next;
    },
    error: (reason) => onError(`${reason}; the last valid configuration remains in use`),
  });
  // Unusable credentials do not prevent the start, because another container may still write them.
  try {
    validateCredentials(path, files.value());
  } catch (error) {
    onError(getErrorMessage(error));
  }
  return { value: () => files.value().config, poll: files.poll };
}

function validateCredentials(path: string, { config, isSecretEmpty }: LoadedClientConfig): void {
  if (isSecretEmpty) throw new Error(`${path}: the password or token is empty`);
  if (config.tls !== null) validatePemTexts(config.tls, `${path}: tls_config`);
}

/**
 * Throws if a reloaded configuration lacks a protection that the current one has, because an empty or
 * half-written file is valid YAML too.
 */
function rejectRemovedSettings(
  path: string,
  current: HttpClientConfig,
  next: HttpClientConfig,
): void {
  const kept = listProtections(next);
  const removed = listProtections(current).find((name) => !kept.includes(name));
  if (removed === undefined) return;
  throw new Error(
    `${path}: the file no longer sets ${removed}, so it may be half-written; restart the sidecar if the change is intended`,
  );
}

function listProtections({ tls, authorization }: HttpClientConfig): string[] {
  return [
    ...(tls === null ? [] : ['tls_config']),
    ...(tls?.ca === undefined ? [] : ['a CA bundle']),
    ...(tls?.cert === undefined ? [] : ['a client certificate']),
    ...(authorization === null ? [] : ['basic_auth or authorization']),
  ];
}

/** Reads a client configuration file and the certificates and password that it references. */
export async function loadClientConfig(
  source: string,
  read: TextFileReader = readRegularFile,
): Promise<HttpClientConfig> {
  return (await readClientFiles(source, read)).config;
}

async function readClientFiles(source: string, read: TextFileReader): Promise<LoadedClientConfig> {
  if (!isInlineClientConfig(source))
    return await resolveClientConfig(source, await readSecretConfigText(source, read), read);
  // `inject --pod-login` cannot check that a Secret has a key. A missing file counts as empty, because a
  // sidecar that fails to start would keep a working server unready.
  return await resolveClientConfig(INLINE_CONFIG_NAME, source, (path, maxBytes) =>
    read(path, maxBytes).catch(() => ''),
  );
}

async function resolveClientConfig(
  path: string,
  text: string,
  read: TextFileReader,
): Promise<LoadedClientConfig> {
  const { tls, basicAuth, token } = readClientConfig(path, text);
  const readSetting = async (name: string, value: InlineOrFileSecret | null = null) =>
    value === null ? undefined : await readSecretText(value, read, `${path}: ${name}`);
  const ca = await readSetting('tls_config.ca_file', tls?.ca);
  const cert = await readSetting('tls_config.cert_file', tls?.cert);
  const key = await readSetting('tls_config.key_file', tls?.key);
  const serverCert = await readSetting('tls_config.server_cert_file', tls?.serverCert);
  const serverName = tls?.serverName ?? (serverCert ? findCertifiedName(serverCert) : null);
  const username = (await readSetting('basic_auth.username_file', basicAuth?.username)) ?? '';
  const secret =
    (await readSetting('basic_auth.password_file', basicAuth?.password)) ??
    (await readSetting('authorization.credentials_file', token?.credentials)) ??
    '';
  const authorization =
    token === null
      ? basicAuth && encodeBasicAuth(username.trimEnd(), secret.trimEnd())
      : `${token.type} ${secret.trim()}`;
  if (authorization !== null && /[^ -~]/.test(authorization)) {
    throw new Error(
      `${path}: the authorization type and credentials must be a single line of printable ASCII characters`,
    );
  }
  // A server that gets its password from a variable keeps a final newline, but one that reads a file drops it.
  const untrimmed = basicAuth && encodeBasicAuth(username.trimEnd(), secret);
  return {
    config: {
      tls: tls && { ca, cert, key, serverName, isUnverified: tls.isUnverified },
      authorization,
      ...(untrimmed !== null &&
        untrimmed !== authorization && { otherAuthorizations: [untrimmed] }),
    },
    isSecretEmpty: authorization !== null && secret.trim() === '',
  };
}
