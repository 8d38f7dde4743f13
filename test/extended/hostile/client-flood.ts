import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'node:test';

/** Clients from one address that reconnect whenever they are disconnected. */
export interface ClientFlood {
  readonly many: number;
  readonly sends: string;
  readonly reads: boolean;
  readonly drips?: string;
}

/** Starts the clients and waits until all have connected. */
export async function startClientFlood(
  t: TestContext,
  port: number,
  { many, sends, reads, drips = '' }: ClientFlood,
) {
  const script = new URL('client-flood-process.ts', import.meta.url).pathname;
  const args = [
    port,
    many,
    JSON.stringify(sends),
    reads ? 'reads' : 'unread',
    JSON.stringify(drips),
  ];
  const child = spawn(process.execPath, [script, ...args.map((arg) => `${arg}`)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  await once(child.stdout, 'data');
}
