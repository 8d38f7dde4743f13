import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PEER_REQUEST_LIMITS, queryPeers } from '../../../../src/agent/evidence/peers/peers.ts';
import { listOtherMembers } from '../../../../src/agent/loop/current-members.ts';
import { pollPeers } from '../../../../src/agent/loop/peers/peer-poller.ts';
import type { HttpClientConfig } from '../../../../src/common/io/client-connection.ts';
import { NO_QUERY_RESULTS } from '../../../../src/common/model/evidence.ts';
import { createServerStatus } from '../../../../src/common/model/server-status.ts';
import { published } from '../../quorum/observation.ts';
import { listByName } from '../../quorum/scans.ts';

/** Lists the addresses that get the password, after someone has added 10.0.0.9 to the server's list. */
async function listRecipients(tls: HttpClientConfig['tls']): Promise<string[]> {
  const listed = ['10.0.0.1', '10.0.0.2', '10.0.0.9'].map((host, index) => ({
    hosts: [host],
    voter: true,
    self: index === 0,
  }));
  const status = createServerStatus('serving', { members: listed });
  const members = listOtherMembers('db-0', {
    ensemble: listByName('db-0.db', 'db-1.db'),
    names: new Map([
      ['db-0.db', published(0, '10.0.0.1')],
      ['db-1.db', published(0, '10.0.0.2')],
    ]),
    podAddresses: ['10.0.0.1'],
    queryResults: {
      ...NO_QUERY_RESULTS,
      server: { status, atMs: 0, consecutive: 1, stalledMs: 0 },
    },
  });
  assert.equal(members.length, 2);
  const recipients: string[] = [];
  await pollPeers(
    { clock: () => 0, members: () => members, clientPorts: [], isPortReachable: async () => false },
    (targets) =>
      queryPeers(
        targets,
        PEER_REQUEST_LIMITS,
        { tls, authorization: 'Basic c2VjcmV0' },
        async ({ address }, _, client) => {
          if (client?.authorization) recipients.push(address);
          return { kind: 'invalid', reason: 'not a sidecar' };
        },
      ),
    4888,
    null,
  );
  return recipients;
}

test("the peers' password goes to a member that only the server lists only over verified TLS", async () => {
  assert.deepEqual(await listRecipients(null), ['10.0.0.2']);
  assert.deepEqual(await listRecipients({ serverName: null, isUnverified: true }), ['10.0.0.2']);
  assert.deepEqual(await listRecipients({ serverName: null, isUnverified: false }), [
    '10.0.0.2',
    '10.0.0.9',
  ]);
});
