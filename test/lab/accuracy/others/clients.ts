import { openConnection } from '../../../../src/collectors/server/connection.ts';
import { WRITE_TIMEOUT_MS } from '../sampler.ts';
import type { MemberLocation } from '../types.ts';

export const ADMIN_TIMEOUT_MS = 60_000;

interface RequestOptions {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
  readonly timeoutMs?: number;
}

/** Returns a function that sends a JSON request to one port of a member. */
export function createHttpClient(port: number) {
  return async (
    { pod }: MemberLocation,
    path: string,
    { method = 'GET', body, headers, timeoutMs = WRITE_TIMEOUT_MS }: RequestOptions = {},
  ) => {
    const response = await fetch(`http://${pod.address}:${port}${path}`, {
      method,
      body: body === undefined ? null : JSON.stringify(body),
      headers: { 'content-type': 'application/json', ...headers },
      // Following a redirect to the leader would bypass the member and any network partition.
      redirect: 'manual',
      signal: AbortSignal.timeout(timeoutMs),
    });
    return { ok: response.ok, text: await response.text() };
  };
}

/** Opens a TCP connection to a member, passes it to `use` and closes it afterwards. */
export async function useConnection<Value>(
  { pod }: MemberLocation,
  port: number,
  use: (connection: ReturnType<typeof openConnection>) => Promise<Value>,
  timeoutMs = WRITE_TIMEOUT_MS,
): Promise<Value> {
  const connection = openConnection({ host: pod.address, port, timeoutMs, maxBytes: 65_536 });
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}
