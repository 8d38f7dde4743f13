import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createNameShortener, getFirstDnsLabel } from '../../src/common/model/member-names.ts';
import { formatDuration } from '../../src/common/util/pure/duration.ts';
import {
  explainMemberHealth,
  formatBytes,
  formatClockTime,
  formatHealthHeadline,
} from '../../src/page/text.ts';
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
    ['leader', 'Leading the quorum', 'Other members connected: 2.'],
    ['writesBlocked', 'Leading the quorum', 'Other members connected: 2.'],
    ['learner', 'Following in the quorum', 'Connection to 10.96.8.12:2888 is up.'],
    [
      'looking',
      'Not in the quorum: looking for a leader',
      'This member is looking for a leader and has no connection to one on port 2888. Peers connected for the election: 0 of 2.',
    ],
    [
      'stalled',
      'Leading the quorum',
      'Established connections get no response from zk-1.zk-headless.prod.svc.cluster.local (10.96.8.11). 468 bytes of data are being retransmitted.',
    ],
    ['mesh', 'Leading the quorum', 'Other members connected: 2.'],
    [
      'broken',
      'Not in the quorum: looking for a leader',
      'The mesh proxy delivers peer traffic to 127.0.0.1, where nothing listens: the server listens only on 10.96.8.10:3888, so no peer can reach it through the proxy.',
    ],
    [
      'hung',
      'Leading the quorum',
      'Connections are waiting to be accepted: 51 on the client port 2181.',
    ],
    [
      'unknown',
      'Unknown: quorum-probe cannot read the sockets',
      "EACCES: permission denied, open '/proc/net/tcp'.",
    ],
    ['asked', 'Following in the quorum', 'Connection to 10.96.8.12:2888 is up.'],
    ['hungFollower', 'The server is not responding', 'The summary of server-unresponsive.'],
    ['settling', 'Following in the quorum', 'Settling, ready in 3 s.'],
    ['starting', 'Starting', 'The first socket scan has not finished yet.'],
    [
      'electing',
      'Not in the quorum: looking for a leader',
      'This member is looking for a leader and has no connection to one on port 2888. Peers connected for the election: 2 of 2.',
    ],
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
  assert.match(explainMemberHealth(report, profile, Date.parse(report.at)), /members connected: 2/);
});
