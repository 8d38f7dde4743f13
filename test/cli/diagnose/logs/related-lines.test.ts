/** Tests the conclusions that need several lines. The lines are modelled on the servers' messages. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnoseLogFile } from '../../../../src/cli/diagnose/explain-log.ts';
import { createTempFolder, readLogFixture } from '../fake-cluster.ts';

function diagnoseLines(t: TestContext, lines: readonly string[]) {
  const path = join(createTempFolder(t), 'log');
  writeFileSync(path, lines.join('\n'));
  return diagnoseLogFile(path, null);
}

function formatSentinelLines(messages: readonly string[], hour = 10): string[] {
  return messages.map((message) => `1:X 12 Mar 2026 ${hour}:00:00.000 # ${message}`);
}

const TILT = '+tilt #tilt mode entered';
const TILT_ENDED = '-tilt #tilt mode exited';
const REPEATED_TILT = formatSentinelLines([TILT, TILT, TILT, TILT_ENDED]);
const LOOKUP = "Failed to resolve hostname 'a.cache'";
const DOWN = '+sdown master main 10.0.0.1 6379';
const BACK = '-sdown master main 10.0.0.1 6379';
const SEARCH = [
  'INFO FastLeaderElection - Notification time out: 1600',
  'INFO LEADER ELECTION TOOK',
];
const JOIN = 'INFO Peer state changed: following - broadcast';
const MISSING_ID = readLogFixture('myid-invalid');

for (const [name, lines, ...expected] of [
  ['repeated TILT is reported after its end', REPEATED_TILT, 'tilt-mode warning'],
  ['old repeats are forgotten', [...REPEATED_TILT, ...formatSentinelLines([BACK], 11)]],
  [
    'three outages are reported after their end',
    formatSentinelLines([DOWN, BACK, DOWN, BACK, DOWN, BACK]),
    'master-down warning',
  ],
  ['two outages are not reported', formatSentinelLines([DOWN, BACK, DOWN, BACK])],
  ['the rounds of one election are one outage', [...SEARCH, ...SEARCH, ...SEARCH, JOIN]],
  [
    'repeated elections are reported',
    [...SEARCH, JOIN, ...SEARCH, JOIN, ...SEARCH, JOIN],
    'no-leader warning',
  ],
  [
    'a host resolves its own failed lookup',
    formatSentinelLines([LOOKUP, '-sdown slave a.cache:6379 a.cache 6379 @ main b.cache 6379']),
  ],
  [
    'another host does not resolve a failed lookup',
    formatSentinelLines([LOOKUP, '+sentinel sentinel ab12 b.cache 26379 @ main a.cache 6379']),
    'peer-name-unresolved critical',
  ],
  [
    'another master does not end an outage',
    formatSentinelLines(['+sdown master other 10.0.0.2 6379', DOWN, BACK]),
    'master-down critical',
  ],
  [
    'the return of the master does not end TILT',
    formatSentinelLines([DOWN, TILT, BACK]),
    'tilt-mode critical',
  ],
  [
    'a known error about the same file is the cause',
    ['tee: /state/myid: No space left on device', MISSING_ID],
    'disk-full critical',
  ],
  [
    'an unknown error about the same file comes first',
    ['sh: /state/myid: No such file or directory', MISSING_ID],
    'start-failed critical',
    'myid-invalid critical',
  ],
  [
    'an error about another file is only a warning',
    ['sh: /data/banner: Permission denied', MISSING_ID],
    'myid-invalid critical',
    'start-failed warning',
  ],
] as const) {
  test(name, async (t) => {
    const { causes } = await diagnoseLines(t, lines);
    const problems = causes.filter(({ severity }) => severity !== 'info');
    assert.deepEqual(
      problems.map(({ code, severity }) => `${code} ${severity}`),
      expected,
    );
  });
}

for (const [line, system] of [
  ['1:S 20 Apr 2026 07:15:01.310 * Connecting to MASTER a:6379', '(detected Redis or Valkey)'],
  ['1:S 20 Apr 2026 07:15:01.310 * Cluster state changed: ok', '(detected Redis Cluster)'],
  ['INFO [KafkaServer id=1] started', '(detected Apache Kafka)'],
  ['INFO [RaftManager id=1] Starting', '(detected Apache Kafka (KRaft))'],
  ['INFO Opening socket connection (org.apache.zookeeper.ClientCnxn)', 'a client of ZooKeeper'],
] as const) {
  test(`the summary names only what the log shows: ${system}`, async (t) => {
    const { summary } = await diagnoseLines(t, [line]);
    assert.ok(summary.includes(system), summary);
  });
}
