/**
 * Requests the results of `mntr` and `hash` from ZooKeeper's AdminServer. That HTTP server is enabled by default
 * before ZooKeeper 3.10, and `4lw.commands.whitelist` does not apply to it.
 */

import { type HttpGetResult, sendHttpGetWithLimits } from '../../../common/io/bounded-get.ts';
import { getField, tryParseJson } from '../../../common/util/pure/json-fields.ts';
import type { ServerTarget } from '../../shared/status/connection.ts';

/** The `command` field of each response, which tells the AdminServer from another program on its port. */
const COMMAND_NAMES = { mntr: 'monitor', hash: 'hash' } as const;
/**
 * A Java server loads its classes for the first request, which has taken longer than three timeouts on a busy node.
 * A port that stays silent for this many requests is taken for another program, so that it does not hold every stop.
 */
const MAX_UNANSWERED_REQUESTS = 10;

/** `absent` means that no AdminServer is usable, and `lost` that a later request may succeed. */
type AdminResponse =
  | { readonly kind: 'json'; readonly json: unknown }
  | { readonly kind: 'absent' | 'lost' | 'oversized' };

export type AdminClient = (
  target: ServerTarget,
  command: keyof typeof COMMAND_NAMES,
) => Promise<AdminResponse>;

/** The client never rejects, and sends no login. A port on which something else has answered gets no further request. */
export function createAdminClient(): AdminClient {
  let state: 'untried' | 'working' | 'absent' = 'untried';
  let requests = 0;
  return async ({ adminServer, timeoutMs, maxBytes }, command) => {
    if (adminServer === undefined || state === 'absent') return { kind: 'absent' };
    const { host, port } = adminServer;
    const path = `/commands/${command}`;
    const result = await sendHttpGetWithLimits({ host, port, path, timeoutMs, maxBytes });
    if (result.kind === 'too-long') return { kind: 'oversized' };
    const json = result.kind === 'body' ? tryParseJson(result.text) : null;
    if (getField(json, 'command') === COMMAND_NAMES[command]) {
      state = 'working';
      return { kind: 'json', json };
    }
    requests += 1;
    if (state === 'working' || (isLate(result) && requests < MAX_UNANSWERED_REQUESTS))
      return { kind: 'lost' };
    state = 'absent';
    return { kind: 'absent' };
  };
}

function isLate(result: HttpGetResult): boolean {
  return result.kind === 'invalid'
    ? result.isLate === true
    : ['timeout', 'not-asked'].includes(result.kind);
}
