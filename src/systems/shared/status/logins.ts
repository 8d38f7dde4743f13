/**
 * Finds the login that a server accepts. A mounted Secret changes at once, but most servers read their
 * password only when they start.
 */

import { type HttpClientConfig, listAuthorizations } from '../../../common/io/client-connection.ts';
import { isReadable, type ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerStatusAdapter } from './adapter.ts';

interface LoginHistory {
  /**
   * Lists the configured logins, and then the earlier ones that may still work. All have the current TLS
   * settings. The result is the same array until `client` changes.
   */
  list(client: HttpClientConfig): readonly HttpClientConfig[];
  accept(login: HttpClientConfig): void;
}

export function createLoginHistory(): LoginHistory {
  let configured: HttpClientConfig | undefined;
  let accepted: HttpClientConfig | undefined;
  let logins: readonly HttpClientConfig[] = [];
  return {
    list(client) {
      if (client === configured) return logins;
      // The server may have switched to the previous password while an older session stayed open.
      const all = new Set([client, accepted, configured].flatMap(listAuthorizations));
      logins = [...all].map((authorization) => ({ tls: client.tls, authorization }));
      configured = client;
      return logins;
    },
    accept(login) {
      accepted = login;
    },
  };
}

/** The pause after a server has rejected every login, because each attempt costs it a password hash. */
const SEARCH_INTERVAL_MS = 30_000;

function isDenied({ state, deniedRequest }: ServerStatus): boolean {
  return state === 'unauthorized' || deniedRequest !== undefined;
}

/** Makes an adapter try the other logins if the server rejects one, and keep the one that works. */
export function addLoginFallback(
  adapter: ServerStatusAdapter,
  clock: () => number,
): ServerStatusAdapter {
  const history = createLoginHistory();
  const startSearch = (logins: readonly HttpClientConfig[]) => ({
    logins,
    index: 0,
    rejections: 0,
    resumesAtMs: clock(),
  });
  let search = startSearch([]);
  return {
    ...adapter,
    async query(target) {
      if (target.client?.authorization == null) return await adapter.query(target);
      const logins = history.list(target.client);
      if (logins !== search.logins) search = startSearch(logins);
      for (;;) {
        const client = logins[search.index] ?? target.client;
        const response = await adapter.query({ ...target, client });
        if (!isDenied(response.status)) {
          if (isReadable(response.status)) {
            history.accept(client);
            search.rejections = 0;
          }
          return response;
        }
        if (clock() < search.resumesAtMs) return response;
        search.index = (search.index + 1) % logins.length;
        search.rejections = (search.rejections + 1) % logins.length;
        if (search.rejections === 0) {
          search.resumesAtMs = clock() + SEARCH_INTERVAL_MS;
          return response;
        }
      }
    },
  };
}

/** Records that a denied request had a login, because a missing login has another remedy. */
export function markRejectedLogins(adapter: ServerStatusAdapter): ServerStatusAdapter {
  return {
    ...adapter,
    async query(target) {
      const response = await adapter.query(target);
      return target.client !== undefined && isDenied(response.status)
        ? { ...response, status: { ...response.status, isLoginRejected: true } }
        : response;
    },
  };
}
