/** The shared parts of the clients in `systems/`. A client must run in the fabric's namespace. */
import { statSync } from 'node:fs';
import { openConnection } from '../../../../src/systems/shared/status/connection.ts';
import type { Place } from './system.ts';

/** A client of one member. A call that throws or times out counts as `false`. */
export interface MemberClient {
  /** The ground truth: whether a write through this member commits. */
  write(): Promise<boolean>;
  /** The system's usual readiness checks by name. They are scored like the sidecars. */
  readonly checks: Readonly<Record<string, () => Promise<boolean>>>;
  /** Closes the writer's session before an idle phase. */
  disconnect?(): Promise<void>;
}

/** A write that takes longer than this has failed. */
export const WRITE_TIMEOUT_MS = 5000;
/** The `timeoutSeconds` of the gate's readinessProbe. */
export const CHECK_TIMEOUT_MS = 2000;
export const ADMIN_TIMEOUT_MS = 60_000;

interface RequestOptions {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
  readonly timeoutMs?: number;
}

export async function sendJson(
  url: string,
  { method = 'GET', body, headers, timeoutMs = WRITE_TIMEOUT_MS }: RequestOptions = {},
) {
  const response = await fetch(url, {
    method,
    body: body === undefined ? null : JSON.stringify(body),
    headers: { 'content-type': 'application/json', ...headers },
    // Following a redirect to the leader would bypass the member and any network partition.
    redirect: 'manual',
    signal: AbortSignal.timeout(timeoutMs),
  });
  return { ok: response.ok, text: await response.text() };
}

/** From any other network namespace, a pod's address would lead out of the lab. */
export function getReachableAddress({ pod, fabric }: Place): string {
  const expected = statSync(`/run/netns/${fabric.namespace}`, { throwIfNoEntry: false });
  if (expected?.ino === statSync('/proc/self/ns/net').ino) return pod.address;
  throw new Error(
    `this client must run in the namespace ${fabric.namespace}; use runInPod instead`,
  );
}

/** Returns a function that sends a JSON request to one port of a member. */
export function createHttpClient(port: number) {
  return async (place: Place, path: string, options?: RequestOptions) =>
    sendJson(`http://${getReachableAddress(place)}:${port}${path}`, options);
}

/** Opens a TCP connection to a member, passes it to `use` and closes it afterwards. */
export async function useConnection<Value>(
  place: Place,
  port: number,
  use: (connection: ReturnType<typeof openConnection>) => Promise<Value>,
  timeoutMs = WRITE_TIMEOUT_MS,
): Promise<Value> {
  const host = getReachableAddress(place);
  const connection = openConnection({ host, port, timeoutMs, maxBytes: 65_536 });
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}
