import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../support/programs.ts';
import { registerCleanup } from './cleanup.ts';

/** Runs kubectl and returns its standard output. Throws with its standard error if it fails. */
export function kubectl(args: readonly string[], input = ''): Promise<string> {
  return run('kubectl', args, input);
}

/** Runs kubectl in a namespace. */
export function runKubectl(
  namespace: string,
  args: readonly string[],
  input = '',
): Promise<string> {
  return kubectl(['--namespace', namespace, ...args], input);
}

/** A response from the API server or from a pod behind its proxy. */
export interface ApiResponse {
  readonly status: number;
  readonly body: string;
}

/** A client for the API server. It uses `kubectl proxy`, which handles authentication. */
export interface Api {
  /** The `HOST:PORT` of the proxy. */
  readonly address: string;
  get(path: string, timeoutMs?: number): Promise<ApiResponse>;
  post(path: string, body: unknown): Promise<ApiResponse>;
  /**
   * Calls the listener for each watch event, and reconnects until the returned function is called.
   */
  watch(path: string, listener: (event: unknown) => void): () => void;
}

const TIMEOUT_MS = 5000;
const WATCH_PAUSE_MS = 200;

let sharedApi: Promise<Api> | undefined;

/** Starts `kubectl proxy` for the duration of the test file, unless it is running. */
export function startApi(): Promise<Api> {
  sharedApi ??= startProxy();
  return sharedApi;
}

async function startProxy(): Promise<Api> {
  const proxy = spawn('kubectl', ['proxy', '--port=0'], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ending = new AbortController();
  registerCleanup(async () => {
    ending.abort();
    proxy.kill();
    if (proxy.exitCode === null && proxy.signalCode === null) await once(proxy, 'close');
  });
  const [line] = await once(createInterface(proxy.stdout), 'line');
  const address = /127\.0\.0\.1:\d+/.exec(String(line))?.[0];
  if (address === undefined) throw new Error(`kubectl proxy says: ${String(line)}`);
  return createApi(address, ending.signal);
}

function createApi(address: string, ending: AbortSignal): Api {
  const server = `http://${address}`;
  return {
    address,
    async get(path, timeoutMs = TIMEOUT_MS) {
      const response = await fetch(server + path, { signal: AbortSignal.timeout(timeoutMs) });
      return { status: response.status, body: await response.text() };
    },
    async post(path, body) {
      const headers = { 'content-type': 'application/json' };
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const sent = { method: 'POST', headers, body: JSON.stringify(body), signal };
      const response = await fetch(server + path, sent);
      return { status: response.status, body: await response.text() };
    },
    watch(path, listener) {
      const stopping = new AbortController();
      void follow(server + path, AbortSignal.any([stopping.signal, ending]), listener);
      return () => stopping.abort();
    },
  };
}

async function follow(
  url: string,
  signal: AbortSignal,
  listener: (event: unknown) => void,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const { body } = await fetch(url, { signal });
      if (body !== null) await readLines(body, (line) => listener(JSON.parse(line)));
    } catch {
      // The API server closes watches periodically, and stopping a watch also throws.
      await sleep(WATCH_PAUSE_MS);
    }
  }
}

async function readLines(
  body: AsyncIterable<Uint8Array>,
  listener: (line: string) => void,
): Promise<void> {
  const decoder = new TextDecoder();
  let waiting = '';
  for await (const chunk of body) {
    const lines = (waiting + decoder.decode(chunk, { stream: true })).split('\n');
    waiting = lines.pop() ?? '';
    for (const line of lines) listener(line);
  }
}
