import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { waitUntil } from './test-server.ts';

/** A TCP client that writes arbitrary bytes and records everything that it receives. */
export interface RawClient {
  readonly socket: Socket;
  send(text: string): void;
  /** Returns all data received so far. */
  text(): string;
  /** Returns the number of responses that have started. */
  answers(): number;
  isClosed(): boolean;
  /** Resolves to all received data when the connection closes. */
  closed(): Promise<string>;
}

/**
 * Connects to a loopback port, optionally from a given address. The socket is destroyed after the
 * test.
 */
export async function connectRawClient(
  t: TestContext,
  port: number,
  from = '127.0.0.1',
): Promise<RawClient> {
  const socket = connect({ port, host: '127.0.0.1', localAddress: from });
  t.after(() => socket.destroy());
  // The server may close the connection with a reset.
  socket.on('error', () => {});
  let text = '';
  let isClosed = false;
  socket.setEncoding('latin1');
  socket.on('data', (chunk: string) => {
    text += chunk;
  });
  socket.on('close', () => {
    isClosed = true;
  });
  await once(socket, 'connect');
  return {
    socket,
    send: (bytes) => void socket.write(bytes),
    text: () => text,
    answers: () => text.split('HTTP/1.1 ').length - 1,
    isClosed: () => isClosed,
    async closed() {
      await waitUntil(() => isClosed);
      return text;
    },
  };
}

/** Formats a minimal HTTP/1.1 request. */
export function formatRequest(path: string, method = 'GET', headers = ''): string {
  return `${method} ${path} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`;
}
