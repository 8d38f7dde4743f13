/** Proves for each check of a stop that a lasting fault which holds the stop is also a finding. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../src/common/model/profile.ts';
import { createServerStatus } from '../../src/common/model/server-status.ts';
import { blocksStop, type StopCheckName } from '../../src/common/model/stop-checks.ts';
import type { FindingCode } from '../../src/common/problems/findings.ts';
import { cassandra } from '../../src/systems/cassandra/profile.ts';
import { etcd } from '../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { istioSidecar } from '../agent/connections/rows.ts';
import { listCodes } from '../agent/quorum/scans.ts';
import {
  ADDRESSES,
  MASTER,
  type Pods,
  REPLICA,
  serve,
  serveSentinel,
  startEnsemble,
  UNSYNCED_REPLICA,
  WATCHES_DEAD_MASTER,
} from '../agent/report/running-ensemble.ts';

/** A state in which the stop of the second pod waits. */
interface Fault {
  readonly finding: FindingCode;
  readonly profile: Profile;
  readonly pods: Pods;
  readonly before?: Pods;
  readonly lists?: (readonly string[])[];
  readonly settings?: { readonly hasMembersFile: boolean };
  readonly closedElectionPorts?: readonly string[];
}

const commits = { position: '0x1', entries: 5, pending: 0 };
const SAME_DATA = serve({ hasDigestMismatch: false, commits });
const MESHED = { ...SAME_DATA, moreRows: istioSidecar() };
const DENIED = { status: createServerStatus('unauthorized') };
const UNREAD = { replication: { role: 'unknown', problem: 'cannot be read' } } as const;
const NEEDED = {
  replication: { role: 'replica', problem: null, writeRisk: 'it is needed' },
} as const;

/** A string says why the check has no case here. */
const FAULTS: Readonly<Record<StopCheckName, readonly Fault[] | string>> = {
  observation: "It waits for the sidecar's own first results.",
  turn: 'It waits for a stop that someone has requested.',
  'transaction-logs': 'It holds no stop.',
  'server-status': [
    {
      finding: 'stop-unsafe',
      profile: redisCluster,
      pods: [serve(), serve({ stopRisk: 'it is the last copy' }), serve()],
    },
    {
      finding: 'server-status-incomplete',
      profile: redisCluster,
      pods: [serve(), serve({ unreadStopRisk: 'it has denied the request' }), serve()],
    },
    { finding: 'server-login-rejected', profile: redisCluster, pods: [serve(), DENIED, serve()] },
  ],
  'same-data': [
    {
      finding: 'data-diverged',
      profile: zookeeper,
      pods: [SAME_DATA, SAME_DATA, serve({ hasDigestMismatch: true })],
    },
    {
      finding: 'data-not-compared',
      profile: zookeeper,
      pods: [SAME_DATA, SAME_DATA, serve({ digestGap: 'pending' })],
    },
  ],
  'data-copy': [
    {
      finding: 'replication-broken',
      profile: redisSentinel,
      pods: [MASTER, REPLICA, UNSYNCED_REPLICA],
    },
    {
      finding: 'primary-lost',
      profile: redisSentinel,
      pods: [MASTER, WATCHES_DEAD_MASTER, REPLICA],
    },
    {
      finding: 'stop-unsafe',
      profile: redisSentinel,
      pods: [MASTER, serveSentinel('replica', {}, NEEDED), REPLICA],
    },
    {
      finding: 'replication-broken',
      profile: redisSentinel,
      before: [MASTER, REPLICA, REPLICA],
      pods: [MASTER, serveSentinel('replica', {}, { replication: undefined }), REPLICA],
    },
  ],
  // The role of a primary holds its stop too, but is no fault.
  handover: [
    {
      finding: 'server-status-incomplete',
      profile: redisSentinel,
      pods: [REPLICA, serveSentinel('primary', {}, UNREAD), REPLICA],
    },
  ],
  quorum: [{ finding: 'peer-missing', profile: etcd, pods: [serve(), serve(), null] }],
  'other-members': [
    {
      finding: 'members-down',
      profile: cassandra,
      pods: [
        serve({ downPeers: [ADDRESSES[2]], livePeers: 1 }),
        serve({ downPeers: [ADDRESSES[2]], livePeers: 1 }),
        null,
      ],
    },
  ],
  'voter-list': [
    {
      finding: 'split-brain-risk',
      profile: zookeeper,
      pods: [SAME_DATA, SAME_DATA, SAME_DATA],
      settings: { hasMembersFile: true },
      lists: [ADDRESSES, ADDRESSES, [...ADDRESSES, '10.0.0.4', '10.0.0.5']],
    },
  ],
  election: [
    {
      finding: 'election-port-blocked',
      profile: zookeeper,
      closedElectionPorts: [ADDRESSES[2]],
      pods: [
        SAME_DATA,
        { ...SAME_DATA, queryResults: { blockedElectionPorts: [ADDRESSES[2]] } },
        SAME_DATA,
      ],
    },
  ],
  dns: 'It rests on lookups, so dns-outage.test.ts compares it with the findings.',
  mesh: [
    {
      finding: 'mesh-path-failed',
      profile: zookeeper,
      pods: [
        { ...MESHED, queryResults: { meshTest: { failedPeers: [ADDRESSES[2]] } } },
        MESHED,
        SAME_DATA,
      ],
    },
  ],
  'confirmed-votes': [
    { finding: 'server-login-rejected', profile: etcd, pods: [serve(), serve(), DENIED] },
  ],
};

/** `data-not-compared` has the longest delay. */
const LASTING_SECONDS = 310;

for (const [check, faults] of Object.entries(FAULTS)) {
  for (const [index, fault] of (typeof faults === 'string' ? [] : faults).entries()) {
    test(`fault ${index + 1} that holds a stop through ${check} is reported as ${fault.finding}`, () => {
      const ensemble = startEnsemble(fault.profile, fault);
      if (fault.before) ensemble.run(2, fault.before);
      const reports = ensemble.run(
        fault.finding === 'data-not-compared' ? LASTING_SECONDS : 65,
        fault.pods,
      );
      const { kind, checks } = ensemble.decideStop(1, fault.closedElectionPorts);
      assert.equal(kind, 'held', JSON.stringify(checks));
      assert.ok(
        checks.some((one) => one.name === check && blocksStop(one)),
        JSON.stringify(checks),
      );
      assert.ok(
        reports.flatMap(listCodes).includes(fault.finding),
        reports.flatMap(listCodes).join(),
      );
    });
  }
}
