/** Combines `--server-client-config` with the login from the sidecar's own variables. */
import { encodeBasicAuth, type HttpClientConfig } from '../../collectors/client-connection.ts';
import type { Settings } from '../../config/settings.ts';
import { DEFAULT_USERS } from '../../profiles/default-users.ts';

export function addServerLogin(
  { serverPassword, serverUser, evaluation }: Settings,
  client: HttpClientConfig | undefined,
): HttpClientConfig | undefined {
  if (serverPassword === null) return client;
  const tls = client?.tls ?? null;
  const user = serverUser ?? DEFAULT_USERS[evaluation.profile.name];
  if (user === undefined) return { tls, authorization: `Bearer ${serverPassword.trim()}` };
  // A server that gets its password from a variable keeps a final newline, but one that reads a file drops it.
  const [authorization = null, ...otherAuthorizations] = new Set(
    [serverPassword.trimEnd(), serverPassword].map((password) => encodeBasicAuth(user, password)),
  );
  return { tls, authorization, otherAuthorizations };
}
