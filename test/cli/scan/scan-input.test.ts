import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Report } from '../../../src/common/model/report.ts';
import { buildProgram } from '../../support/built-program.ts';
import { CAPTURES } from '../../support/captures.ts';
import { scan } from './cases.ts';

const article = (name: string): string =>
  fileURLToPath(new URL(`../../fixtures/article/${name}.netstat`, import.meta.url));
const BEFORE = article('before');
const AFTER = article('after');

async function scanReport(path: string, ...argv: readonly string[]): Promise<[Report, number]> {
  const { code, out, error } = await scan('--json', '--input', path, ...argv);
  assert.equal(error, '');
  return [JSON.parse(out), code];
}

const codes = ({ findings }: Report): string[] => findings.map(({ code }) => code);

function writeListing(t: TestContext, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-input-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'listing');
  writeFileSync(path, text);
  return path;
}

for (const size of [['--ensemble-size', '3'], []]) {
  const known = size.length > 0 ? 'with the size known' : 'with nothing known';
  test(`the unreachable pod is looking, and the report claims only what the rows show (${known})`, async () => {
    const [report, code] = await scanReport(BEFORE, ...size);
    assert.equal(code, 1);
    assert.equal(report.role, 'looking');
    assert.equal(report.ready, false);
    assert.equal(report.verdict, 'broken');
    assert.equal(report.quorum.size, size.length > 0 ? 3 : null);
    assert.deepEqual(report.member, { name: 'captured', addresses: ['10.96.7.7'] });
    assert.deepEqual(report.mesh, { kind: 'none', inbound: 'none' });
    const noQuorum = report.findings.find(({ code: one }) => one === 'no-quorum');
    assert.ok(noQuorum);
    assert.ok(noQuorum.evidence.some((line) => /LISTEN.*10\.96\.7\.7:3888/.test(line)));
    assert.match(noQuorum.cause, /mesh proxy.*loopback/);
    assert.ok(!codes(report).includes('mesh-loopback-delivery'));
  });
}

test('with --mesh, loopback delivery is suspected and its remedies are listed', async () => {
  const [report, code] = await scanReport(BEFORE, '--ensemble-size=3', '--mesh=istio-sidecar');
  assert.equal(code, 1);
  const [first] = report.findings;
  assert.equal(first?.code, 'mesh-loopback-delivery');
  assert.equal(first.certainty, 'suspected');
  assert.match(first.summary, /10\.96\.7\.7:3888/);
  for (const setting of [
    /Remove the Istio setting/,
    /quorumListenOnAllIPs=true/,
    /excludeInboundPorts/,
    /add 2888,3888 to .*excludeOutboundPorts/,
  ]) {
    assert.match(first.remedy, setting);
  }
  for (const way of [/inboundTrafficPolicy/, /defaultEndpoint/, /PILOT_ENABLE_INBOUND_PASSTHROUGH/])
    assert.match(first.cause, way);
});

test('the repaired pod leads two followers behind a mesh proxy and is ready', async () => {
  const [report, code] = await scanReport(AFTER, '--ensemble-size', '3');
  assert.equal(code, 0);
  assert.equal(report.role, 'leader');
  assert.equal(report.ready, true);
  assert.deepEqual(report.quorum, {
    size: 3,
    majority: 2,
    votes: 3,
    margin: 1,
    evidence: 'sockets',
    primary: true,
  });
  assert.equal(report.mesh.inbound, 'passthrough');
  assert.deepEqual(
    report.links.map(({ role, direction, peer }) => `${role} ${direction} ${peer}`).sort(),
    [
      'election outbound 10.96.6.11',
      'election outbound 10.96.7.10',
      'quorum inbound null',
      'quorum inbound null',
    ],
  );
  assert.ok(report.findings.every(({ severity }) => severity === 'info'));
});

test('the quorum of a leader is unknown if the ensemble size is unknown', async () => {
  const [report, code] = await scanReport(AFTER);
  assert.equal(code, 2);
  assert.equal(report.role, 'leader');
  assert.equal(report.inQuorum, null);
  assert.equal(report.verdict, 'unknown');
});

test('the table output shows the same result', async () => {
  const { code, out } = await scan('--input', BEFORE, '--ensemble-size=3');
  assert.equal(code, 1);
  assert.match(out, /NOT READY/);
  assert.match(out, /no-quorum/);
});

test('--input - reads standard input', () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [buildProgram().path, 'scan', '--json', '--input', '-', '--ensemble-size=3'],
    { input: readFileSync(AFTER), encoding: 'utf8', env: {} },
  );
  assert.equal(stderr, '');
  assert.equal(status, 0);
  const report: Report = JSON.parse(stdout);
  assert.equal(report.role, 'leader');
});

/** The scanner counts a TIME_WAIT row that the kernel prints twice; a listing keeps it once. */
const getPortsWithoutStates = ({ ports }: Report): unknown =>
  ports.map(({ states: _, ...port }) => port);

test('piped /proc tables give the same result as --proc', async (t) => {
  const moments = join(CAPTURES, 'zookeeper');
  const pods = readdirSync(moments, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('/0/net/tcp6'))
    .map((path) => join(moments, path, '../..'));
  assert.ok(pods.length > 40, `${pods.length} pods`);
  for (const pod of pods) {
    const tables = ['tcp', 'tcp6'].map((name) => readFileSync(join(pod, 'net', name), 'latin1'));
    const path = writeListing(t, tables.join(''));
    const fromInput = await scan('--json', '--input', path, '--ensemble-size=3');
    if (!tables.some((table) => table.includes('\n   0: '))) {
      assert.equal(fromInput.code, 2, 'headers alone say nothing');
      continue;
    }
    const fromProc = await scan('--json', '--proc', pod, '--ensemble-size=3');
    const [one, other]: [Report, Report] = [JSON.parse(fromInput.out), JSON.parse(fromProc.out)];
    assert.deepEqual(
      [
        fromInput.code,
        one.role,
        one.inQuorum,
        one.ready,
        one.links,
        getPortsWithoutStates(one),
        one.mesh,
      ],
      [
        fromProc.code,
        other.role,
        other.inQuorum,
        other.ready,
        other.links,
        getPortsWithoutStates(other),
        other.mesh,
      ],
      pod,
    );
    assert.equal(one.scan.listing?.run, null, pod);
    assert.deepEqual(
      [one.scan.listing?.listeners, one.scan.listing?.unread],
      ['every-port', 0],
      pod,
    );
  }
});

test('input without sockets is rejected with a one-line error', async (t) => {
  for (const text of ['', '\n\n', 'command not found: netstat\n']) {
    const path = writeListing(t, text);
    const { code, out, error } = await scan('--input', path);
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.equal(
      error,
      `quorum-probe: ${path} contains no TCP socket; paste the output of netstat -na, ss -tan or cat /proc/net/tcp\n`,
    );
  }
});

test('an unreadable file is rejected with a one-line error', async (t) => {
  for (const path of [join(writeListing(t, ''), 'below'), tmpdir()]) {
    const { code, out, error } = await scan('--input', path);
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.match(error, /^quorum-probe: [^\n]+\n$/);
  }
});

test('the report warns if netstat may have truncated addresses', async (t) => {
  const truncatedFile = writeListing(
    t,
    [
      'tcp6       0      0 :::2181                 :::*                    LISTEN',
      'tcp6       0      0 fd00:10:244:1::7:3888   :::*                    LISTEN',
      'tcp6       0      0 fd00:10:244::1:7:3888   fd00:10:244::2:ab:41000 ESTABLISHED',
      '',
    ].join('\n'),
  );
  const [report] = await scanReport(truncatedFile, '--ensemble-size=3');
  assert.equal(report.scan.truncated, true);
  const check = report.checks.find(({ name }) => name === 'scan');
  assert.equal(check?.status, 'warn');
  assert.match(check.reason, /netstat .*-W/);
  const [whole] = await scanReport(AFTER, '--ensemble-size=3');
  assert.equal(whole.scan.truncated, false);
});

test('--ensemble is rejected for a capture', async () => {
  for (const source of [['--input', BEFORE], ['--proc=/nowhere']]) {
    const { code, out, error } = await scan('--ensemble', ...source);
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.match(error, /^quorum-probe: --ensemble [^\n]+\n$/);
  }
});

test('the coverage, unreadable rows and suggested command follow the verdict', async (t) => {
  const path = writeListing(
    t,
    [
      "$ netstat -natp | egrep '(3888|2888)'",
      'tcp6       0      0 10.0.0.1:3888           :::*                    LISTEN      7/java',
      'tcp6       0      0 10.0.0.1:40000          10.0.0.3:2888           ESTABLISHED 7/java',
      'tcp6       0      0 10.0.0.1:40001          10.0.0.3:2888           DAZED       7/java',
    ].join('\n'),
  );
  const { code, out } = await scan('--input', path, '--ensemble-size=3');
  assert.equal(code, 2);
  const [, listing = '', ...below] = out.split('\n');
  assert.equal(listing, 'listing  2 rows read, 1 not read: netstat');
  const notes = below.slice(0, below.indexOf('')).join(' ').replace(/\s+/g, ' ');
  assert.match(
    notes,
    /filtered by `netstat -natp \| egrep '\(3888\|2888\)'`: rows of the client port/,
  );
  assert.match(
    notes,
    /1 of 3 socket lines could not be parsed\. The first such line is: tcp6 .*DAZED/,
  );
  assert.match(
    notes,
    /run `netstat -tan` on the server's host .* `kubectl exec POD -- cat \/proc\/net\/tcp/,
  );
});

test('the hosts of one listing are printed in order', async (t) => {
  const rows = (own: string): string[] => [
    'tcp6 0 0 :::2181 :::* LISTEN',
    `tcp6 0 0 ${own}:3888 :::* LISTEN`,
    `tcp6 0 0 ${own}:40000 10.0.0.9:2888 ESTABLISHED`,
  ];
  const text = ['zk-0$ netstat -an', ...rows('10.0.0.1'), 'zk-1$ netstat -an', ...rows('10.0.0.2')];
  const { code, out } = await scan(
    '--input',
    writeListing(t, text.join('\n')),
    '--ensemble-size=3',
  );
  assert.equal(code, 0);
  assert.match(
    out,
    /^The input contains the sockets of 2 hosts; each host is evaluated separately\.\n\n=== zk-0 ===\nREADY/,
  );
  assert.match(out, /\n=== zk-1 ===\nREADY {2}captured 10\.0\.0\.2: follower/);
});

const LEADER_QUORUM_ROWS = [
  'LISTEN 0 50 10.0.0.11:2888 0.0.0.0:*',
  'ESTAB 0 0 10.0.0.11:2888 10.0.0.10:41234',
  'ESTAB 0 0 10.0.0.11:2888 10.0.0.12:41236',
];

for (const [what, filter, rows, size, margin] of [
  ['omits the client and election ports', '2888', [], 3, 1],
  ['omits the election port', "-E '2181|2888'", ['LISTEN 0 50 *:2181 *:*'], 3, 1],
  ['omits the client port', "-E '2888|3888'", ['LISTEN 0 50 10.0.0.11:3888 *:*'], 3, 1],
  ['shows that the election port is closed', "-E '2888|3888'", [], 3, 0],
  ['shows only three of five voters', '2888', [], 5, 0],
] as const) {
  test(`a leader's margin is ${margin} if its listing ${what}`, async (t) => {
    const listing = [`$ ss -tan | grep ${filter}`, ...rows, ...LEADER_QUORUM_ROWS, ''].join('\n');
    const [{ quorum }] = await scanReport(writeListing(t, listing), `--ensemble-size=${size}`);
    assert.deepEqual([quorum.votes, quorum.margin], [3, margin]);
  });
}
