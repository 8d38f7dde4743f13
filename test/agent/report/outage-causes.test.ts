import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import { BLOCKED_BY_SCRIPT, createServerStatus } from '../../../src/common/model/server-status.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { parseExposition } from '../http/metrics/parse.ts';
import { createFakeView, createLeaderReport, WATCHED } from '../http/sample-report.ts';
import { serve as serveHttp } from '../http/test-server.ts';
import {
  ADDRESSES,
  type Pods,
  REPLICA,
  serve,
  serveSentinel,
  startEnsemble,
} from './running-ensemble.ts';

const STOPPED = { rows: [] };
const SCRIPT = { status: createServerStatus('not-serving', { reason: BLOCKED_BY_SCRIPT }) };
const LOADING = { status: createServerStatus('not-serving', { reason: 'it is loading' }) };
const FULL = serve({ warning: 'it is full', refusal: 'database-full' });
const OUT_OF_MEMORY = serveSentinel(
  'primary',
  {},
  { warning: 'it is full', refusal: 'memory-full' },
);

/** Returns the causes with the highest value in the sidecars' metrics, which are those that a page names. */
async function listTopCauses(
  t: TestContext,
  reports: readonly Report[],
  peers: readonly string[] = ADDRESSES,
): Promise<string[]> {
  const scrapes = reports.map(async (report) => {
    const { get } = await serveHttp(t, createFakeView(report), { watched: { ...WATCHED, peers } });
    return parseExposition((await get('/metrics')).body);
  });
  const series = (await Promise.all(scrapes))
    .flat()
    .filter(({ name }) => name === 'quorum_probe_outage_cause');
  const top = Math.max(...series.map(({ value }) => Number(value)));
  const texts = series
    .filter(({ value }) => Number(value) === top)
    .map(({ labels }) => `${labels['cause']} ${labels['member']}`.trim());
  return [...new Set(texts)].sort();
}

for (const [state, profile, pods, expected] of [
  ['a healthy ensemble', zookeeper, [serve(), serve(), serve()], []],
  [
    'two stopped servers',
    etcd,
    [STOPPED, STOPPED, {}],
    ['The server is not running on 10.0.0.1', 'The server is not running on 10.0.0.2'],
  ],
  [
    'two pods without a sidecar or a connection',
    etcd,
    [serve(), null, null],
    [
      'Other members have no working connection to 10.0.0.2',
      'Other members have no working connection to 10.0.0.3',
    ],
  ],
  [
    'one missing member',
    etcd,
    [serve(), serve(), null],
    ['The members of the quorum have no working connection to 10.0.0.3'],
  ],
  [
    'a server that has lost its member list',
    redisCluster,
    [serve(), serve(), { status: createServerStatus('not-serving', { isAlone: true }) }],
    ['The server knows no other member on 10.0.0.3'],
  ],
  ['a script', redisCluster, [serve(), serve(), SCRIPT], ['A long-running script blocks 10.0.0.3']],
  [
    'a server that loads its data',
    redisCluster,
    [serve(), serve(), LOADING],
    ['The server runs but does not serve on 10.0.0.3'],
  ],
  ['a full database', etcd, [FULL, FULL, FULL], ['The database has reached its quota']],
  [
    'a full master beside a stopped member',
    redisSentinel,
    [OUT_OF_MEMORY, REPLICA, STOPPED],
    ['The server has reached its memory limit on 10.0.0.1'],
  ],
] as const) {
  test(`the metrics name the cause of ${state}`, async (t) => {
    const ensemble = startEnsemble(profile);
    ensemble.run(20, [serve(), serve(), serve()]);
    assert.deepEqual(await listTopCauses(t, ensemble.run(70, pods as Pods)), expected);
  });
}

test('a server in a crash loop is named after each start, until it has stopped exiting', async (t) => {
  const ensemble = startEnsemble(etcd);
  const alone = [serve(), null, null];
  for (let round = 0; round < 4; round += 1) {
    ensemble.run(20, [serve(), serve(), serve()]);
    ensemble.run(40, [STOPPED, STOPPED, STOPPED]);
  }
  assert.deepEqual(await listTopCauses(t, ensemble.run(10, alone)), [
    'The server keeps exiting on 10.0.0.1',
  ]);
  assert.match((await listTopCauses(t, ensemble.run(360, alone))).join(), /^Other members/);
});

test('a cause names a peer without its domain, and no peer that the sidecar does not watch', async (t) => {
  const { quorum } = createLeaderReport();
  const causes = [{ code: 'pods-absent' as const, peers: ['zk-1.zk.data.svc', 'stranger'] }];
  const report = createLeaderReport({ quorum: { ...quorum, causes } });
  assert.deepEqual(await listTopCauses(t, [report], ['zk-1.zk.data.svc']), [
    'DNS shows no pod for zk-1',
  ]);
});

test('two peers with the same first label keep their names and their rank', async (t) => {
  const peers = ['zk.dc2.example.test', 'zk.dc3.example.test'];
  const createReport = (code: 'pods-absent' | 'server-stopped', names?: string[]) =>
    createLeaderReport({
      quorum: {
        ...createLeaderReport().quorum,
        causes: [{ code, ...(names && { peers: names }) }],
      },
    });
  const absent = createReport('pods-absent', peers);
  assert.deepEqual(
    await listTopCauses(t, [absent], peers),
    peers.map((peer) => `DNS shows no pod for ${peer}`),
  );
  const top = await listTopCauses(t, [absent, createReport('server-stopped')], peers);
  assert.match(top.join(), /^The server is not running on [^,]+$/);
});
