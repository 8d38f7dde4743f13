import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Report } from '../../src/common/model/report.ts';
import { type ScanResult, scan } from '../cli/scan/cases.ts';

const SELF = '10.0.0.2';
const LEARNER = `tcp 0 0 0.0.0.0:2182 0.0.0.0:* LISTEN
tcp 0 0 ${SELF}:3890 0.0.0.0:* LISTEN
tcp 0 0 ${SELF}:40000 10.0.0.1:2890 ESTABLISHED
tcp 0 0 ${SELF}:40001 10.0.0.1:3890 ESTABLISHED
`;
const LEADER = `tcp 0 0 0.0.0.0:2181 0.0.0.0:* LISTEN
tcp 0 0 ${SELF}:2888 0.0.0.0:* LISTEN
tcp 0 0 ${SELF}:3888 0.0.0.0:* LISTEN
tcp 0 0 ${SELF}:2888 10.0.0.1:40000 ESTABLISHED
`;

/** Runs `scan` on the netstat output in `listing`, with `members` as the content of zoo.cfg. */
function scanWith(
  t: TestContext,
  listing: string,
  members: string,
  ...more: string[]
): Promise<ScanResult> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-members-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'listing'), listing);
  writeFileSync(join(folder, 'zoo.cfg'), members);
  const files = ['--input', join(folder, 'listing'), '--members-file', join(folder, 'zoo.cfg')];
  return scan('--json', ...files, ...more);
}

function parseReport({ out, error }: ScanResult): Report {
  assert.equal(error, '');
  return JSON.parse(out);
}

const OTHER_PORTS = `clientPort=2182
server.1=10.0.0.1:2890:3890
server.2=${SELF}:2890:3890
server.3=10.0.0.3:2890:3890
`;

test('a follower is evaluated on the ports of its members file', async (t) => {
  const scanned = await scanWith(t, LEARNER, OTHER_PORTS);
  const { role, inQuorum, ports } = parseReport(scanned);
  assert.deepEqual([role, inQuorum, scanned.code], ['learner', true, 0]);
  assert.deepEqual(
    ports.map(({ port, role: of }) => `${of} ${port}`),
    ['client 2182', 'client 2281', 'quorum 2890', 'election 3890'],
  );
});

test('--ports takes precedence over the members file', async (t) => {
  const scanned = await scanWith(t, LEARNER, OTHER_PORTS, '--ports=quorum=2888');
  assert.equal(parseReport(scanned).role, 'looking');
});

test("a follower can connect to a leader's second address and port", async (t) => {
  const members = `server.1=10.0.0.1:2888:3888|10.1.0.1:2889:3889
server.2=${SELF}:2888:3888|10.1.0.2:2889:3889
server.3=10.0.0.3:2888:3888
`;
  const listing = LEADER.replaceAll('2888 0.0.0.0', '2999 0.0.0.0').replace(
    `${SELF}:2888 10.0.0.1:40000`,
    `${SELF}:40000 10.1.0.1:2889`,
  );
  const { role, inQuorum, peers } = parseReport(await scanWith(t, listing, members));
  assert.deepEqual([role, inQuorum], ['learner', true]);
  assert.deepEqual(peers[0]?.addresses, ['10.0.0.1', '10.1.0.1']);
  assert.equal(peers[0]?.status, 'linked');
});

test('weights decide the quorum, and the report then has no majority size', async (t) => {
  const servers = `server.1=10.0.0.1:2888:3888
server.2=${SELF}:2888:3888
server.3=10.0.0.3:2888:3888
group.1=1:2:3
`;
  const light = await scanWith(t, LEADER, `${servers}weight.3=3\n`);
  assert.equal(parseReport(light).inQuorum, false);
  const { weights, causes: _, ...quorum } = parseReport(light).quorum;
  assert.deepEqual(quorum, {
    size: 3,
    majority: null,
    votes: 2,
    margin: -1,
    evidence: 'none',
    votersStated: true,
  });
  assert.deepEqual(
    weights?.map(({ weight }) => weight),
    [1, 1, 3],
  );
  const heavy = await scanWith(t, LEADER, `${servers}weight.1=3\n`);
  assert.deepEqual([parseReport(heavy).inQuorum, heavy.code], [true, 0]);
});

for (const [what, members, line] of [
  [
    'a port that is used for two roles',
    'server.1=10.0.0.1:2181:3888',
    'port 2181 cannot be both client and quorum',
  ],
  [
    'a weight without a group',
    'server.1=10.0.0.1:2888:3888\nweight.1=2',
    'server.1 is in no group',
  ],
  ['a server line without ports', 'server.1=10.0.0.1', 'line 1: invalid server address "10.0.0.1"'],
] as const) {
  test(`${what} is refused in one line, with exit code 2 and nothing on standard output`, async (t) => {
    const { code, out, error } = await scanWith(t, LEADER, members);
    assert.deepEqual([code, out], [2, '']);
    assert.match(error, /^quorum-probe: members file [^\n]*\n$/);
    assert.ok(error.includes(line), error);
  });
}
