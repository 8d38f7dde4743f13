import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import {
  CONNECT_COMMANDS,
  parseConnectionResult,
} from '../../../../src/cli/diagnose/collect/connection-test.ts';
import { createKubectl, DEFAULT_KUBECTL_LIMITS } from '../../../../src/cli/kubectl/kubectl.ts';

/** Runs the command as `kubectl exec` would, which also reports a failure's exit code. */
async function connectWithBash(port: number): Promise<string | undefined> {
  const script = '"$@" || { echo "command terminated with exit code $?" >&2; exit 1; }';
  const shell = createKubectl({ program: 'sh', flags: [], concurrency: 1 });
  const command = [...CONNECT_COMMANDS.bashAlone, '127.0.0.1', String(port)];
  const result = await shell.run(['-c', script, 'sh', ...command], DEFAULT_KUBECTL_LIMITS);
  return parseConnectionResult(result)?.state;
}

test('bash alone tells an open port from a closed one', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  const port = typeof address === 'object' && address ? address.port : assert.fail('no port');
  const whileOpen = await connectWithBash(port);
  await once(server.close(), 'close');
  assert.deepEqual([whileOpen, await connectWithBash(port)], ['open', 'refused']);
});
