/**
 * Replays socket tables from behind ztunnel 1.30.3, without the TIME_WAIT rows of the measuring client. Each
 * `truth.json` says whether a write through the member committed. Its `expect` is model-labelled.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { redisCluster } from '../../../src/systems/redis-cluster/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { CAPTURES } from '../../support/captures.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { listByAddress, listCodes, readCapturedTable, scanOnce, startScans } from './scans.ts';

const FOLDER = join(CAPTURES, 'ambient');

function readTruth(state: string) {
  return JSON.parse(readFileSync(join(FOLDER, state, 'truth.json'), 'utf8'));
}

async function load(state: string, pod: string) {
  const { members, profile: system } = readTruth(state);
  const profile =
    [zookeeper, etcd, redisCluster].find(({ name }) => name === system) ?? assert.fail();
  return {
    table: await readCapturedTable(join(FOLDER, state, pod), profile),
    settings: {
      profile,
      ensemble: listByAddress(...Object.keys(members).map((name) => members[name].address)),
    },
    overrides: { podAddresses: [members[pod].address] },
  };
}

for (const state of readdirSync(FOLDER)) {
  test(`the tables of ${state} are read correctly in ambient mode`, async () => {
    const { members } = readTruth(state);
    for (const pod of Object.keys(members)) {
      const { table, settings, overrides } = await load(state, pod);
      const report = scanOnce(table, settings, overrides);
      const actual = { ...report, 'mesh.kind': report.mesh.kind };
      for (const [field, value] of Object.entries(members[pod].expect))
        assert.equal(Reflect.get(actual, field), value, `${pod}: ${field}`);
      const hasFault = state.startsWith('follower-ztunnel') && pod === 'zk-0';
      assert.equal(listCodes(report).indexOf('ztunnel-down'), hasFault ? 0 : -1, pod);
    }
  });
}

/** Scans a capture once a second for a minute. `change` returns the table of each second. */
async function replay(
  state: string,
  pod: string,
  change: (table: SocketTable, second: number) => SocketTable,
) {
  const { table, settings, overrides } = await load(state, pod);
  const scans = startScans(settings);
  return Array.from({ length: 60 }, (_, second) =>
    scans.scan(second * 1_000, change(table, second), overrides),
  );
}

const isTunnel = ({ local, remote }: Socket) => local.port === 15_008 || remote.port === 15_008;

test('a tunnel that carries only its own pings causes no alarm', async () => {
  const reports = await replay('healthy-two-tunnels', 'coord-0', (table, second) =>
    withTcpInfo(table, (row) => ({
      lastHeardMs: second > 20 && isTunnel(row) ? (second % 10) * 1_000 : 0,
    })),
  );
  assert.deepEqual(new Set(reports.slice(10).map(({ verdict }) => verdict)), new Set(['healthy']));
});

test('traffic in the tunnel does not hide a silent peer, in either direction', async () => {
  for (const pod of ['zk-0', 'zk-2']) {
    const reports = await replay('healthy', pod, (table, second) =>
      withTcpInfo(table, (row) => ({
        lastHeardMs: isTunnel(row) ? 0 : Math.max(0, second - 20) * 1_000,
      })),
    );
    assert.equal(
      reports.findLastIndex(({ ready }) => ready),
      27,
      pod,
    );
  }
});

test('a frozen ztunnel is confirmed once its queues have not drained for three seconds', async () => {
  const reports = await replay('follower-ztunnel-frozen', 'zk-0', (table) => table);
  assert.equal(
    reports.findLastIndex((report) => listCodes(report)[0] !== 'ztunnel-down'),
    2,
  );
});

function removeZtunnel(table: SocketTable): SocketTable {
  const isServers = ({ owner }: Socket) => owner.kind === 'uid' && owner.uid === 1_000;
  return {
    ...table,
    listeners: table.listeners.filter(isServers),
    connections: table.connections.filter(isServers),
    ports: new Map(),
  };
}

test('a missing ztunnel is named, unless the pod has worked without it', async () => {
  for (const [lossSecond, isNamed] of [
    [10, true],
    [30, false],
  ] as const) {
    const reports = await replay('healthy', 'zk-0', (table, second) =>
      second < 10
        ? table
        : { ...removeZtunnel(table), ...(second >= lossSecond && { connections: [] }) },
    );
    assert.equal(reports.at(-1)?.findings[0]?.code === 'ztunnel-down', isNamed);
  }
});
