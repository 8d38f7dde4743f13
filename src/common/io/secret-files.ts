/** Reads and validates the certificates, keys and passwords that a configuration file references. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { InlineOrFileSecret } from '../model/web-config.ts';
import { getErrorCode } from '../util/pure/errors.ts';
import { MAX_CONFIG_BYTES } from '../util/regular-file.ts';
import type { TextFileReader } from './file-watcher.ts';

/** The size limit for a certificate, key or password file. Real files have only a few kilobytes. */
const MAX_SECRET_BYTES = 256 * 1024;

/**
 * Returns an inline certificate, key or password, or reads it from its file. `where` names the setting
 * in error messages. They never contain the path, because it may be a secret under the wrong key.
 */
export async function readSecretText(
  secret: InlineOrFileSecret,
  read: TextFileReader,
  where: string,
): Promise<string> {
  if (secret.kind === 'inline') return secret.text;
  try {
    return await read(secret.path, MAX_SECRET_BYTES);
  } catch (error) {
    const reason =
      getErrorCode(error) ?? `it is not a regular file of at most ${MAX_SECRET_BYTES} bytes`;
    throw new Error(
      `${where} names a file that cannot be read: ${reason}; check that the value is the path of a readable file`,
    );
  }
}

/**
 * Reads a client or web configuration. If the option contains YAML instead of a path, the error does
 * not repeat it.
 */
export async function readSecretConfigText(path: string, read: TextFileReader): Promise<string> {
  try {
    return await read(path, MAX_CONFIG_BYTES);
  } catch (error) {
    if (!/[\n{]|: /.test(path)) throw error;
    throw new Error(
      'a client or web configuration was given as text; write it to a file, and pass the path of that file',
    );
  }
}

interface PemTexts {
  readonly ca?: string | null | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

/**
 * Throws if a certificate, key or CA bundle is empty or truncated, or if the key belongs to another
 * certificate. Node.js accepts some of these: for example, it replaces an empty CA bundle with its
 * default certificate authorities. `where` names the settings in error messages.
 */
export function validatePemTexts({ ca, cert, key }: PemTexts, where: string): void {
  if (typeof ca === 'string' && parseFirstCertificate(ca) === null)
    throw new Error(`${where}: the CA bundle is empty, incomplete or not in PEM format`);
  if (cert === undefined || key === undefined) return;
  const certificate = parseFirstCertificate(cert);
  if (certificate === null)
    throw new Error(`${where}: the certificate is empty, incomplete or not in PEM format`);
  if (!isKeyOfCertificate(key, certificate))
    throw new Error(`${where}: the key is invalid or does not match the certificate`);
}

/** Returns a host name or address for which a certificate is valid, or null if there is none. */
export function findCertifiedName(text: string): string | null {
  const certificate = parseFirstCertificate(text);
  const name =
    /(?:^|, )DNS:([\w*.-]+)/.exec(certificate?.subjectAltName ?? '') ??
    /(?:^|, )IP Address:([\da-f.:]+)/i.exec(certificate?.subjectAltName ?? '') ??
    /^CN=([\w*.-]+)$/m.exec(certificate?.subject ?? '');
  return name?.[1]?.replace('*', 'server') ?? null;
}

/** Returns null if the text has no valid certificate or ends inside a PEM block. */
function parseFirstCertificate(text: string): X509Certificate | null {
  if (text.split('-----BEGIN ').length !== text.split('-----END ').length) return null;
  try {
    return new X509Certificate(text);
  } catch {
    return null;
  }
}

function isKeyOfCertificate(key: string, certificate: X509Certificate): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}
