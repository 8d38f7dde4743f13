import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { etcd } from '../../../src/systems/etcd/profile.ts';
import { createTempFolder } from '../../cli/diagnose/fake-cluster.ts';
import { buildProgram } from '../../support/built-program.ts';
import { IMAGE_FLAGS } from '../../support/image-flags.ts';

const built = buildProgram();
const INJECT = ['inject', '-', '--image=example.test/probe:1'];
const SCAN = ['scan', '--ensemble-size=3', '--input=-'];

/** Runs the program with the heap limit of the image. */
function runWithInput(argv: readonly string[], input: string) {
  const options = { input, encoding: 'utf8', env: {}, timeout: 120_000 } as const;
  return spawnSync(process.execPath, [...IMAGE_FLAGS, built.path, ...argv], options);
}

function assertRefused(argv: readonly string[], input: string, message: RegExp): void {
  const { status, stdout, stderr } = runWithInput(argv, input);
  assert.deepEqual([status, stdout, stderr.trimEnd().split('\n').length], [2, '', 1], stderr);
  assert.match(stderr, message);
}

function buildListing(clients: number, width = 0): string {
  const rows = Array.from({ length: clients }, (_, at) =>
    `ESTAB 0 0 192.0.2.10:2181 198.18.${(at >> 8) & 255}.${at & 255}:${30_000 + (at >> 16)}`.padEnd(
      width,
    ),
  );
  return `$ ss -tan\nLISTEN 0 50 *:2181 *:*\nLISTEN 0 50 *:3888 *:*\n${rows.join('\n')}\n`;
}

function buildStatefulSet(name: string, label: string, replicas: number): string {
  const labels = { app: label, 'sidecar.istio.io/inject': 'true' };
  const containers = [{ name: 'zk', image: 'zookeeper:3.9' }];
  return JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      serviceName: 'zk',
      replicas,
      selector: { matchLabels: { app: label } },
      template: { metadata: { labels }, spec: { containers } },
    },
  });
}

test('scan evaluates the documented 25,000 rows in 3 MB, and refuses a listing that does not fit into the heap', () => {
  assert.equal(runWithInput(SCAN, buildListing(25_000, 119)).status, 1);
  assertRefused(SCAN, buildListing(100_000), /more than \d+ socket rows/);
  assertRefused(SCAN, 'x'.repeat(60_000_000), /more than \d+ bytes/);
});

test('a members file is read up to its limits, and refused beyond them', (t) => {
  const path = join(createTempFolder(t), 'zoo.cfg');
  const argv = ['scan', '--input=-', `--members-file=${path}`];
  const listLines = (count: number, format: (at: number) => string) =>
    Array.from({ length: count }, (_, at) => `${format(at)}\n`).join('');
  const listServers = (count: number) =>
    listLines(count, (at) => `server.${at}=198.18.${at >> 8}.${at & 255}:2888:3888`);
  writeFileSync(path, listServers(1_000) + listLines(9_000, String));
  assert.match(runWithInput(argv, buildListing(1)).stdout, /1000 voters/);
  writeFileSync(path, listServers(1_001));
  assertRefused(argv, buildListing(1), /lists 1001 servers, but at most 1000/);
  writeFileSync(path, listServers(3) + listLines(150_000, String));
  assertRefused(argv, buildListing(1), /more than 10000 lines/);
});

test('scan reads a million line endings or entities within the heap of the image', () => {
  for (const input of ['\r\n'.repeat(1_500_000), '&nbsp;'.repeat(1_000_000)]) {
    const { status, stderr } = runWithInput(SCAN, input);
    assert.equal(status, 2, stderr);
  }
});

test('scan prints no control characters from a listing or an argument', () => {
  const name = 'a\u001b\0[2J\u0007\u009b\u202eb';
  const listing = `LISTEN 0 50 *:2181 *:* users:(("${name}",pid=1,fd=3))\nESTAB 0 0 ${name}:x y:z\n`;
  for (const argv of [SCAN, [...SCAN, '--output=json'], ['scan', '--input=\u001b[2J\u0007']]) {
    const { stdout, stderr } = runWithInput(argv, listing);
    assert.notEqual(stdout + stderr, '');
    assert.doesNotMatch((stdout + stderr).replaceAll('\n', ''), /\p{C}/u);
  }
});

test('inject refuses an absurd number of replicas', () => {
  assertRefused(INJECT, buildStatefulSet('zk', 'zk', 2e9), /2000000000/);
  const resource = `apiVersion: zookeeper.pravega.io/v1beta1\nkind: ZookeeperCluster\nmetadata: {name: zk}\nspec: {replicas: 2000000000}\n`;
  assertRefused([...INJECT, '--policy'], resource, /2000000000/);
});

test('inject refuses a document that contains itself or is nested too deeply', () => {
  assertRefused(INJECT, '&l\nkind: List\nitems: [*l, *l]\n', /contains itself/);
  assertRefused(INJECT, 'kind: ConfigMap\ndata: &d {a: *d}\n', /contains itself/);
  assertRefused(INJECT, `${'['.repeat(250)}${']'.repeat(250)}`, /levels of nesting/);
});

test('inject quotes the names and labels in the commands that it prints', () => {
  const { stderr } = runWithInput(
    [...INJECT, '--on-delete'],
    buildStatefulSet('zk$(id)', "a';b", 3),
  );
  assert.match(stderr, /rollout 'statefulset\/zk\$\(id\)'/);
  assert.match(stderr, /kubectl patch 'statefulset\/zk\$\(id\)'/);
  assert.match(stderr, /echo '.*"a'\\'';b"/);
});

test('diagnose --log reads long lines of 256 pods within the heap of the image', () => {
  const line = `No space left on device ${'é€'.repeat(32_000)}\n`;
  const lines = Array.from({ length: 256 }, (_, at) => `[pod/zookeeper-server-${at}/zk] ${line}`);
  const { status, stderr } = runWithInput(['diagnose', '--log=-'], lines.join(''));
  assert.equal(status, 1, stderr);
});

test('diagnose --log masks a password even if the excerpt starts inside it', () => {
  const line = `redis://default:${'secret'.repeat(60)}@r-0 No space left on device\n`;
  const { status, stdout } = runWithInput(['diagnose', '--log=-', '--json'], line);
  assert.equal(status, 1);
  assert.doesNotMatch(stdout, /secret/);
});

test('diagnose --log stops a custom pattern that backtracks without end', (t) => {
  const file = join(createTempFolder(t), 'profile.yaml');
  const pattern = String.raw`(?=(\w+ ?)+!)`;
  const signatures = [{ code: 'slow', pattern, title: 't', cause: 'c', remedy: 'r' }];
  writeFileSync(file, stringify({ ...etcd, logs: { signatures } }));
  const argv = ['diagnose', '--log=-', `--profile-file=${file}`];
  assertRefused(argv, `${'a long sentence '.repeat(9)}\n`, /takes too long/);
});
