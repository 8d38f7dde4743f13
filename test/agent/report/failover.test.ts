import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus } from '../../../src/common/model/server-status.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisSentinel } from '../../../src/systems/redis-sentinel/profile.ts';
import { listens } from '../connections/rows.ts';
import { getFinding, listCodes, scanOnce } from '../quorum/scans.ts';
import { REPLICA, serve, serveFailover, startEnsemble } from './running-ensemble.ts';

test('a master without a candidate is reported only if that outlasts a start or a failover', () => {
  const ensemble = startEnsemble(redisSentinel);
  const pods = [serveFailover({ obstacles: ['no replica could take over'] }), REPLICA, REPLICA];
  assert.equal(ensemble.run(40, pods)[0]?.verdict, 'healthy');
  const [report] = ensemble.run(10, pods);
  assert.equal(report?.ready, true);
  assert.match(report.findings[0]?.remedy ?? '', /replica-announce-ip/);
});

test('a stopped member is no former voter', () => {
  const pods = [serveFailover({ knownVoters: 3 }), REPLICA, null];
  assert.ok(
    !startEnsemble(redisSentinel).run(60, pods).flatMap(listCodes).includes('former-voters'),
  );
});

test('former sentinels are the first finding if they cost the quorum', () => {
  const pod = {
    status: createServerStatus('not-serving', {
      failover: { activity: null, ports: [], knownVoters: 7 },
    }),
  };
  for (const { findings } of startEnsemble(redisSentinel).run(40, [pod, pod, pod])) {
    assert.equal(findings[0]?.code, 'former-voters');
    assert.match(findings[0].remedy, /SENTINEL RESET/);
  }
});

test('a data server is reported if it listens only on loopback', () => {
  const isReported = (...addresses: string[]) =>
    listCodes(
      scanOnce(
        ['*:26379', ...addresses].map((one) => listens(one)),
        { profile: redisSentinel },
      ),
    ).includes('client-port-loopback');
  assert.deepEqual(
    [isReported('127.0.0.1:6379'), isReported('*:6379'), isReported()],
    [true, false, false],
  );
});

test('a routine stop risk holds the stop of a healthy member', () => {
  const ensemble = startEnsemble(etcd);
  const pod = serve({ stopRisk: 'shards are still relocating', isStopRiskRoutine: true });
  assert.ok(ensemble.run(70, [pod, pod, pod]).every(({ verdict }) => verdict === 'healthy'));
  assert.equal(ensemble.decideStop(1).kind, 'held');
});

test('a replica that has never synced is reported as a risk to the data', () => {
  const pods = [serveFailover({ dataRisks: ['a failover would promote it'] }), REPLICA, REPLICA];
  const ensemble = startEnsemble(redisSentinel);
  assert.equal(ensemble.run(40, pods)[0]?.verdict, 'healthy', 'a first sync is no fault');
  ensemble.run(10, pods);
  const { summary, remedy } = getFinding(ensemble.getReport(0), 'no-failover-candidate');
  assert.match(summary, /erases/);
  assert.match(remedy, /back up.*replica-priority 0/);
});
