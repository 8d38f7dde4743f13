/** Combines `--server-client-config` with the login from the sidecar's own variables. */

import { encodeBasicAuth, type HttpClientConfig } from '../../common/io/client-connection.ts';
import { PROFILES, SYSTEMS } from '../../systems/index.ts';
import { areForks } from './guess-system.ts';
import type { Settings } from './settings.ts';

export function addServerLogin(
  { serverPassword, serverUser, evaluation }: Settings,
  client: HttpClientConfig | undefined,
): HttpClientConfig | undefined {
  if (serverPassword === null) return client;
  const tls = client?.tls ?? null;
  const users = serverUser === null ? listDefaultUsers(evaluation) : [serverUser];
  if (users.length === 0) return { tls, authorization: `Bearer ${serverPassword.trim()}` };
  // A server that gets its password from a variable keeps a final newline, but one that reads a file drops it.
  const [authorization = null, ...otherAuthorizations] = new Set(
    [serverPassword.trimEnd(), serverPassword].flatMap((password) =>
      users.map((user) => encodeBasicAuth(user, password)),
    ),
  );
  return { tls, authorization, otherAuthorizations };
}

/** A system that was recognized by its ports may be a fork with another user. */
function listDefaultUsers({ profile, profileBy }: Settings['evaluation']): string[] {
  const forks =
    profileBy === undefined ? [] : [...PROFILES.values()].filter((one) => areForks(one, profile));
  return [
    ...new Set([profile, ...forks].flatMap(({ name }) => SYSTEMS.get(name)?.defaultUser ?? [])),
  ];
}
