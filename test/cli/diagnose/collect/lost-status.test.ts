import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { queryPodStatusEndpoints } from '../../../../src/cli/diagnose/collect/query-pod.ts';
import type { DataCollectionDependencies } from '../../../../src/cli/diagnose/collect/read-pod.ts';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { startHostileServer } from '../../../agent/evidence/hostile-server.ts';
import { serveTcp } from '../../../agent/evidence/server/fake-servers.ts';
import {
  createGossipRow,
  encodeRows,
  OWN_ROW,
  serveNode,
} from '../../../systems/cassandra/status/fake-node.ts';
import { createProcessDependencies, pod } from '../fake-cluster.ts';

function queryPort(
  profile: Profile,
  port: number,
  overrides: Partial<DataCollectionDependencies> = {},
) {
  const [member] = parsePods([pod('member-0', '10.0.0.1')]);
  assert.ok(member);
  const dependencies = createProcessDependencies('false');
  return queryPodStatusEndpoints({
    ...dependencies,
    ...overrides,
    kubectl: { ...dependencies.kubectl, forward: async () => ({ port, close() {} }) },
    serverClient: undefined,
    pod: member,
    sockets: { kind: 'failed', why: 'unreadable', reason: 'the sockets were not read' },
    profile,
  });
}

/** Queries a node that hangs from the start, or from the pause after its first status. */
async function queryHangingNode(t: TestContext, answersFirst: boolean) {
  // The second reading gives a status, which is provisional because only one peer's heartbeat advances.
  let readings = 0;
  const gossip = () =>
    encodeRows(
      OWN_ROW,
      createGossipRow(2, 'NORMAL,2', '', ++readings),
      createGossipRow(3, 'NORMAL,3', ''),
    );
  const nodePort = await serveNode(t, { gossip });
  let isHanging = !answersFirst;
  const answering: Socket[] = [];
  const port = await serveTcp(t, (socket) => {
    if (isHanging) return;
    answering.push(socket);
    socket.pipe(connect(nodePort, '127.0.0.1')).pipe(socket);
  });
  const { server, hadAnswered } = await queryPort(cassandra, port, {
    clock: () => readings * 1_000,
    async delay() {
      if (readings < 2) return;
      isHanging = true;
      for (const socket of answering.splice(0)) await once(socket.end(), 'close');
    },
  });
  return { state: server?.status.state, hadAnswered };
}

test('an inspection records whether a hanging server had returned its status', async (t) => {
  assert.deepEqual(await Promise.all([queryHangingNode(t, true), queryHangingNode(t, false)]), [
    { state: 'unresponsive', hadAnswered: true },
    { state: 'unresponsive', hadAnswered: undefined },
  ]);
});

const LEADER = readFileSync(new URL('../../../fixtures/srvr/leader.txt', import.meta.url));

for (const code of ['ECONNREFUSED', 'ECONNRESET']) {
  test(`${code} after a status leaves the status unknown, and is not blamed on a login`, async (t) => {
    let isLost = false;
    const forward = await startHostileServer((socket) =>
      socket.once('data', () => (isLost ? socket.resetAndDestroy() : socket.end(LEADER))),
    );
    t.after(() => forward.close());
    const { server, statusGap } = await queryPort(zookeeper, forward.port, {
      async delay() {
        isLost = true;
        if (code === 'ECONNREFUSED') await forward.close();
      },
    });
    assert.equal(server, null);
    assert.deepEqual(statusGap, { kind: 'failed', reason: `the request failed with ${code}` });
  });
}

test('a server that resets the first request may need a login or TLS', async (t) => {
  const port = await serveTcp(t, (socket) => socket.once('data', () => socket.resetAndDestroy()));
  assert.equal((await queryPort(zookeeper, port)).statusGap?.kind, 'wants-credentials');
});
