import type { IncomingMessage, RequestListener, Server, ServerOptions } from 'node:http';
import type { Socket } from 'node:net';
import { http } from '../../common/util/node-http.ts';

interface ListenOptions {
  /** The address to listen on; `null` for all addresses of both families. */
  readonly host: string | null;
  /** Port 0 selects a free port. */
  readonly port: number;
  /** The command-line option that the error message names if binding fails. */
  readonly option?: string;
  /** Called if a connection could not be accepted. The server keeps running. */
  readonly onError: (error: Error) => void;
  readonly limits?: ConnectionLimits;
  /** Creates the server. The default is Node's `http` module. */
  readonly factory?: ServerFactory;
}

export interface ServerFactory {
  createServer(options: ServerOptions, listener: RequestListener): Server;
}

/**
 * Counts of the connections to the sidecar's own HTTP server. The pod's TCP counters include these
 * connections, so they must not be mistaken for activity of the monitored server.
 */
interface ConnectionCounts {
  /** Total number of connections accepted since startup. */
  readonly accepted: number;
  readonly open: number;
}

export interface HttpServer {
  /** The bound port. */
  readonly port: number;
  connections(): ConnectionCounts;
  /**
   * Stops listening, waits up to `graceMs` for responses in flight, and then closes the remaining
   * connections.
   */
  stop(graceMs: number): Promise<void>;
}

/**
 * The length of the HTTP listener's accept queue, which equals the Linux default of
 * net.core.somaxconn. The queue is long because the kernel drops new connections while it is full.
 */
const BACKLOG = 4096;

/** Maximum combined size of the request line and the headers. */
const MAX_HEADER_BYTES = 8_192;

/**
 * Serves `listener` over HTTP, with one request per connection. Rejects with a one-line error if
 * the address cannot be bound.
 */
export async function startHttpServer(
  listener: RequestListener,
  {
    host,
    port,
    option = '--listen',
    onError,
    limits = DEFAULT_CONNECTION_LIMITS,
    factory = http,
  }: ListenOptions,
): Promise<HttpServer> {
  const { headersMs } = limits;
  const server = factory.createServer(
    { maxHeaderSize: MAX_HEADER_BYTES, headersTimeout: headersMs, noDelay: true },
    listener,
  );
  // Pass only the first request of each connection to Node.js, which disables HTTP pipelining.
  // Node.js allocates objects for all pipelined requests at once, so 120 clients that each send
  // 1,000 requests would exhaust the heap.
  interceptFirstBytes(
    server,
    factory === http ? 'connection' : 'secureConnection',
    headersMs,
    extractFirstRequest,
  );
  server.timeout = limits.idleMs;
  const clients = trackClients(server, limits.maxConnections);
  server.prependListener('request', ({ socket }, response) => {
    response.shouldKeepAlive = false;
    // Adding a data listener detaches Node's HTTP parser. The listener discards further input, so
    // that the server still notices when the client disconnects.
    const ignore = (): void => {};
    socket.on('data', ignore).removeAllListeners('data').on('data', ignore);
  });
  const boundPort = await bind(server, host, port, option);
  server.on('error', onError);
  return {
    port: boundPort,
    connections: clients.count,
    stop: (graceMs) =>
      new Promise((resolve) => {
        const grace = setTimeout(() => {
          server.closeAllConnections();
          clients.end(() => true);
        }, graceMs);
        server.close(() => {
          clearTimeout(grace);
          resolve();
        });
        clients.end(({ hasRequest }) => !hasRequest);
      }),
  };
}

const TIMEOUT_RESPONSE = 'HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n';

/**
 * Inspects the first bytes of each connection before Node handles it. `event` is the server event
 * on which Node starts to serve a connection. `inspect` returns the bytes to pass to Node, `null`
 * to wait for more data, or a response to send before disconnecting.
 */
export function interceptFirstBytes(
  server: Server,
  event: 'connection' | 'secureConnection',
  timeoutMs: number,
  inspect: (received: Buffer) => Buffer | string | null,
): void {
  const handlers = server.listeners(event);
  server.removeAllListeners(event);
  server.on(event, (socket: Socket) => {
    let received = Buffer.alloc(0);
    const respond = (text: string): void => void socket.write(text, () => socket.destroy());
    const timer = setTimeout(respond, timeoutMs, TIMEOUT_RESPONSE);
    const cancelTimer = (): void => clearTimeout(timer);
    const ignoreError = (): void => {};
    const read = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      const result = inspect(received);
      if (result === null) return;
      cancelTimer();
      socket.off('data', read);
      if (typeof result === 'string') {
        respond(result);
        return;
      }
      socket.off('close', cancelTimer).off('error', ignoreError).pause();
      socket.unshift(result);
      for (const handler of handlers) handler.call(server, socket);
      // The TLS layer resumes a paused socket by itself, but the HTTP parser does not.
      if (socket.listenerCount('data') > 0) socket.resume();
    };
    socket.on('data', read).on('close', cancelTimer).on('error', ignoreError);
  });
}

/**
 * Returns the request line and headers of the first request (RFC 9112, section 2), or `null` if
 * they are incomplete. Invalid input is returned unchanged, so that Node responds with the
 * appropriate error.
 */
function extractFirstRequest(received: Buffer): Buffer | null {
  const text = received.toString('latin1');
  const start = text.search(/[^\r\n]/);
  if (start !== -1 && !/[A-Z]/.test(text.charAt(start))) return received;
  const emptyLine = start === -1 ? null : /\n\r?\n/.exec(text.slice(start));
  if (emptyLine !== null)
    return received.subarray(0, start + emptyLine.index + emptyLine[0].length);
  return received.length > MAX_HEADER_BYTES ? received : null;
}

function bind(server: Server, host: string | null, port: number, option: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const refuse = (error: Error) => reject(createListenError(error, host, port, option));
    server.once('error', refuse);
    server.listen({ port, backlog: BACKLOG, ...(host === null ? {} : { host }) }, () => {
      server.off('error', refuse);
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : port);
    });
  });
}

const LISTEN_REMEDIES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use; stop the other listener or choose another port with',
  EACCES: 'permission denied; choose a port of 1024 or higher with',
  EADDRNOTAVAIL: 'the address is not assigned to this host; specify a local address with',
  ENOTFOUND: 'the host name cannot be resolved; specify an IP address with',
};

function createListenError(error: Error, host: string | null, port: number, option: string): Error {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  const remedy = LISTEN_REMEDIES[code];
  const why = remedy === undefined ? error.message : `${remedy} ${option}`;
  const where = host?.includes(':') ? `[${host}]:${port}` : `${host ?? '*'}:${port}`;
  return new Error(`cannot listen on ${where}: ${why}`, { cause: error });
}

/** Limits on the resources that HTTP clients can use. */
export interface ConnectionLimits {
  /** Timeout for the TLS handshake and, separately, for the request headers. */
  readonly headersMs: number;
  /** A client is disconnected if it reads nothing of its response for this long. */
  readonly idleMs: number;
  /**
   * The maximum number of open client connections. Above this limit, the HTTP server closes the
   * oldest connection of the address that has the most.
   */
  readonly maxConnections: number;
}

/** These limits leave room for the kubelet, Prometheus and browsers, and keep memory use small. */
export const DEFAULT_CONNECTION_LIMITS: ConnectionLimits = {
  headersMs: 5_000,
  idleMs: 30_000,
  maxConnections: 128,
};

const evictionExemptions = new WeakMap<object, () => void>();

/**
 * Keeps the connection of a long-lived response, such as an event stream, from being closed by the
 * connection limit or the idle timeout. The caller must limit the number of such responses.
 */
export function keepConnectionOpen({ socket }: IncomingMessage): void {
  evictionExemptions.get(socket)?.();
  socket.setTimeout(0);
}

/**
 * The connection limit may be exceeded by this factor for one iteration of the event loop. Node.js
 * accepts a burst of connections before it reads any of them, so a strict limit could close the
 * kubelet's connection before its request has been read.
 */
const BURST_FACTOR = 3;

interface Client {
  readonly transport: Socket;
  readonly address: string | undefined;
  readonly hasRequest: boolean;
}

/**
 * Counts connections and, if there are too many, evicts the oldest one of the busiest address. Node's
 * own `maxConnections` rejects the newest connection instead, which could be the kubelet's. Age alone
 * is not enough either, because a flood can replace all connections during one TLS handshake.
 */
function trackClients(server: Server, maxConnections: number) {
  /**
   * The connections that may be closed if the limit is exceeded, oldest first. They are keyed by
   * address and port instead of by socket object, because TLS wraps a connection in a second socket
   * object.
   */
  const waiting = new Map<string, Client>();
  let [accepted, open] = [0, 0];
  let isEvictionScheduled = false;

  function evictAbove(limit: number): void {
    if (waiting.size <= limit) return;
    const queues = [...Map.groupBy([...waiting], ([, { address }]) => address).values()];
    while (waiting.size > limit) {
      const oldest = queues.reduce((a, b) => (b.length > a.length ? b : a)).shift();
      if (oldest === undefined) return;
      const [key, { transport }] = oldest;
      waiting.delete(key);
      // Close the connection with a TCP reset. A normal close would leave a TIME_WAIT socket, which
      // makes the sidecar's reads of the socket table more expensive.
      transport.resetAndDestroy();
    }
  }

  server.on('connection', (transport: Socket) => {
    accepted += 1;
    open += 1;
    const key = getConnectionKey(transport);
    waiting.set(key, { transport, address: transport.remoteAddress, hasRequest: false });
    transport.once('close', () => {
      open -= 1;
      if (waiting.get(key)?.transport === transport) waiting.delete(key);
    });
    evictAbove(BURST_FACTOR * maxConnections);
    if (waiting.size <= maxConnections || isEvictionScheduled) return;
    isEvictionScheduled = true;
    // Wait one more iteration of the event loop, so that Node reads the new connections' requests
    // first.
    setImmediate(() =>
      setImmediate(() => {
        isEvictionScheduled = false;
        evictAbove(maxConnections);
      }),
    );
  });
  server.prependListener('request', ({ socket }) => {
    const key = getConnectionKey(socket);
    const client = waiting.get(key);
    if (client === undefined) return;
    waiting.delete(key);
    waiting.set(key, { ...client, hasRequest: true });
    evictionExemptions.set(socket, () => waiting.delete(key));
  });

  return {
    count: (): ConnectionCounts => ({ accepted, open }),
    /**
     * Closes the connections that match the predicate. Event streams and `/stop-allowed` requests
     * that are still waiting for a response stay open.
     */
    end(matches: (client: Client) => boolean): void {
      for (const client of waiting.values()) if (matches(client)) client.transport.destroy();
    },
  };
}

function getConnectionKey({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
