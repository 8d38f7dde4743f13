import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { queryPodStatusEndpoints } from '../../../../src/cli/inspection/collect/query-pod.ts';
import { parsePods } from '../../../../src/cli/kubernetes/objects.ts';
import { cassandra } from '../../../../src/profiles/cassandra.ts';
import {
  createGossipRow,
  encodeRows,
  OWN_ROW,
  serveNode,
} from '../../../collectors/cassandra/fake-node.ts';
import { serveTcp } from '../../../collectors/server/fake-servers.ts';
import { createProcessDependencies, pod } from '../fake-cluster.ts';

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
  const [member] = parsePods([pod('cassandra-0', '10.0.0.1')]);
  assert.ok(member);
  const dependencies = createProcessDependencies('false');
  const { server, hadAnswered } = await queryPodStatusEndpoints({
    ...dependencies,
    kubectl: { ...dependencies.kubectl, forward: async () => ({ port, close() {} }) },
    clock: () => readings * 1_000,
    async delay() {
      if (readings < 2) return;
      isHanging = true;
      for (const socket of answering.splice(0)) await once(socket.end(), 'close');
    },
    serverClient: undefined,
    pod: member,
    sockets: { kind: 'failed', why: 'unreadable', reason: 'the sockets were not read' },
    profile: cassandra,
  });
  return { state: server?.status.state, hadAnswered };
}

test('an inspection records whether a hanging server had returned its status', async (t) => {
  assert.deepEqual(await Promise.all([queryHangingNode(t, true), queryHangingNode(t, false)]), [
    { state: 'unresponsive', hadAnswered: true },
    { state: 'unresponsive', hadAnswered: undefined },
  ]);
});
