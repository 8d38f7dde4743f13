// Measures how the CLI's CPU time grows with its input. With another build, it also checks that both print the same.
// Usage: npm run build && node test/extended/bench/cli-growth.ts [OTHER/dist/main.js]
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';

const ROOT = join(import.meta.dirname, '../../..');
const CPU_LIMIT_SECONDS = 120;

const ENSEMBLE = `${readFileSync(join(ROOT, 'test/extended/cluster/acceptance/manifests/zookeeper.yaml'), 'utf8')}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: db}}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec: {podSelector: {matchLabels: {app: db}}, ingress: [{ports: [{port: 2888}, {port: 3888}]}]}
`;

function repeat<Item>(count: number, create: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => create(index));
}

function listObjects(ensembles: number): unknown[] {
  return repeat(ensembles, (index) => ENSEMBLE.replace(/\bdb\b/g, `db${index}`))
    .flatMap((text) => parseAllDocuments(text))
    .map((document) => document.toJS());
}

function formatDocuments(ensembles: number): string {
  return listObjects(ensembles)
    .map((object) => stringify(object))
    .join('---\n');
}

function formatList(ensembles: number): string {
  return stringify({ apiVersion: 'v1', kind: 'List', items: listObjects(ensembles) });
}

function formatListing(clients: number): string {
  const rows = repeat(
    clients,
    (at) => `ESTAB 0 0 192.0.2.1:2181 10.${at >> 16}.${(at >> 8) & 255}.${at & 255}:40000\n`,
  );
  return `LISTEN 0 50 *:2181 *:*\nLISTEN 0 50 *:3888 *:*\n${rows.join('')}`;
}

function formatLog(megabytes: number): string {
  const log = readFileSync(join(ROOT, 'test/fixtures/logs/zookeeper/peer-unreachable.txt'), 'utf8');
  return log.repeat(Math.ceil((megabytes * 1e6) / log.length));
}

const INJECT = 'inject - --image=example.test/probe:1 --ask=server,peers,envoy';
const CASES = [
  [`${INJECT} --on-delete`, 'StatefulSets', [3, 30, 300], formatDocuments],
  [`${INJECT} --policy`, 'StatefulSets in a List', [3, 30, 300], formatList],
  [`${INJECT} --policy --statefulset=db1`, 'StatefulSets in a List', [3, 30, 300], formatList],
  ['scan --input=-', 'clients', [1_000, 10_000, 100_000], formatListing],
  ['diagnose --log=-', 'MB', [0.2, 2, 20], formatLog],
] as const;

/** The last line of the shell's `times` has the user and system time of its children. */
function measure(program: string, args: string, input: string) {
  const script = `ulimit -t ${CPU_LIMIT_SECONDS}; "$@"; times >&3`;
  const { stdout, stderr, output } = spawnSync(
    'sh',
    ['-c', script, 'sh', process.execPath, program, ...args.split(' ')],
    { input, encoding: 'utf8', maxBuffer: Infinity, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] },
  );
  const seconds = [...(output[3] ?? '').matchAll(/(\d+)m([\d.]+)s/g)]
    .slice(-2)
    .reduce((sum, [, minutes, rest]) => sum + 60 * Number(minutes) + Number(rest), 0);
  return { output: stdout + stderr, seconds, hasFinished: seconds < CPU_LIMIT_SECONDS - 1 };
}

const programs = [join(ROOT, 'dist/main.js'), ...process.argv.slice(2)];
for (const [args, unit, sizes, format] of CASES) {
  console.log(args);
  for (const size of sizes) {
    const input = format(size);
    const results = programs.map((program) => measure(program, args, input));
    const times = results.map(({ seconds, hasFinished }) =>
      hasFinished ? `${seconds.toFixed(1)} s` : `over ${CPU_LIMIT_SECONDS} s`,
    );
    const outputs = new Set(results.flatMap((one) => (one.hasFinished ? one.output : [])));
    if (outputs.size > 1) process.exitCode = 1;
    console.log(
      `  ${size} ${unit}: ${times.join(', ')}${outputs.size > 1 ? ', DIFFERENT OUTPUT' : ''}`,
    );
  }
}
