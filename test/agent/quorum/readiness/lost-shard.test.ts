import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import type { PeerResponse } from '../../../../src/common/model/evidence.ts';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { PodManagementPolicy } from '../../../../src/common/model/settings.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { listens, row } from '../../connections/rows.ts';
import { peers } from '../asked-evidence.ts';
import { published } from '../observation.ts';
import { listByName, startScans } from '../scans.ts';

const ORDINALS = [0, 1, 2, 3];
const MASTER = 2;
const REPLICA = 3;
const getName = (ordinal: number) => `db-${ordinal}.db`;
const getAddress = (ordinal: number) => `10.0.0.${ordinal + 1}`;
const LOCAL = getAddress(0);
const MOVED = '10.0.0.9';

interface Outage {
  /** The pod whose name does not resolve. */
  readonly missing: number;
  /** True if the master's pod has returned without its data, and with another address. */
  readonly hasMasterMoved?: boolean;
  /** True if the sidecar has started during the outage, so that it knows no earlier addresses. */
  readonly isSidecarNew?: boolean;
  readonly podManagementPolicy?: PodManagementPolicy;
}

const LISTENERS = [listens('*:6379'), listens('*:16379')];

function lookUpNames({ missing, hasMasterMoved, isSidecarNew }: Outage, atMs: number) {
  const lookUp = (ordinal: number): DnsAnswer => {
    const addresses = isSidecarNew ? [] : [getAddress(ordinal)];
    if (ordinal === missing)
      return { kind: 'unpublished', addresses, atMs, sinceMs: 0, deniedSinceMs: 0 };
    return published(atMs, hasMasterMoved && ordinal === MASTER ? MOVED : getAddress(ordinal));
  };
  return new Map(ORDINALS.map((ordinal) => [getName(ordinal), lookUp(ordinal)]));
}

function startSidecar(ordinal: number, { podManagementPolicy = 'OrderedReady' }: Outage) {
  const ensemble = listByName(...ORDINALS.map(getName));
  return startScans({
    profile: redisCluster,
    ensemble,
    podName: `db-${ordinal}`,
    podManagementPolicy,
  });
}

/**
 * Returns the report of db-0 in a cluster of three masters and one replica. One pod disappears
 * while db-0 is ready, and the cluster then fails because it has lost the shard of db-2.
 */
function loseShard(outage: Outage) {
  const scans = startSidecar(0, outage);
  const members = ORDINALS.map((ordinal) => ({
    hosts: [getAddress(ordinal)],
    voter: ordinal !== REPLICA,
    self: ordinal === 0,
  }));
  const sockets = [
    ...LISTENERS,
    row(`${LOCAL}:16379`, `${getAddress(1)}:40000`),
    row(`${LOCAL}:40000`, `${getAddress(1)}:16379`),
  ];
  // The server of db-1 is in the same state, so db-0 does not count its vote during the outage.
  const reportsOfPeers = new Map<string, PeerResponse>();
  const scan = (atMs: number, status: ServerStatus) =>
    scans.scan(atMs, sockets, {
      names: lookUpNames(status.state === 'serving' ? { missing: outage.missing } : outage, atMs),
      podAddresses: [LOCAL],
      queryResults: {
        ...peers([], new Map(reportsOfPeers)),
        server: { status, atMs, consecutive: 3, stalledMs: 0 },
      },
    });
  if (!outage.isSidecarNew) {
    const serving = createServerStatus('serving', { members });
    for (let atMs = 0; atMs < 60_000; atMs += 1_000) scan(atMs, serving);
    assert.equal(scan(60_000, serving).readiness.by, 'server');
  }
  const failed = createServerStatus('not-serving', { members, refusal: 'shard-unavailable' });
  for (let atMs = 61_000; atMs < 90_000; atMs += 1_000) {
    const member = { name: 'db-1', addresses: [getAddress(1)] };
    const report = { ...toMemberReport(scan(atMs, failed)), member };
    reportsOfPeers.set(getName(1), { kind: 'answered', rttMs: 1, report });
  }
  return scan(90_000, failed);
}

for (const isSidecarNew of [false, true]) {
  const sidecar = isSidecarNew ? 'a new sidecar' : 'an old sidecar';

  test(`${sidecar} lets Kubernetes create the pod of a lost master`, () => {
    const { ready, readiness } = loseShard({ missing: MASTER, isSidecarNew });
    assert.deepEqual([ready, readiness.by], [true, 'missing-pod']);
  });

  test(`${sidecar} does not wait for a scaled-down replica in the member list`, () => {
    assert.equal(loseShard({ missing: REPLICA, isSidecarNew }).ready, false);
  });

  test(`${sidecar} does not take a master with another address for a missing pod`, () => {
    assert.equal(loseShard({ missing: REPLICA, hasMasterMoved: true, isSidecarNew }).ready, false);
  });
}

test('a node that a lost shard has stopped stays unready in a Parallel StatefulSet', () => {
  assert.equal(loseShard({ missing: MASTER, podManagementPolicy: 'Parallel' }).ready, false);
});

/** Returns the report of the master that has returned without its data. */
function returnEmpty(reportOfPeer: Report | null) {
  const outage = { missing: REPLICA, isSidecarNew: true, hasMasterMoved: true };
  const scans = startSidecar(MASTER, outage);
  const members = [{ hosts: [], voter: false, self: true }];
  const status = createServerStatus('not-serving', { members, isAlone: true });
  const answers = new Map<string, PeerResponse>();
  if (reportOfPeer !== null)
    answers.set(getName(0), { kind: 'answered', rttMs: 1, report: toMemberReport(reportOfPeer) });
  for (let atMs = 0; atMs <= 10_000; atMs += 1_000)
    scans.scan(atMs, LISTENERS, {
      names: lookUpNames(outage, atMs),
      podAddresses: [MOVED],
      queryResults: {
        ...peers([], answers),
        server: { status, atMs, consecutive: 3, stalledMs: 0 },
      },
    });
  return scans.last().report;
}

test('a node without data stays unready while a node of the stopped cluster does', () => {
  assert.equal(returnEmpty(loseShard({ missing: REPLICA, hasMasterMoved: true })).ready, false);
});

test('a node without data lets Kubernetes create a pod that a first start or a lost shard needs', () => {
  assert.equal(returnEmpty(null).readiness.by, 'missing-pod');
  assert.equal(returnEmpty(returnEmpty(null)).readiness.by, 'missing-pod');
  assert.equal(returnEmpty(loseShard({ missing: MASTER })).readiness.by, 'missing-pod');
});
