import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Profile } from '../../../src/common/model/profile.ts';
import type { Check, Report } from '../../../src/common/model/report.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { cassandra } from '../../../src/systems/cassandra/profile.ts';
import { nifi } from '../../../src/systems/nifi/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, PEERS, POD, row } from '../connections/rows.ts';
import { createSizedEnsemble, getFinding, listCodes, scanOnce } from '../quorum/scans.ts';

const [FIRST, SECOND] = PEERS;

function scanWith(
  profile: Profile,
  rows: readonly Socket[],
  changes: Partial<EvaluationSettings> = {},
): Report {
  return scanOnce(rows, { ...changes, profile });
}

function getCheck({ checks }: Report, name: string): Check {
  return checks.find((check) => check.name === name) ?? assert.fail(`no check ${name}`);
}

const bothWays = (port: number): Socket[] =>
  PEERS.flatMap((peer, index) => [
    row(`${POD}:${41_000 + index}`, `${peer}:${port}`),
    row(`${POD}:${port}`, `${peer}:${51_000 + index}`),
  ]);

test('the peers check warns if no peer is connected', () => {
  const alone = scanWith(redisCluster, [listens('*:6379'), listens('*:16379')]);
  assert.deepEqual(getCheck(alone, 'peers'), {
    name: 'peers',
    status: 'warn',
    reason: '0 of 2 peers are connected',
  });
  assert.equal(getCheck(scanWith(redisCluster, []), 'peers').status, 'pass');
  assert.equal(
    getCheck(scanWith(redisCluster, []), 'peers').reason,
    'not applicable: the member needs no peer connections in its current state',
  );
});

test('the peers check does not contradict a failed quorum-link check', () => {
  const elections = PEERS.map((peer, index) => row(`${POD}:${42_000 + index}`, `${peer}:3888`));
  const looking = scanWith(zookeeper, [listens('*:2181'), listens(`${POD}:3888`), ...elections]);
  assert.equal(getCheck(looking, 'quorum-link').status, 'fail');
  assert.match(
    getCheck(looking, 'peers').reason,
    /^2 of 2 .* at the TCP level only; .*quorum-link/,
  );
});

test('a closed client port takes the member out of the quorum, and no link is blamed for it', () => {
  const joining = scanWith(cassandra, [listens(`${POD}:7000`), ...bothWays(7000)]);
  assert.equal(joining.inQuorum, false);
  assert.deepEqual(getCheck(joining, 'quorum-link').status, 'pass');
  const learner = scanWith(zookeeper, [
    listens(`${POD}:3888`),
    row(`${POD}:41000`, `${SECOND}:2888`),
    ...PEERS.map((peer, index) => row(`${POD}:${42_000 + index}`, `${peer}:3888`)),
  ]);
  assert.equal(learner.inQuorum, false);
  assert.equal(getCheck(learner, 'majority').status, 'pass');
});

test('a leader with a closed client port is in no quorum, whatever the size of the ensemble', () => {
  const rows = [listens(`${POD}:2888`), listens(`${POD}:3888`), row(`${POD}:2888`, `${FIRST}:5`)];
  const unknown = scanWith(zookeeper, rows, { ensemble: { kind: 'unset' } });
  assert.deepEqual([unknown.inQuorum, unknown.verdict], [false, 'broken']);
});

test('a member that listens only on loopback is not ready, even if it needs no majority', () => {
  const local = (ports: readonly number[]): Socket[] =>
    ports.map((port) => listens(`127.0.0.1:${port}`));
  for (const [profile, ports] of [
    [cassandra, [9042, 7000]],
    [nifi, [8443, 11_443]],
  ] as const) {
    const report = scanWith(profile, local(ports));
    assert.equal(report.ready, false);
    assert.ok(listCodes(report).includes('loopback-only-listener'));
    assert.equal(scanWith(profile, local(ports), { ensemble: createSizedEnsemble(1) }).ready, true);
  }
});

test('no-quorum explains connections that exist in only one direction', () => {
  const listening = [listens('*:6379'), listens('*:16379')];
  const [out = [], into = []] = [0, 1].map((way) =>
    bothWays(16_379).filter((_, index) => index % 2 === way),
  );
  const comes = getFinding(scanWith(redisCluster, [...listening, ...into]), 'no-quorum');
  assert.match(comes.cause, /only inbound .*10\.96\.6\.11, 10\.96\.7\.10/);
  const goes = getFinding(scanWith(redisCluster, [...listening, ...out]), 'no-quorum');
  assert.match(goes.cause, /only outbound .*10\.96\.6\.11, 10\.96\.7\.10/);
});

test('the quorum is unknown if more peers are connected than the ensemble has', () => {
  const listening = [listens('*:6379'), listens('*:16379')];
  const report = scanWith(redisCluster, [...listening, ...bothWays(16_379)], {
    ensemble: createSizedEnsemble(2),
  });
  assert.deepEqual([report.ready, report.inQuorum, report.verdict], [false, null, 'unknown']);
  assert.equal(getCheck(report, 'majority').status, 'unknown');
  assert.match(getCheck(report, 'majority').reason, /--observers$/);
  assert.deepEqual([report.quorum.votes, report.quorum.margin], [null, null]);
});
