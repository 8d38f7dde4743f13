import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { queryPodStatusEndpoints } from '../../../../src/cli/diagnose/collect/query-pod.ts';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createProcessDependencies, createTempFolder, pod } from '../fake-cluster.ts';

const LEADER = readFileSync(new URL('../../../fixtures/srvr/leader.txt', import.meta.url), 'utf8');

/** `exits` answers one connection and exits, as kubectl does if the pod resets a connection after its response. */
type Behavior = 'works' | 'exits' | 'exits-at-once' | 'resets';

/** Queries a server through a kubectl executable, each of whose starts has the next behavior. */
async function query(t: TestContext, behaviors: readonly Behavior[]) {
  const folder = createTempFolder(t);
  const [program, starts] = [join(folder, 'kubectl.cjs'), join(folder, 'starts')];
  const script = `#!${process.execPath}
const fs = require('node:fs');
const behavior = ${JSON.stringify(behaviors)}[fs.statSync(${JSON.stringify(starts)}).size];
fs.appendFileSync(${JSON.stringify(starts)}, '.');
const exit = () => { console.error('error: lost connection to pod'); process.exit(1); };
const server = require('node:net').createServer((socket) => {
  if (behavior === 'exits') server.close(exit);
  socket.on('error', () => {}).once('data', (request) => {
    if (behavior === 'exits-at-once') exit();
    if (behavior === 'resets') socket.resetAndDestroy();
    else socket.end(String(request).startsWith('srvr') ? ${JSON.stringify(LEADER)} : '');
  });
}).listen(0, '127.0.0.1', () => console.log('Forwarding from 127.0.0.1:' + server.address().port + ' -> 2181'));
`;
  writeFileSync(starts, '');
  writeFileSync(program, script, { mode: 0o755 });
  const [member] = parsePods([pod('member-0', '10.0.0.1')]);
  assert.ok(member);
  const dependencies = createProcessDependencies(program);
  t.after(() => dependencies.kubectl.end());
  const responses = await queryPodStatusEndpoints({
    ...dependencies,
    serverClient: undefined,
    pod: member,
    sockets: { kind: 'failed', why: 'unreadable', reason: 'the sockets were not read' },
    profile: zookeeper,
  });
  return { ...responses, starts: readFileSync(starts).length };
}

for (const behavior of ['exits', 'exits-at-once'] as const) {
  test(`the request is repeated through a new port-forward if kubectl ${behavior}`, async (t) => {
    const { server, gaps, starts } = await query(t, [behavior, 'works']);
    assert.deepEqual([server?.status.state, gaps, starts], ['serving', [], 2]);
  });
}

test('a second exit ends the attempts, and is blamed on kubectl', async (t) => {
  const { server, statusGap, hadAnswered, gaps, starts } = await query(t, [
    'exits',
    'exits-at-once',
    'works',
  ]);
  assert.deepEqual([server, statusGap?.kind, hadAnswered, starts], [null, 'failed', true, 2]);
  for (const message of [statusGap?.reason ?? '', ...gaps]) {
    assert.match(message, /kubectl port-forward exited.*lost connection to pod/);
    assert.doesNotMatch(message, /ECONNREFUSED/);
  }
});

test('nothing is repeated while kubectl runs', async (t) => {
  assert.equal((await query(t, ['works'])).starts, 1);
  const { statusGap, starts } = await query(t, ['resets', 'works']);
  assert.deepEqual([statusGap?.kind, starts], ['wants-credentials', 1]);
});
