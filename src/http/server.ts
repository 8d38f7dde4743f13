import type { IncomingMessage, RequestListener, Server, ServerOptions } from 'node:http';
import type { Socket } from 'node:net';
import { http } from '../util/node-http.ts';

interface ListenOptions {
  /** The address to listen on; `null` for all addresses of both families. */
  readonly host: string | null;
  /** 0 takes a free port. */
  readonly port: number;
  /** The option to name where the address cannot be listened on. */
  readonly option?: string;
  /** Is told of a connection that could not be accepted; the server goes on. */
  readonly onError: (error: Error) => void;
  readonly limits?: Limits;
  /** Makes the server: Node's `http`, or what speaks TLS. */
  readonly by?: ServerMaker;
}

export interface ServerMaker {
  createServer(options: ServerOptions, listener: RequestListener): Server;
}

/** The probe's own connections, to be told apart from those it watches. */
export interface Connections {
  /** Handed over by the kernel since the start. */
  readonly accepted: number;
  readonly open: number;
}

export interface HttpServer {
  /** The port that is listened on. */
  readonly port: number;
  connections(): Connections;
  /** Stops listening, lets answers under way finish for at most `graceMs`, then closes what is left. */
  stop(graceMs: number): Promise<void>;
}

/** As many as the kernel lets wait (net.core.somaxconn): where its queue is full, it drops who comes. */
const BACKLOG = 4096;

/** Method, path and headers of one request together. */
const LONGEST_HEAD_BYTES = 8_192;

/**
 * Serves `listener` over HTTP, one request a connection. Rejects with one clear line where the address cannot be
 * listened on.
 */
export async function listen(
  listener: RequestListener,
  { host, port, option = '--listen', onError, limits = LIMITS, by = http }: ListenOptions,
): Promise<HttpServer> {
  const { headersMs } = limits;
  const server = by.createServer(
    { maxHeaderSize: LONGEST_HEAD_BYTES, headersTimeout: headersMs, noDelay: true },
    listener,
  );
  // Of a thousand requests in one write Node would begin all, each with objects of its own, and 120 such clients would
  // fill the heap: it sees the head of the first, once that is whole, and nothing else that the client sends.
  readFirst(server, by === http ? 'connection' : 'secureConnection', headersMs, headOfFirst);
  server.timeout = limits.silentMs;
  const clients = watchClients(server, limits.mostConnections);
  server.prependListener('request', ({ socket }, response) => {
    response.shouldKeepAlive = false;
    // Node's parser lets go of a connection that somebody else listens to. It is read on, so that its end is noticed.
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
        clients.end(({ hasAsked }) => !hasAsked);
      }),
  };
}

const TOO_SLOW = 'HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n';

/**
 * Reads the beginning of each connection before Node does. `begins` says what of it Node is given to go on with, `null`
 * where more must come, or a text that the client is told before it is disconnected. `event` is the one by which Node
 * begins to serve.
 */
export function readFirst(
  server: Server,
  event: 'connection' | 'secureConnection',
  mostMs: number,
  begins: (sent: Buffer) => Buffer | string | null,
): void {
  const beginnings = server.listeners(event);
  server.removeAllListeners(event);
  server.on(event, (socket: Socket) => {
    let sent = Buffer.alloc(0);
    const refuse = (text: string): void => void socket.end(text, () => socket.destroy());
    const late = setTimeout(refuse, mostMs, TOO_SLOW);
    const forget = (): void => clearTimeout(late);
    const fail = (): void => {};
    const read = (chunk: Buffer): void => {
      sent = Buffer.concat([sent, chunk]);
      const beginning = begins(sent);
      if (beginning === null) return;
      forget();
      socket.off('data', read);
      if (typeof beginning === 'string') {
        refuse(beginning);
        return;
      }
      socket.off('close', forget).off('error', fail).pause();
      socket.unshift(beginning);
      for (const begin of beginnings) begin.call(server, socket);
      // TLS reads what was paused by itself.
      if (socket.listenerCount('data') > 0) socket.resume();
    };
    socket.on('data', read).on('close', forget).on('error', fail);
  });
}

/** The head of the first request (RFC 9112, section 2). What cannot begin one is given whole: Node says what is wrong with it. */
function headOfFirst(sent: Buffer): Buffer | null {
  const text = sent.toString('latin1');
  const start = text.search(/[^\r\n]/);
  if (start !== -1 && !/[A-Z]/.test(text.charAt(start))) return sent;
  const emptyLine = start === -1 ? null : /\n\r?\n/.exec(text.slice(start));
  if (emptyLine !== null) return sent.subarray(0, start + emptyLine.index + emptyLine[0].length);
  return sent.length > LONGEST_HEAD_BYTES ? sent : null;
}

function bind(server: Server, host: string | null, port: number, option: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const refuse = (error: Error) => reject(listenError(error, host, port, option));
    server.once('error', refuse);
    server.listen({ port, backlog: BACKLOG, ...(host === null ? {} : { host }) }, () => {
      server.off('error', refuse);
      const address = server.address();
      resolve(typeof address === 'object' && address !== null ? address.port : port);
    });
  });
}

const LISTEN_REMEDIES: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the port is in use; end the other listener or choose another port with',
  EACCES: 'not permitted; choose a port from 1024 up with',
  EADDRNOTAVAIL: 'this machine has no such address; choose one it has with',
  ENOTFOUND: 'no such host; give an address with',
};

function listenError(error: Error, host: string | null, port: number, option: string): Error {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : '';
  const remedy = LISTEN_REMEDIES[code];
  const why = remedy === undefined ? error.message : `${remedy} ${option}`;
  const where = host?.includes(':') ? `[${host}]:${port}` : `${host ?? '*'}:${port}`;
  return new Error(`cannot listen on ${where}: ${why}`, { cause: error });
}

/** What clients may take of the probe. Times are in milliseconds. */
export interface Limits {
  /** To the end of a TLS handshake, and again to the end of a request's headers. */
  readonly headersMs: number;
  /** How long a client may take nothing of its answer. */
  readonly silentMs: number;
  /** For each connection beyond, the one that has waited for longest gives way. */
  readonly mostConnections: number;
}

/** Enough for kubelet, scrapers and people, and too few to hurt. */
export const LIMITS: Limits = {
  headersMs: 5_000,
  silentMs: 30_000,
  mostConnections: 128,
};

const stays = new WeakMap<object, () => void>();

/**
 * Keeps an answer open for as long as its handler wishes: it never gives way and may be silent. Whoever calls this
 * bounds how many there are.
 */
export function keepOpen({ socket }: IncomingMessage): void {
  stays.get(socket)?.();
  socket.setTimeout(0);
}

/**
 * So many times the bound may come at once: a crowd that comes again and again is handed over in one turn of the event
 * loop, and who was not read yet, as the kubelet among them, must not give way.
 */
const BURST = 3;

interface Client {
  readonly transport: Socket;
  readonly hasAsked: boolean;
}

/**
 * Counts who is connected, and lets the connection that has waited for longest give way to who comes when there are too
 * many. Node's own `maxConnections` refuses who comes, and that may be the kubelet.
 */
function watchClients(server: Server, mostConnections: number) {
  /** By the client's end, those first that have waited for longest. TLS has a socket of its own on the same. */
  const waiting = new Map<string, Client>();
  let [accepted, open] = [0, 0];
  let isCrowded = false;

  function dropBeyond(most: number): void {
    for (const [end, { transport }] of waiting) {
      if (waiting.size <= most) return;
      waiting.delete(end);
      // Without a row in TIME_WAIT for each: they would fill the table that is watched.
      transport.resetAndDestroy();
    }
  }

  server.on('connection', (transport: Socket) => {
    accepted += 1;
    open += 1;
    const end = endOf(transport);
    waiting.set(end, { transport, hasAsked: false });
    transport.once('close', () => {
      open -= 1;
      if (waiting.get(end)?.transport === transport) waiting.delete(end);
    });
    dropBeyond(BURST * mostConnections);
    if (waiting.size <= mostConnections || isCrowded) return;
    isCrowded = true;
    // The turn after this one reads what they sent with their connections.
    setImmediate(() =>
      setImmediate(() => {
        isCrowded = false;
        dropBeyond(mostConnections);
      }),
    );
  });
  server.prependListener('request', ({ socket }) => {
    const end = endOf(socket);
    const client = waiting.get(end);
    if (client === undefined) return;
    waiting.delete(end);
    waiting.set(end, { ...client, hasAsked: true });
    stays.set(socket, () => waiting.delete(end));
  });

  return {
    count: (): Connections => ({ accepted, open }),
    /** Ends those that may give way, as far as `isMeant`. */
    end(isMeant: (client: Client) => boolean): void {
      for (const client of waiting.values()) if (isMeant(client)) client.transport.destroy();
    },
  };
}

function endOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}
