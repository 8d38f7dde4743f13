import { createHttpClient } from '../../harness/client.ts';
import { getMember, type Member } from '../../harness/members.ts';
import type { Place } from '../../harness/system.ts';
import { call, readStatus } from '../../systems/etcd/client.ts';
import { exceedQuota, start as startEtcd } from '../others/etcd.ts';
import type { Cluster } from '../others/faults.ts';
import { exhaustFiles, restartInTurn, restoreFiles } from './faults.ts';
import { defineStates } from './states.ts';

const request = createHttpClient(2379);

/** The client opens a connection for each write. */
function createClient(member: Place) {
  const options = { method: 'POST', body: { key: 'YQ==' }, headers: { connection: 'close' } };
  return { write: async () => (await request(member, '/v3/kv/put', options)).ok, checks: {} };
}

function forEachServer(members: readonly Member[], act: (pid: number) => Promise<void>) {
  return Promise.all(members.flatMap(({ server }) => (server.pid === null ? [] : act(server.pid))));
}

async function setCorruptAlarm(cluster: Cluster, action: 'ACTIVATE' | 'DEACTIVATE'): Promise<void> {
  const member = getMember(cluster, 0);
  const memberID = (await readStatus(member)).header.member_id;
  await call(member, 'maintenance/alarm', { action, memberID, alarm: 'CORRUPT' });
}

export const ETCD_STATES = {
  etcd: defineStates<Cluster>(
    (lab) => startEtcd(lab, 3, [], { createClient }),
    {
      name: 'one member has no file descriptors',
      writes: 'some-fail',
      finding: 'server-rejects-connections',
      inject: ({ members }) => forEachServer(members.slice(2), exhaustFiles),
      repair: ({ members }) => forEachServer(members, restoreFiles),
    },
    {
      name: 'no member has file descriptors',
      writes: 'fail',
      pages: ['connections-refused'],
      inject: ({ members }) => forEachServer(members, exhaustFiles),
      repair: ({ members }) => forEachServer(members, restoreFiles),
    },
    {
      name: 'a rolling restart',
      writes: 'commit',
      inject: ({ lab, members }) => restartInTurn(lab, members),
    },
    {
      name: 'the CORRUPT alarm',
      writes: 'fail',
      pages: ['quorum-lost'],
      inject: (cluster) => setCorruptAlarm(cluster, 'ACTIVATE'),
      repair: (cluster) => setCorruptAlarm(cluster, 'DEACTIVATE'),
    },
    {
      name: 'the NOSPACE alarm',
      writes: 'fail',
      pages: ['database-full'],
      inject: exceedQuota,
    },
  ),
};
