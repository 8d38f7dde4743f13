/** Runs the DNS poller, the findings and the stop decision together, against a DNS server that fails in several ways. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { createDnsPoller } from '../../../src/agent/evidence/dns.ts';
import { NO_QUERY_RESULTS, type QueryResults } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { createServerStatus } from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import type { StopAnswer } from '../../../src/common/model/stop-checks.ts';
import { groupFindingsByCause } from '../../../src/common/problems/finding-groups.ts';
import { createDnsCheck } from '../../../src/hold/dns-check.ts';
import { createPreStopCoordinator } from '../../../src/hold/stop-requests.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, PEERS, POD } from '../connections/rows.ts';
import { silent } from '../quorum/asked-evidence.ts';
import { getFinding, listByName, startScans } from '../quorum/scans.ts';
import { LEADER, LOOKING } from '../quorum/zookeeper-rows.ts';

const ZONE = new Map([
  ['pod.hs', POD],
  ['one.hs', PEERS[0]],
  ['two.hs', PEERS[1]],
]);
const [, ...PEER_NAMES] = ZONE.keys();

/** A lookup ends after `afterMs` with the name's address, or with the error `code`. */
type Dns = (name: string) => { readonly afterMs?: number; readonly code?: string };

const WORKING: Dns = () => ({});
const REJECTING: Dns = () => ({ code: 'EAI_AGAIN' });
const DROPPING: Dns = () => ({ code: 'EAI_AGAIN', afterMs: 10_000 });

function startMember({ peerNames = PEER_NAMES, portTestMs = 0, isCacheStale = false } = {}) {
  let nowMs = 0;
  let dns = WORKING;
  let timers: { readonly atMs: number; readonly work: () => void }[] = [];
  const clock = () => nowMs;
  const schedule = (work: () => void, afterMs: number) =>
    timers.push({ atMs: nowMs + afterMs, work });
  const poller = createDnsPoller({
    clock,
    onFailure() {},
    isPodMissing: () => Promise.resolve(false),
    async lookup(name) {
      const { afterMs, code } = dns(name);
      if (afterMs !== undefined) await new Promise<void>((resolve) => schedule(resolve, afterMs));
      if (code !== undefined) throw Object.assign(new Error(`getaddrinfo ${code}`), { code });
      return [ZONE.get(name) ?? ''];
    },
  });
  const scans = startScans({ ensemble: listByName(...ZONE.keys()) });
  const listeners: ((report: Report) => void)[] = [];
  const coordinator = createPreStopCoordinator({
    clock,
    report: () => scans.last().report,
    onReport: (listener) => listeners.push(listener),
    getQueryResults: () => NO_QUERY_RESULTS,
    queries: { server: false, peers: false },
    profile: zookeeper,
    hasMembersFile: true,
    electionCheck:
      portTestMs === 0
        ? null
        : {
            refresh: () => new Promise((resolve) => schedule(resolve, portTestMs)),
            readResults: () => new Map(peerNames.map((name) => [name, true])),
            canTestMesh: () => true,
          },
    dnsCheck: createDnsCheck({
      answers: poller.answers,
      clock,
      schedule,
      listNames: () => peerNames,
      lookUp: (name) => poller.refreshName(name, false),
      isFromOrigin: async () => !isCacheStale,
    }),
    refreshEnvoy: () => Promise.resolve(),
    listOpenPorts: () => [],
    observers: () => new Set(),
    wallClock: () => new Date(nowMs),
    publish() {},
    every: () => () => {},
  });
  let rows: readonly Socket[] = LEADER;

  async function passSecond(queryResults: Partial<QueryResults> = {}): Promise<Report> {
    nowMs += 1_000;
    const due = timers.filter(({ atMs }) => atMs <= nowMs);
    timers = timers.filter((timer) => !due.includes(timer));
    for (const { work } of due) work();
    void poller.poll([...ZONE.keys()], rows !== LEADER, false);
    await settle();
    const report = scans.scan(nowMs, rows, { names: poller.answers(), queryResults });
    for (const listener of listeners) listener(report);
    return report;
  }

  return {
    async run(
      seconds: number,
      nextDns: Dns,
      nextRows = rows,
      queryResults = {},
    ): Promise<Report[]> {
      [dns, rows] = [nextDns, nextRows];
      const reports = [];
      for (let second = 0; second < seconds; second += 1)
        reports.push(await passSecond(queryResults));
      return reports;
    },
    /** Asks whether the server may stop, and lets time pass until the answer arrives. */
    async askStop(): Promise<StopAnswer> {
      const answer = coordinator.decide();
      for (;;) {
        const result = await Promise.race([answer, settle(null)]);
        if (result !== null) return result;
        await passSecond();
      }
    },
  };
}

const getLast = (reports: readonly Report[]) => reports.at(-1) ?? assert.fail();
const isHealthy = ({ verdict }: Report) => verdict === 'healthy';
const getDnsCheck = ({ checks }: StopAnswer) => checks.find(({ name }) => name === 'dns')?.kind;

for (const [failure, dns] of [
  ['rejects', REJECTING],
  ['drops', DROPPING],
] as const) {
  test(`no stop is allowed from the moment at which DNS ${failure} all queries`, async () => {
    const member = startMember();
    await member.run(10, WORKING);
    await member.run(1, dns);
    for (let attempt = 0; attempt < 8; attempt += 1) {
      const { kind, reason } = await member.askStop();
      assert.equal(kind, 'held');
      assert.match(reason, /DNS/);
      assert.ok((await member.run(4, dns)).every(({ ready }) => ready));
    }
    assert.equal(getDnsCheck(await member.askStop()), 'failed');
    assert.match(getFinding(getLast(await member.run(1, dns)), 'quorum-at-risk').summary, /DNS/);
    assert.equal(getLast(await member.run(15, WORKING)).verdict, 'healthy');
    assert.equal((await member.askStop()).kind, 'allowed');
  });

  for (const [situation, workingSeconds] of [
    ['has restarted', 10],
    ['has never resolved a name', 0],
  ] as const) {
    test(`a member that ${situation} names a DNS that ${failure} all queries first`, async () => {
      const member = startMember();
      await member.run(workingSeconds, WORKING);
      const report = getLast(await member.run(40, dns, LOOKING));
      assert.match(
        report.readiness.reason,
        /^members-unresolved: The DNS lookups.*Remedy: Check the cluster's DNS/,
      );
      assert.match(getFinding(report, 'no-quorum').remedy, /^Check the cluster's DNS/);
      assert.equal(getDnsCheck(await member.askStop()), 'not-covered');
    });
  }
}

test('one round of lookups that time out is an outage, because the resolver has repeated each query', async () => {
  const member = startMember();
  await member.run(10, WORKING);
  const { readiness } = getLast(await member.run(15, DROPPING, LOOKING));
  assert.match(readiness.reason, /^members-unresolved: The DNS lookups/);
});

// A restarted etcd accepts no client connection until it has found a quorum.
test('DNS comes before the advice to restart a server that does not respond', async () => {
  const member = startMember();
  await member.run(10, WORKING);
  const rows = [listens('*:2181', undefined, 3), ...LOOKING.slice(1)];
  const status = createServerStatus('unresponsive', {});
  const server = { status, atMs: 70_000, consecutive: 9, stalledMs: 0 };
  const report = getLast(await member.run(60, DROPPING, rows, { server }));
  assert.equal(getFinding(report, 'server-unresponsive').severity, 'critical');
  assert.match(report.readiness.reason, /^members-unresolved: The DNS lookups/);
  assert.match(getFinding(report, 'no-quorum').remedy, /^Check the cluster's DNS/);
});

/** Returns a DNS that treats only the first `count` lookups of the peers in this way. */
function failFirst(count: number, dns: Dns): Dns {
  let left = count;
  return (name) => (PEER_NAMES.includes(name) && left-- > 0 ? dns(name) : {});
}

const HARMLESS: readonly (readonly [string, () => Dns])[] = [
  ['one lookup fails', () => failFirst(1, REJECTING)],
  ['one lookup times out', () => failFirst(1, DROPPING)],
  ['the resolver must repeat every query', () => () => ({ afterMs: 5_000 })],
  [
    'the name of one replaced pod is missing',
    () => (name) => (name === 'two.hs' ? { code: 'ENOTFOUND' } : {}),
  ],
  [
    'the lookups of one name keep failing',
    () => (name) => (name === 'two.hs' ? REJECTING(name) : {}),
  ],
];

for (const [situation, createDns] of HARMLESS) {
  test(`nothing is held or reported if ${situation}`, async () => {
    const member = startMember();
    await member.run(10, WORKING);
    const dns = createDns();
    await member.run(0, dns);
    assert.equal(getDnsCheck(await member.askStop()), 'passed');
    assert.ok((await member.run(90, dns)).every(isHealthy));
  });
}

for (const [situation, dns, options] of [
  ['no name exists', () => ({ code: 'ENOTFOUND' }), {}],
  ['every lookup has just begun to fail', REJECTING, {}],
  ['a cache serves expired answers', WORKING, { isCacheStale: true }],
] as const) {
  test(`a stop is held if ${situation}`, async () => {
    const member = startMember(options);
    await member.run(30, WORKING);
    await member.askStop();
    await member.run(2, dns);
    const answer = await member.askStop();
    assert.equal(answer.kind, 'held');
    assert.notEqual(getDnsCheck(answer), 'passed');
  });
}

test('an answer of DNS does not expire while a dry run waits for its other tests', async () => {
  for (let ageSeconds = 0; ageSeconds <= 6; ageSeconds += 1) {
    const member = startMember({ portTestMs: 4_000 });
    // The second regular lookup is in the 31st second.
    await member.run(31 + ageSeconds, WORKING);
    assert.equal(getDnsCheck(await member.askStop()), 'passed', `after ${ageSeconds} s`);
  }
});

test('one round of failed lookups is no finding', async () => {
  const member = startMember();
  await member.run(10, WORKING);
  const reports = await member.run(90, failFirst(PEER_NAMES.length, REJECTING));
  assert.ok(reports.every(isHealthy));
});

test('members that are listed by their addresses need no DNS for a stop', async () => {
  const member = startMember({ peerNames: [] });
  await member.run(10, WORKING);
  await member.run(0, REJECTING);
  const answer = await member.askStop();
  assert.deepEqual([answer.kind, getDnsCheck(answer)], ['allowed', undefined]);
});

test('DNS is not blamed in a pod that reaches no other pod either', async () => {
  const history = new Map(PEER_NAMES.map((name) => [name, silent(9_000, 3)]));
  const answer = { answers: new Map(), history, reportTimings: new Map() };
  const member = startMember();
  await member.run(10, WORKING);
  const report = getLast(await member.run(60, DROPPING, LOOKING, { peers: { answer, atMs: 0 } }));
  assert.doesNotMatch(report.readiness.reason, /DNS/);
});

test('DNS is not the first cause for a server that has stored the addresses of its peers', async () => {
  const members = [POD, ...PEERS].map((host) => ({
    hosts: [host],
    voter: true,
    self: host === POD,
  }));
  const status = createServerStatus('unknown', { members });
  const member = startMember();
  await member.run(10, WORKING);
  const server = { status, atMs: 0, consecutive: 1, stalledMs: 0 };
  const report = getLast(await member.run(60, REJECTING, LOOKING, { server }));
  assert.equal(groupFindingsByCause(report.findings).first?.code, 'no-quorum');
  assert.match(getFinding(report, 'members-unresolved').summary, /DNS/);
});
