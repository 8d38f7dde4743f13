/** A cause lasts as long as its outage, and no longer. The histories follow outages of real ZooKeeper servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listOwnNames } from '../../../src/agent/quorum/members/own-names.ts';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import type { EvaluationSettings } from '../../../src/common/model/settings.ts';
import type { ShortLivedConnection, Socket } from '../../../src/common/model/socket.ts';
import { buildTable, member, POD, row, unanswered } from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { counters } from '../quorum/observation.ts';
import { listByName, listCodes, startScans } from '../quorum/scans.ts';
import { LEADER, LEARNER, LOOKING, OTHER, PEER } from '../quorum/zookeeper-rows.ts';

const IDENTITY = {
  kind: 'known',
  pod: 'zk-0',
  service: 'zk',
  namespace: 'data',
  domain: 'cluster.local',
} as const;
const SERVICE = 'zk.data.svc.cluster.local';
const [OWN_NAME = '', PEER_NAME = '', OTHER_NAME = ''] = [0, 1, 2].map(
  (ordinal) => `zk-${ordinal}.${SERVICE}`,
);
const UNLISTED = { ensemble: { kind: 'unset' }, identity: IDENTITY, podName: 'zk-0' } as const;
const LISTED = { ...UNLISTED, ensemble: listByName(OWN_NAME, PEER_NAME, OTHER_NAME) };

const publish = (...addresses: string[]): DnsAnswer => ({ kind: 'published', addresses, atMs: 0 });
const deny = (...addresses: string[]): DnsAnswer => ({
  kind: 'unpublished',
  addresses,
  atMs: 0,
  sinceMs: 0,
  deniedSinceMs: null,
});

function startMember(settings: Partial<EvaluationSettings> = {}) {
  const scans = startScans(settings);
  let nowMs = 0;
  let attemptFails = 0;
  let brief: ShortLivedConnection[] = [];
  // Only the connections on the quorum port carry heartbeats.
  const busyPorts = [2888];
  return {
    /** Adds a connection that opened and closed between two scans. */
    closeAtOnce(local: string, localPort: number, remote: string, remotePort: number) {
      const ends = {
        local: { address: local, port: localPort },
        remote: { address: remote, port: remotePort },
      };
      brief.push({ ...ends, goneMs: nowMs });
    },
    /** Adds a connection attempt to each peer that is refused, and leaves no socket. */
    refuse() {
      attemptFails += 2;
    },
    /** Lets the connections on the election port carry data too. */
    exchangeVotes() {
      busyPorts.push(3888);
    },
    run(seconds: number, rows: readonly Socket[], names: Record<string, DnsAnswer> = {}) {
      for (let second = 0; second < seconds; second += 1, nowMs += 1_000) {
        brief = brief.filter(({ goneMs }) => nowMs - goneMs < 60_000);
        const table = withTcpInfo(buildTable(rows), ({ local, remote, retransmits }) =>
          retransmits === 0 && [local.port, remote.port].some((port) => busyPorts.includes(port))
            ? { receivedBytes: 1_000 + nowMs }
            : { lastHeardMs: 600_000 + nowMs },
        );
        const listeners = rows.filter(({ state }) => state === 'listen');
        scans.scan(
          nowMs,
          { ...table, listeners, brief },
          { names: new Map(Object.entries(names)), counters: counters({ attemptFails }) },
        );
      }
      const { report } = scans.last();
      const [first] = report.findings.filter(({ severity }) => severity !== 'info');
      return { report, first, page: report.quorum.causes?.[0] };
    },
  };
}

const involves = ({ remote }: Socket, peer: string) => remote.address === peer;
const without = (rows: readonly Socket[], peer: string) =>
  rows.filter((one) => !involves(one, peer));
const stall = (rows: readonly Socket[], ...peers: string[]) =>
  rows.map((one) => (peers.some((peer) => involves(one, peer)) ? unanswered(one, 6) : one));
const dial = (peer: string) =>
  row(`${POD}:41000`, `${peer}:3888`, undefined, {
    state: 'syn_sent',
    timer: 'retransmit',
    retransmits: 2,
  });
const ELECTING = [...LOOKING, row(`${POD}:3888`, `${OTHER}:2`)];

test('a stalled connection to the leader precedes the election that it causes', () => {
  const { run } = startMember();
  run(20, LEARNER);
  const { first, page } = run(120, [...ELECTING, unanswered(row(`${POD}:3888`, `${PEER}:1`), 6)]);
  assert.equal(first?.code, 'stalled-link');
  assert.deepEqual(page, { code: 'packets-lost', peers: [PEER] });
});

test('a leader remembers that a follower fell silent, until the follower is back', () => {
  const { run } = startMember();
  run(20, LEADER);
  run(9, stall(LEADER, PEER));
  const partitioned = run(600, without(LEADER, PEER));
  assert.equal(partitioned.first?.code, 'silent-peer');
  assert.deepEqual(partitioned.page, { code: 'packets-lost', peers: [PEER] });

  assert.equal(run(10, LEADER).first, undefined);
  const stopped = run(20, without(LEADER, PEER));
  assert.equal(stopped.first?.code, 'peer-missing');
  assert.match(stopped.first.cause, /was closed and did not fall silent/);
  assert.deepEqual(stopped.page, { code: 'peers-out', peers: [PEER] });
});

test('a silent follower that then closes its idle connection has stopped', () => {
  const { run } = startMember();
  const idle = row(`${POD}:3888`, `${PEER}:1`);
  const quorumLink = row(`${POD}:2888`, `${PEER}:1`);
  run(20, LEADER);
  run(9, [...without(LEADER, PEER), idle, unanswered(quorumLink, 6)]);
  assert.equal(run(60, [...without(LEADER, PEER), idle]).first?.code, 'silent-peer');
  assert.equal(run(2, without(LEADER, PEER)).first?.code, 'peer-missing');
});

test('an isolation outlasts its sockets, an election and a restart of the server', () => {
  const { run } = startMember();
  run(20, LEADER);
  run(12, stall(LEADER, PEER, OTHER));
  assert.equal(run(40, LOOKING).page?.code, 'isolated');
  assert.equal(run(10, []).page?.code, 'server-stopped');
  const restarted = run(40, LOOKING);
  assert.equal(restarted.first?.code, 'silent-peer');
  assert.equal(restarted.page?.code, 'isolated');
});

test('votes on the election port do not repair a blocked quorum port, and a connection to that port does', () => {
  const { run, exchangeVotes, closeAtOnce } = startMember();
  const votes = [PEER, OTHER].map((peer) => row(`${POD}:3888`, `${peer}:1`));
  const followers = [PEER, OTHER].map((peer) => row(`${POD}:2888`, `${peer}:1`));
  run(20, [...member(POD, 'leader'), ...votes, ...followers]);
  run(9, [...member(POD, 'leader'), ...votes, ...stall(followers, PEER, OTHER)]);
  exchangeVotes();
  const { first, page } = run(120, [...LOOKING, ...votes]);
  assert.match(first?.summary ?? '', /packets on port 2888 got no response/);
  assert.deepEqual(page, { code: 'packets-lost', peers: [PEER, OTHER] });

  closeAtOnce(POD, 2888, PEER, 41_000);
  closeAtOnce(POD, 2888, OTHER, 41_000);
  assert.equal(run(1, [...LOOKING, ...votes]).first?.code, 'no-quorum');
});

test('connections that a hung peer leaves open are no failing handshake', () => {
  for (const [settings, expected] of [
    [UNLISTED, { code: 'own-peers-silent' }],
    [{}, { code: 'peers-silent', peers: [PEER] }],
  ] as const) {
    const { run, closeAtOnce } = startMember(settings);
    const rows = [...LOOKING];
    for (let port = 41_000; port < 41_008; port += 1) {
      closeAtOnce(POD, port, PEER, 3888);
      rows.push(
        row(`${POD}:${port}`, `${PEER}:3888`, undefined, { state: 'fin_wait2', accepted: false }),
      );
      assert.ok(!listCodes(run(6, rows).report).includes('handshake-fails'));
    }
    const { first, page } = run(10, rows);
    assert.equal(first?.code, 'silent-peer');
    assert.deepEqual(page, expected);
    assert.equal(run(2, LEARNER).first, undefined);
  }
});

test('a peer that needs a moment to close a connection is not silent', () => {
  const { run, closeAtOnce } = startMember();
  closeAtOnce(POD, 41_000, PEER, 3888);
  const closing = row(`${POD}:41000`, `${PEER}:3888`, undefined, {
    state: 'fin_wait2',
    accepted: false,
  });
  assert.equal(run(4, [...LOOKING, closing]).first?.code, 'no-quorum');
  assert.equal(run(20, LOOKING).first?.code, 'no-quorum');
});

test('a hung peer without a name is not reported as a hang of this member', () => {
  const { run } = startMember(UNLISTED);
  run(20, LEARNER);
  const isToLeader = ({ remote }: Socket) => remote.port === 2888;
  const full = { timer: 'window-probe', txQueueBytes: 90_000 } as const;
  const { report, page } = run(
    30,
    LEARNER.map((one) => (isToLeader(one) ? { ...one, ...full } : one)),
  );
  assert.ok(listCodes(report).includes('stalled-link'));
  assert.notEqual(page?.code, 'server-hung');
});

test('lost packets are forgotten once a server without a quorum has not lost any in two retries', () => {
  const { run } = startMember();
  run(5, [...LOOKING, dial(PEER)]);
  assert.equal(run(120, LOOKING).page?.code, 'packets-lost');
  assert.equal(run(40, LOOKING).page?.code, 'peers-disconnected');
});

test('a repaired partition does not explain the next outage', () => {
  const { run } = startMember();
  run(20, LEADER);
  run(12, stall(LEADER, PEER, OTHER));
  run(20, LOOKING);
  run(10, LEADER);
  const { first, page } = run(15, LOOKING);
  assert.equal(first?.code, 'no-quorum');
  assert.equal(page?.code, 'peers-disconnected');
});

test('a server that keeps exiting is named during its short runs, until it has joined', () => {
  const { run } = startMember();
  run(20, LEARNER);
  assert.equal(run(2, []).page?.code, 'server-stopped');
  assert.equal(run(5, ELECTING).first, undefined, 'one exit can be a planned restart');
  assert.equal(run(10, []).page?.code, 'server-restarted');
  const running = run(5, ELECTING);
  assert.equal(running.first?.code, 'server-keeps-exiting');
  assert.equal(running.page?.code, 'server-restarted');
  assert.equal(run(10, LEARNER).first, undefined);
});

test('a partition replaces a crash loop once the server has stayed up', () => {
  const { run } = startMember();
  for (let restart = 0; restart < 3; restart += 1) {
    run(8, ELECTING);
    run(20, []);
  }
  const partitioned = [...LOOKING, dial(PEER), dial(OTHER)];
  assert.equal(run(15, partitioned).first?.code, 'server-keeps-exiting');
  const { first, page } = run(50, partitioned);
  assert.equal(first?.code, 'peer-connecting');
  assert.equal(page?.code, 'packets-lost');
});

test('a server that is killed every 90 s is named during the whole of each run', () => {
  const { run } = startMember();
  for (let restart = 0; restart < 2; restart += 1) {
    run(90, ELECTING);
    run(5, []);
  }
  assert.equal(run(100, ELECTING).first?.code, 'server-keeps-exiting');
});

test('a connection that closed as the outage began does not hide the refusals, but later ones do', () => {
  const { run, closeAtOnce, refuse } = startMember();
  run(20, LEARNER);
  closeAtOnce(POD, 41_000, PEER, 3888);
  run(20, LOOKING);
  refuse();
  assert.equal(run(20, LOOKING).first?.code, 'peers-refuse-connections');
  closeAtOnce(POD, 41_001, PEER, 3888);
  assert.equal(run(10, LOOKING).first?.code, 'no-quorum');
});

test('planned restarts after which the member rejoins are no crash loop', () => {
  const { run } = startMember();
  for (let restart = 0; restart < 4; restart += 1) {
    run(20, LEARNER);
    assert.equal(run(3, []).page?.code, 'server-stopped');
    assert.ok(!listCodes(run(3, ELECTING).report).includes('server-keeps-exiting'));
  }
});

test('a restart between two scans counts as an exit, and a new leader port does not', () => {
  const listen = (role: 'leader' | 'other', first: number) =>
    member(POD, role).map((one) => ({ ...one, inode: first + one.local.port }));
  const electing = startMember();
  for (const role of ['other', 'leader', 'other', 'leader'] as const)
    assert.notEqual(electing.run(3, listen(role, 0)).page?.code, 'server-restarted');
  const { run } = startMember();
  run(3, listen('other', 0));
  run(3, listen('other', 10_000));
  assert.equal(run(3, listen('other', 20_000)).page?.code, 'server-restarted');
});

test('a pod without a member list names handshakes that fail ever more rarely', () => {
  const { run, closeAtOnce } = startMember(UNLISTED);
  for (const pauseSeconds of [2, 13, 26, 51, 60]) {
    assert.notEqual(run(pauseSeconds, LOOKING).first?.code, 'handshake-fails');
    closeAtOnce(POD, 41_000, PEER, 3888);
  }
  const { first, page } = run(59, LOOKING);
  assert.equal(first?.code, 'handshake-fails');
  assert.deepEqual(page, { code: 'handshake-fails' });
  assert.equal(run(7, [...LOOKING, row(`${POD}:3888`, `${PEER}:1`)]).first?.code, 'no-quorum');
});

test("a client's short connections to a peer port are no failing handshake", () => {
  const { run, closeAtOnce } = startMember(UNLISTED);
  for (let probe = 0; probe < 20; probe += 1) {
    closeAtOnce(POD, 3888, '10.0.0.1', 41_000);
    assert.equal(run(5, LOOKING).first?.code, 'no-quorum');
  }
});

test('a peer that connects at each start and then exits has no failing handshake', () => {
  for (const [rows, isDialedBack] of [
    [LOOKING, false],
    [ELECTING, true],
  ] as const) {
    const { run, closeAtOnce } = startMember();
    for (let start = 0; start < 8; start += 1) {
      closeAtOnce(POD, 3888, PEER, 41_000);
      if (isDialedBack) closeAtOnce(POD, 41_000, PEER, 3888);
      assert.equal(run(40, rows).first?.code, 'no-quorum');
    }
  }
});

test('a pod without a member list finds that DNS lacks its name, once that is no longer new', () => {
  const { run } = startMember(UNLISTED);
  const names = { [OWN_NAME]: deny(), [SERVICE]: deny() };
  assert.equal(run(30, LOOKING, names).first?.code, 'no-quorum');
  const { first, page } = run(30, LOOKING, names);
  assert.equal(first?.code, 'bootstrap-unpublished');
  assert.deepEqual(page, { code: 'names-missing' });
});

test('a pod without a member list finds that DNS fails, or that it has no other pod', () => {
  const failure = { kind: 'failed', addresses: [], atMs: 0, reason: 'EAI_AGAIN' } as const;
  const pageFor = (pod: DnsAnswer, service: DnsAnswer) =>
    startMember(UNLISTED).run(60, LOOKING, { [OWN_NAME]: pod, [SERVICE]: service }).page?.code;
  assert.equal(pageFor({ ...failure, isRepeated: true }, failure), 'dns-down');
  assert.equal(pageFor(failure, failure), 'too-few-peers');
  assert.equal(pageFor(publish(POD), publish(POD)), 'only-pod');
  assert.equal(pageFor(publish(POD), publish(POD, PEER)), 'too-few-peers');
});

test('the own names are looked up only without a quorum and a member list', () => {
  const namesFor = (settings: Partial<EvaluationSettings>, rows: Socket[]) =>
    listOwnNames(IDENTITY, startMember(settings).run(10, rows).report);
  assert.deepEqual(namesFor(UNLISTED, LOOKING), [OWN_NAME, SERVICE]);
  assert.deepEqual(namesFor(UNLISTED, LEARNER), []);
  assert.deepEqual(namesFor(LISTED, LOOKING), []);
});

test('timeouts to addresses that DNS has dropped are not blamed on a network policy', () => {
  const rows = [...LOOKING, dial(PEER), dial(OTHER)];
  const createNames = (answer: typeof publish) => ({
    [OWN_NAME]: answer(POD),
    [PEER_NAME]: answer(PEER),
    [OTHER_NAME]: answer(OTHER),
  });
  const hidden = startMember(LISTED).run(60, rows, createNames(deny));
  assert.equal(hidden.first?.code, 'bootstrap-unpublished');
  assert.deepEqual(hidden.page, { code: 'names-missing' });
  assert.doesNotMatch(JSON.stringify(hidden.report.findings), /network polic/);

  const blocked = startMember(LISTED).run(60, rows, createNames(publish));
  assert.equal(blocked.first?.code, 'peer-connecting');
  assert.deepEqual(blocked.page, { code: 'packets-lost', peers: [PEER_NAME, OTHER_NAME] });
  const unready = { ...createNames(publish), [OWN_NAME]: deny(POD) };
  assert.equal(startMember(LISTED).run(60, rows, unready).first?.code, 'peer-connecting');
});
