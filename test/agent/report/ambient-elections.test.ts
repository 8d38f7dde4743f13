import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseMembersFile } from '../../../src/systems/zookeeper/members/parse-members-file.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { CAPTURES } from '../../support/captures.ts';
import { listCodes, readCapturedTable, scanOnce } from '../quorum/scans.ts';

async function scanMembers(state: string, setting = '', unreadBytes = 0) {
  const folder = join(CAPTURES, 'ambient', state);
  const { members } = JSON.parse(readFileSync(join(folder, 'truth.json'), 'utf8'));
  const pods = Object.keys(members);
  const servers = pods.map((pod, id) => `server.${id}=${members[pod].address}:2888:3888`);
  const file = parseMembersFile([...servers, setting].join('\n'), 'zk-0');
  assert.ok(file.kind === 'members');
  return await Promise.all(
    pods.map(async (pod) => {
      const table = await readCapturedTable(join(folder, pod), zookeeper);
      const connections = table.connections.map((row) =>
        row.remote.port === 2888 ? { ...row, rxQueueBytes: unreadBytes } : row,
      );
      return scanOnce(
        { ...table, connections },
        { profile: zookeeper, ensemble: file.ensemble },
        { podAddresses: [members[pod].address] },
      );
    }),
  );
}

for (const [setting, isSlow] of [
  ['', true],
  ['sslQuorum=false', true],
  ['sslQuorum=true', false],
] as const) {
  test(`the election race follows the members file: "${setting}"`, async () => {
    for (const report of await scanMembers('healthy', setting)) {
      assert.equal(report.verdict, 'healthy');
      assert.equal(listCodes(report).includes('slow-elections'), isSlow);
    }
    const findings = (await scanMembers('slow-election', setting)).flatMap((one) => one.findings);
    const outages = findings.filter(({ code }) => /^(?:no|leader-without)-quorum$/.test(code));
    assert.ok(outages.length > 0);
    for (const { remedy, cause } of outages)
      assert.equal(
        remedy.includes('sslQuorum=true'),
        isSlow && !cause.includes('isolates this pod'),
        cause,
      );
    assert.doesNotMatch(JSON.stringify(findings), /EnvoyFilter|excludeInboundPorts/);
  });
}

test('one scan tolerates a burst from the tunnel, but not a backlog', async () => {
  for (const { verdict } of await scanMembers('healthy', '', 176)) assert.equal(verdict, 'healthy');
  assert.ok((await scanMembers('healthy', '', 4_096)).flatMap(listCodes).includes('unread-bytes'));
});
