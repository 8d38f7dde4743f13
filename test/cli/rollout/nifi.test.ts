// A NiFi node opens its ports even if it cannot join, and only NiFi 2 has a status that shows the difference.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listens } from '../../agent/connections/rows.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { type FakeMember, runRollout, writeProcFolder } from './fake-rollout.ts';

const ADDRESSES = ['10.96.6.10', '10.96.6.11', '10.96.6.12'];
const CONNECTED = 'HTTP/1.1 200 OK\r\nconnection: close\r\n\r\nCluster Status: CONNECTED';

type Status = 'closed' | 'unreadable' | 'connected';

async function rollOut(t: TestContext, before: Status, after: Status, risks = 'data-copy-missing') {
  function createNode(address: string, status: Status): FakeMember {
    const ports = ['*:8443', '*:11443', ...(status === 'closed' ? [] : ['127.0.0.1:52020'])];
    return {
      address,
      reads: [writeProcFolder(t, [fileText(ports.map((port) => listens(port))), fileText([])])],
      spec: { containers: [{ name: 'nifi', image: 'apache/nifi' }] },
      forward: { 52020: status === 'connected' ? CONNECTED : '' },
    };
  }
  const lines: string[] = [];
  const { outcome, evicted } = await runRollout(
    {
      listMembers: (replaced) =>
        ADDRESSES.map((address, at) =>
          createNode(address, replaced.includes(`zookeeper-${at}`) ? after : before),
        ),
      print: (line) => lines.push(line),
    },
    [`--accept-risk=${risks}`],
  );
  return { result: [outcome, evicted.length], output: lines.join('\n') };
}

for (const [before, after, result, message] of [
  ['connected', 'connected', ['complete', 3], /The rollout is complete/],
  ['closed', 'closed', ['status-unreadable', 0], /would go unnoticed/],
  ['unreadable', 'unreadable', ['status-unreadable', 0], /would go unnoticed/],
  ['connected', 'closed', ['status-unreadable', 1], /cannot be read/],
] as const) {
  test(`a rollout of NiFi whose status is ${before} before and ${after} after a replacement`, async (t) => {
    const { result: actual, output } = await rollOut(t, before, after);
    assert.deepEqual(actual, result, output);
    assert.match(output, message);
    assert.equal(output.includes('The rollout is complete'), after === 'connected');
  });
}

test('a rollout of NiFi without a status does not claim that the nodes have joined', async (t) => {
  const { result, output } = await rollOut(
    t,
    'closed',
    'closed',
    'data-copy-missing,status-unreadable',
  );
  assert.deepEqual(result, ['complete', 3], output);
  assert.match(output, /nothing shows whether they have joined/);
});
