import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { Report } from '../../../src/common/model/report.ts';
import { reportSchema } from '../../../src/common/model/report-schema.ts';
import { readExpectation, scanInput } from './cases.ts';

const HEAD =
  'Active Internet connections (servers and established)\nProto Recv-Q Send-Q Local Address           Foreign Address         State\n';

async function scanCase(name: string): Promise<Report> {
  const path = fileURLToPath(new URL(`../../fixtures/cases/${name}/input.txt`, import.meta.url));
  const { out } = await scanInput(path, '--json', ...readExpectation(name).args);
  return reportSchema.parse(JSON.parse(out));
}

async function scanRows(
  t: TestContext,
  rows: readonly string[],
  ...argv: string[]
): Promise<Report> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-causes-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'listing.txt');
  writeFileSync(path, `${HEAD}${rows.map((row) => `tcp 0 0 ${row}\n`).join('')}`);
  const { out } = await scanInput(path, '--json', ...argv);
  return reportSchema.parse(JSON.parse(out));
}

/** Returns the first finding and asserts its code. */
function first(report: Report, code: string): Report['findings'][number] {
  const [finding] = report.findings;
  assert.ok(finding !== undefined && finding.code === code, `first is ${finding?.code ?? 'none'}`);
  return finding;
}

test('if no peer responds, the remedy starts with network policies', async () => {
  const { cause, remedy } = first(await scanCase('54-zk-networkpolicy-syn-sent'), 'no-quorum');
  assert.match(cause, /no response from 10\.244\.2\.6.*10\.244\.3\.4/);
  assert.match(remedy, /networkpolicy/);
});

test('one unresponsive member of five is not the cause if three others are connected', async () => {
  const report = await scanCase('55-zk-no-route-one-of-five');
  const { summary, cause } = first(report, 'no-quorum');
  assert.match(summary, /3 of 4/);
  assert.match(cause, /enough voters/);
  assert.match(
    report.findings.find(({ code }) => code === 'peer-connecting')?.summary ?? '',
    /10\.128\.3\.26/,
  );
  assert.doesNotMatch(cause, /down/);
});

test('the cause of a lost quorum precedes a client port that opens only with a quorum', async () => {
  for (const name of ['59-etcd-dial-timeout', '61-cassandra-seed-unreachable']) {
    const report = await scanCase(name);
    assert.match(first(report, 'no-quorum').cause, /no response/);
    assert.ok(report.findings.some(({ code }) => code === 'client-port-closed'));
  }
});

test('a Sentinel that cannot reach its master shows the connection attempt as evidence', async () => {
  const { cause, evidence } = first(await scanCase('60-sentinel-alone'), 'no-quorum');
  assert.match(cause, /no response from 192\.168\.0\.200:6379/);
  assert.ok(evidence.some((row) => row.startsWith('SYN_SENT 192.168.0.201:41200')));
});

test("a member that dials its own pod's proxy has mistaken that address for a peer", async () => {
  const report = await scanCase('62-redis-cluster-istio-meet-127006');
  const { cause, remedy } = first(report, 'no-quorum');
  assert.match(cause, /connects to 127\.0\.0\.6:16379, which is the address of the mesh proxy/);
  assert.match(remedy, /announce its own address/);
  assert.ok(report.peers.every(({ name }) => name !== '127.0.0.6'));
});

test('connections that an old Istio opened and closed suggest loopback delivery', async () => {
  const report = await scanCase('53-cassandra-istio-loopback-refused');
  const finding = first(report, 'mesh-loopback-delivery');
  assert.equal(finding.certainty, 'suspected');
  assert.match(report.findings[1]?.cause ?? '', /mesh/);
});

const ISTIO_MEMBER = [
  '0.0.0.0:2181 0.0.0.0:* LISTEN',
  '10.244.3.17:3888 0.0.0.0:* LISTEN',
  '0.0.0.0:15006 0.0.0.0:* LISTEN',
  '0.0.0.0:15001 0.0.0.0:* LISTEN',
  '10.244.3.17:41822 10.244.5.9:2888 ESTABLISHED',
];
const buildClientSockets = (
  count: number,
  state: string,
  from = '127.0.0.6',
  port = 32_768,
): string[] =>
  Array.from({ length: count }, (_, at) => `${from}:${port + at} 10.244.3.17:2181 ${state}`);

test('TIME_WAIT sockets count towards exhausting the source ports of 127.0.0.6', async (t) => {
  const rows = [
    ...ISTIO_MEMBER,
    ...buildClientSockets(26_000, 'TIME_WAIT'),
    ...buildClientSockets(1_400, 'ESTABLISHED', '127.0.0.6', 59_000),
  ];
  const report = await scanRows(t, rows, '--ensemble-size', '3');
  const { summary, cause, evidence } = first(report, 'exhausted-passthrough-ports');
  assert.match(
    summary,
    /27400 of 28232 source ports of 127\.0\.0\.6.*26000 of them by closed connections/,
  );
  assert.match(cause, /reconnect/);
  assert.deepEqual(evidence, [
    'port 2181: 1400 open connections from 127.0.0.6, 26000 in TIME_WAIT',
  ]);
  assert.equal(report.verdict, 'degraded');
});

test('connections from other addresses take no source port of 127.0.0.6', async (t) => {
  const rows = [...ISTIO_MEMBER, ...buildClientSockets(27_400, 'TIME_WAIT', '10.244.9.9')];
  const report = await scanRows(t, rows, '--ensemble-size', '3');
  assert.ok(report.findings.every(({ code }) => code !== 'exhausted-passthrough-ports'));
});

test('a gossip member without any of its expected peers gets a finding', async (t) => {
  const rows = ['10.44.4.11:7000 0.0.0.0:* LISTEN', '0.0.0.0:9042 0.0.0.0:* LISTEN'];
  const report = await scanRows(t, rows, '--profile', 'cassandra', '--ensemble-size', '3');
  assert.equal(report.verdict, 'degraded');
  assert.match(first(report, 'peer-missing').summary, /2 of the other members/);
  assert.match(first(report, 'peer-missing').cause, /seed/);
  const lone = await scanRows(t, rows, '--profile', 'cassandra', '--ensemble-size', '1');
  assert.equal(lone.verdict, 'healthy');
});
