import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { member, PEERS, POD, row } from '../../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../../agent/loop/pod.ts';
import { followLog } from '../../support/agent-log.ts';
import { buildProgram } from '../../support/built-program.ts';
import { eventually } from '../../support/eventually.ts';

/** Replaces the functions that open a connection or start a process, and reports each call. */
const TRAP = `
import { ChildProcess } from 'node:child_process';
import { writeSync } from 'node:fs';
import { Socket } from 'node:net';
Socket.prototype.connect = function () { writeSync(2, 'trap: connect\\n'); return this; };
ChildProcess.prototype.spawn = function () { writeSync(2, 'trap: spawn\\n'); };
writeSync(2, 'trap: installed\\n');
`;

test('without --ask, the sidecar opens no connection and starts no process', async (t) => {
  const pod = createFakeProcDirectory(t, [
    ...member(POD, 'other'),
    row(`${POD}:40000`, `${PEERS[0]}:2888`),
  ]);
  const members = [POD, ...PEERS].join();
  const child = buildProgram().start(
    [
      'serve',
      `--proc=${pod.root}`,
      `--members=${members}`,
      `--pod-ip=${POD}`,
      '--settle=2s',
      '--listen=127.0.0.1:0',
    ],
    { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(TRAP)}` },
  );
  t.after(() => child.kill('SIGKILL'));
  let stderr = '';
  child.stderr?.on('data', (chunk) => {
    stderr += chunk;
  });
  const { port } = await followLog(child).watching();
  const isOk = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).ok;
  await eventually({
    what: 'the member is ready',
    withinMs: 60_000,
    check: async () => (await isOk('/readyz')) || null,
  });
  for (const path of ['/metrics', '/stop-allowed', '/api/v1/report', '/']) await isOk(path);
  child.kill('SIGKILL');
  await once(child, 'close');
  assert.deepEqual(stderr.match(/^trap: .*/gm), ['trap: installed']);
});
