import { createHttpClient } from '../../harness/client.ts';
import { getMember, type Member } from '../../harness/members.ts';
import type { Place } from '../../harness/system.ts';
import { call, readStatus } from '../../systems/etcd/client.ts';
import { exceedQuota, start as startEtcd } from '../others/etcd.ts';
import type { Cluster } from '../others/faults.ts';
import { filterInput, restartInTurn } from './faults.ts';
import { defineStates } from './states.ts';

const request = createHttpClient(2379);

/** The client opens a connection for each write. */
function createClient(member: Place) {
  const options = { method: 'POST', body: { key: 'YQ==' }, headers: { connection: 'close' } };
  return { write: async () => (await request(member, '/v3/kv/put', options)).ok, checks: {} };
}

/** etcd exits if it runs out of file descriptors, so a filter in the pod stands in for a full accept queue. */
function dropNewConnections(members: readonly Member[], action: '-A' | '-D'): Promise<void> {
  return filterInput(members, `${action} INPUT -p tcp --dport 2379 --syn -j DROP`);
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
      name: 'one member accepts no connections',
      writes: 'some-fail',
      finding: 'server-rejects-connections',
      inject: ({ members }) => dropNewConnections(members.slice(2), '-A'),
      repair: ({ members }) => dropNewConnections(members.slice(2), '-D'),
    },
    {
      name: 'no member accepts connections',
      writes: 'fail',
      pages: ['connections-refused'],
      inject: ({ members }) => dropNewConnections(members, '-A'),
      repair: ({ members }) => dropNewConnections(members, '-D'),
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
