import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { dispatchCommand } from '../../src/dispatch.ts';
import { CAPTURES } from '../support/captures.ts';

const MEMBERS = ['10.96.8.10', '10.96.6.11', '10.96.7.10'];

/** The output with which each system's own tool reports a complete quorum. */
const HEALTHY_OUTPUT = new Map([
  ['redis-cluster', /^cluster_state:ok$/m],
  ['redis-sentinel', /^OK 3 usable Sentinels\. Quorum and failover authorization can be reached$/m],
  ['etcd', / is healthy: successfully committed proposal: /],
  ['elasticsearch', /^\d+ \S+ +lab +green +3 +3 /m],
  ['cassandra', /(?:^UN .*\n){3}/m],
]);

const COUNTED = { size: 3, majority: 2, votes: 3, margin: 1 };
/** The systems that have no majority. */
const UNCOUNTED = { size: 3, majority: null, votes: null, margin: null };

for (const [system, healthyOutput] of HEALTHY_OUTPUT) {
  for (const [pod, address] of MEMBERS.entries()) {
    const folder = join(CAPTURES, 'others', system, 'healthy', String(pod));
    test(`${system}, pod ${pod}: ready, as the server itself says`, async () => {
      const says = readFileSync(join(folder, 'says'), 'utf8');
      assert.match(says, healthyOutput);
      const { code, report } = await scan(system, folder, address);
      assert.equal(code, 0);
      assert.equal(report.ready, true);
      assert.equal(report.verdict, 'healthy');
      assert.equal(report.role, 'member');
      assert.deepEqual(report.quorum, {
        ...(system === 'cassandra' ? UNCOUNTED : COUNTED),
        evidence: 'sockets',
      });
      assert.deepEqual(report.findings, []);
      assert.ok(report.peers.every(({ status }: { status: string }) => status === 'linked'));
    });
  }
}

const expectations = readFileSync(new URL('../fixtures/others/expect.tsv', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'));

for (const line of expectations) {
  const [system = '', scenario = '', moment = '', pod = '', role = '', ready = '', ...rest] =
    line.split('\t');
  const [finding = '', serverOutput = ''] = rest;
  const folder = join(CAPTURES, 'others', system, scenario, moment, pod);
  test(`${system}, ${scenario} for ${moment}, pod ${pod}: ${role}, ready ${ready}, ${finding}`, async () => {
    assert.match(readFileSync(join(folder, 'says'), 'utf8'), new RegExp(serverOutput, 'm'));
    // The result must hold with the pod's address, without it, and with only the ensemble size.
    const known = ['--members', MEMBERS.join(',')];
    for (const args of [
      [...known, '--pod-ip', MEMBERS[Number(pod)] ?? ''],
      known,
      ['--ensemble-size', String(MEMBERS.length)],
    ]) {
      const { code, report } = await scanFault(system, folder, args);
      assert.equal(report.role, role);
      assert.equal(String(report.ready), ready);
      assert.equal(code, report.ready ? 0 : 1);
      const problemCodes = report.findings
        .filter(({ severity }: { severity: string }) => severity !== 'info')
        .map((one: { code: string }) => one.code);
      const wanted = finding.split('|');
      assert.ok(
        finding === '-'
          ? problemCodes.length === 0
          : wanted.some((each) => problemCodes.includes(each)),
        `${args.join(' ')}: ${problemCodes}`,
      );
      // Without the server's status, a missing node may have held the only copy of a shard.
      const impaired = system === 'redis-cluster' ? 'unknown' : 'degraded';
      assert.equal(
        report.verdict,
        report.ready ? (problemCodes.length ? impaired : 'healthy') : 'broken',
      );
    }
  });
}

test('the captures cover each kind of fault', () => {
  const scenarios = new Set(expectations.map((line) => line.split('\t')[1]));
  assert.deepEqual([...scenarios].sort(), ['cut', 'hung', 'killed', 'two-killed']);
});

function scan(profile: string, folder: string, address: string) {
  return scanFault(profile, folder, ['--pod-ip', address, '--members', MEMBERS.join(',')]);
}

async function scanFault(profile: string, folder: string, args: readonly string[]) {
  const output: string[] = [];
  const code = await dispatchCommand(
    ['scan', '--json', '--profile', profile, '--proc', folder, ...args],
    {},
    {
      hostname: 'pod',
      hostsFile: () => null,
      readText: () => Promise.reject(new Error('no file is named')),
      stopSignal: () => new Promise(() => {}),
      out: (text) => output.push(text),
      error: (text) => output.push(text),
      colour: false,
    },
  );
  return { code, report: JSON.parse(output.join('')) };
}
