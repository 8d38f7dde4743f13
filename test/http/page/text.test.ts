import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  explainMemberHealth,
  formatBytes,
  formatClockTime,
  formatHealthHeadline,
} from '../../../src/http/page/text.ts';
import { formatDuration } from '../../../src/model/duration.ts';
import { createNameShortener, getFirstDnsLabel } from '../../../src/model/member-names.ts';
import { createPageState, STATES } from './states.ts';

test('durations have at most two units', () => {
  const cases: readonly (readonly [number, string])[] = [
    [0, '0 ms'],
    [999, '999 ms'],
    [1_000, '1.0 s'],
    [59_999, '59 s'],
    [61_000, '1 min 1 s'],
    [3_599_000, '59 min'],
    [7_260_000, '2 h 1 min'],
    [200_000_000, '2 days'],
  ];
  for (const [ms, text] of cases) assert.equal(formatDuration(ms), text);
});

test('sizes use binary units', () => {
  assert.deepEqual(
    [formatBytes(0), formatBytes(1023), formatBytes(1536), formatBytes(2_097_152)],
    ['0 B', '1023 B', '1.5 KiB', '2.0 MiB'],
  );
});

test('a host name is shortened to its first label, but an address is not', () => {
  assert.equal(getFirstDnsLabel('zk-0.zk-headless.prod.svc.cluster.local'), 'zk-0');
  assert.equal(getFirstDnsLabel('10.96.8.10'), '10.96.8.10');
  assert.equal(getFirstDnsLabel('fd00::1'), 'fd00::1');
});

test('names are not shortened if their first labels are equal', () => {
  const short = createNameShortener(
    ['zk-0.a.prod', 'zk-0.b.prod', 'zk-1.a.prod', '10.0.0.1', 'fd00::1'].map((name) => ({ name })),
  );
  assert.equal(short('zk-0.a.prod'), 'zk-0.a.prod');
  assert.equal(short('zk-1.a.prod'), 'zk-1');
  assert.equal(short('10.0.0.1'), '10.0.0.1');
  assert.equal(short('fd00::1'), 'fd00::1');
});

test('a member that is configured by address uses its pod name if that is unique', () => {
  const pods = ['zk-0', 'zk-1', 'zk-1', null];
  const short = createNameShortener(pods.map((pod, n) => ({ name: `10.0.0.${n}`, pod })));
  assert.deepEqual(
    pods.map((_, n) => short(`10.0.0.${n}`)),
    ['zk-0', '10.0.0.1', '10.0.0.2', '10.0.0.3'],
  );
});

test('an invalid time is shown unchanged', () => {
  assert.equal(formatClockTime('2026-03-01T03:14:15.926Z'), '03:14:15 UTC');
  assert.equal(formatClockTime('later'), 'later');
});

test('every state has a headline and a reason', () => {
  const text = Object.entries(STATES).map(([name, { report, profile }]) => [
    name,
    formatHealthHeadline(report),
    explainMemberHealth(report, profile, Date.parse(report.at)),
  ]);
  assert.deepEqual(text, [
    ['leader', 'Leading the quorum', '2 learners are linked on 2888.'],
    ['learner', 'Following in the quorum', 'The link with the leader zk-2 on 2888 is up.'],
    [
      'looking',
      'Not in the quorum: looking for a leader',
      'zk-0 finds no leader: neither 10.96.8.11 nor 10.96.8.12 answers on 3888.',
    ],
    [
      'stalled',
      'Leading the quorum',
      'The quorum link with zk-1 (10.96.8.11) has not answered for 12 s.',
    ],
    ['mesh', 'Leading the quorum', '2 learners are linked on 2888.'],
    [
      'broken',
      'Not in the quorum: looking for a leader',
      'The istio-sidecar hands peer connections to 127.0.0.1, but ZooKeeper listens on 10.96.8.10:3888 only.',
    ],
    [
      'hung',
      'Leading the quorum',
      'ZooKeeper accepts nothing: 51 connections wait on *:2181 since 34 s.',
    ],
    [
      'unknown',
      'Unknown: quorum-probe cannot read the sockets',
      '/proc/net/tcp: permission denied; mount /proc readable for the probe’s user.',
    ],
    ['asked', 'Following in the quorum', 'The link with the leader zk-2 on 2888 is up.'],
    ['settling', 'Following in the quorum', 'Settling, ready in 3 s.'],
    ['starting', 'Starting', 'The first scan is under way.'],
    ['electing', 'Not in the quorum: looking for a leader', 'The summary of no-quorum.'],
  ]);
});

test('a member that is healthy and not yet ready is settling', () => {
  const { report, profile } = createPageState({ ready: false });
  assert.match(
    explainMemberHealth(report, profile, Date.parse(report.at)),
    /^Settling, ready in 3 s/,
  );
});

test('an informational finding does not explain a healthy verdict', () => {
  const { report, profile } = createPageState({
    findings: STATES.looking.report.findings.slice(1),
  });
  assert.match(explainMemberHealth(report, profile, Date.parse(report.at)), /2 learners/);
});
