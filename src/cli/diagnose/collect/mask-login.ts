/**
 * Removes the passwords that the command knows from the free text of a cluster. That happens as the text
 * arrives, because a line that has been shortened or wrapped may hold only a part of a password.
 */

import {
  type HttpClientConfig,
  listAuthorizations,
  readBasicCredentials,
} from '../../../common/io/client-connection.ts';
import { tryParseJson } from '../../../common/util/pure/json-fields.ts';
import { MASK } from '../../../common/util/url-passwords.ts';
import type { Kubectl } from '../../kubectl/kubectl.ts';

/** Matches the `message` of an event, a condition or a container's state in kubectl's JSON. */
const MESSAGE_FIELD = /(?<=(?<!\\)"message": ?)"[^"\\]*(?:\\.[^"\\]*)*"/g;

/** Returns a kubectl whose logs, messages and errors show `***` for each password and token of `client`. */
export function maskLogin(kubectl: Kubectl, client: HttpClientConfig | undefined): Kubectl {
  const secrets = listAuthorizations(client).flatMap(listSecretForms);
  if (secrets.length === 0) return kubectl;
  const pattern = new RegExp(
    secrets
      .sort((a, b) => b.length - a.length)
      .map(toPattern)
      .join('|'),
    'g',
  );
  const mask = (text: string): string => text.replace(pattern, MASK);
  const maskMessage = (json: string): string => JSON.stringify(mask(String(tryParseJson(json))));

  function maskOutput(verb: string | undefined, out: Buffer): Buffer {
    if (verb === 'logs') return Buffer.from(mask(out.toString()));
    return verb === 'get' ? Buffer.from(out.toString().replace(MESSAGE_FIELD, maskMessage)) : out;
  }

  return {
    ...kubectl,
    async run(args, ...rest) {
      const result = await kubectl.run(args, ...rest);
      const out = maskOutput(args[0], result.out);
      return result.kind === 'failed'
        ? { ...result, out, reason: mask(result.reason), stderr: mask(result.stderr ?? '') }
        : { ...result, out };
    },
  };
}

/** Lists the forms in which a server, a shell or a log format can quote the secret of an Authorization header. */
function listSecretForms(authorization: string): string[] {
  const credentials = authorization.slice(authorization.indexOf(' ') + 1);
  const exact = readBasicCredentials({ tls: null, authorization })?.password ?? credentials;
  const secret = exact.trim();
  if (secret === '') return [];
  const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1);
  const withHexBytes = escapeJson(secret).replace(/[^ -~]+/g, (text) =>
    Buffer.from(text).toString('hex').replace(/../g, '\\x$&'),
  );
  return [
    credentials,
    secret,
    escapeJson(secret),
    escapeJson(escapeJson(secret)),
    withHexBytes,
    secret.replaceAll("'", "'\\''"),
    encodeURIComponent(secret),
    Buffer.from(exact).toString('base64'),
  ];
}

/** A default password is often the system's own name, which the log signatures need in paths and class names. */
function toPattern(secret: string): string {
  const literal = secret.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const isWord = /^(?:[a-z]{1,13}|.{1,4})$/.test(secret);
  return isWord ? String.raw`(?<![\w./-])${literal}(?!\w|[./-]\w)` : literal;
}
