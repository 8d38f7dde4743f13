import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { CAPTURES } from '../../support/captures.ts';
import { caseNames, parseHostReports, readExpectation, scan, scanInput } from './cases.ts';

const FIXTURES = fileURLToPath(new URL('../../fixtures/', import.meta.url));

/** Finds the folders that contain `net/tcp`. */
function findProcFolders(path: string): string[] {
  if (existsSync(join(path, 'net/tcp'))) return [path];
  return readdirSync(path, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? findProcFolders(join(path, entry.name)) : [],
  );
}

interface Capture {
  readonly system: string;
  readonly args: readonly string[];
}

/** The cases whose arguments deliberately do not name their system. */
const UNNAMED_SYSTEMS = new Map([
  ['other-system-read-as-zookeeper', 'etcd'],
  ['other-system-is-ambiguous', 'elasticsearch'],
]);

const pasted: readonly Capture[] = caseNames.map((name) => {
  const { args } = readExpectation(name);
  const at = args.indexOf('--profile');
  return {
    system: at < 0 ? (UNNAMED_SYSTEMS.get(name) ?? 'zookeeper') : (args[at + 1] ?? ''),
    args: ['--input', join(FIXTURES, 'cases', name, 'input.txt')],
  };
});

const copied: readonly Capture[] = [
  ...findProcFolders(join(CAPTURES, 'zookeeper')).map((path) => ({
    system: 'zookeeper',
    args: ['--proc', path],
  })),
  ...readdirSync(join(CAPTURES, 'others')).flatMap((name) =>
    findProcFolders(join(CAPTURES, 'others', name)).map((path) => ({
      system: name,
      args: ['--proc', path],
    })),
  ),
];

const listings: readonly Capture[] = [
  ...['before.netstat', 'after.netstat'].map((name) => join('article', name)),
  ...readdirSync(join(FIXTURES, 'listings')).map((name) => join('listings', name)),
].map((path) => ({ system: 'zookeeper', args: ['--input', join(FIXTURES, path)] }));

/** Scans a capture and returns the detected profile, or `null` if detection failed. */
async function detectProfile({ args }: Capture): Promise<string | null> {
  const { code, out, error } = await scan('--json', '--profile', 'auto', ...args);
  if (out === '') {
    assert.equal(code, 2);
    assert.match(error, /^quorum-probe: [^\n]+\n$/, args.join(' '));
    return null;
  }
  assert.equal(error, '');
  const reports = parseHostReports(out).map(({ report }) => report);
  for (const { profileBy } of reports)
    assert.match(profileBy ?? '', /^ports? [\d, and]+ listens?$/);
  const [profile, ...others] = new Set(reports.map((report) => report.profile));
  assert.deepEqual(others, []);
  return profile ?? null;
}

for (const [kind, captures] of Object.entries({ pasted, copied, listings })) {
  test(`--profile auto never detects the wrong system: ${kind}`, async () => {
    const known = new Map<string, number>();
    for (const capture of captures) {
      const profile = await detectProfile(capture);
      if (profile === null) continue;
      assert.equal(profile, capture.system, capture.args.join(' '));
      known.set(profile, (known.get(profile) ?? 0) + 1);
    }
    const seen = [...known.values()].reduce((sum, count) => sum + count, 0);
    assert.ok(seen * 2 >= captures.length, `only ${seen} of ${captures.length} are known`);
  });
}

test('a detected profile gives the same report as a named one, except for profileBy', async () => {
  const path = join(CAPTURES, 'others/etcd/healthy/0');
  const args = ['--proc', path, '--ensemble-size', '3'];
  const auto = await scan('--json', '--profile', 'auto', ...args);
  const named = await scan('--json', '--profile', 'etcd', ...args);
  assert.equal(auto.code, 0);
  const [one] = parseHostReports(auto.out);
  const [other] = parseHostReports(named.out);
  assert.equal(one?.report.profileBy, 'ports 2379 and 2380 listen');
  assert.equal(other?.report.profileBy, null);
  assert.deepEqual(one?.report.checks, other?.report.checks);
  const table = await scan('--profile', 'auto', ...args);
  assert.match(table.out, /^profile {2}etcd: ports 2379 and 2380 listen$/m);
});

test('output formats without a profile field print the profile on standard error', async () => {
  const path = join(CAPTURES, 'others/etcd/healthy/0');
  const args = ['--proc', path, '--ensemble-size', '3'];
  const { code, error } = await scan('-o', 'short', '--profile', 'auto', ...args);
  assert.equal(code, 0);
  assert.equal(error, 'quorum-probe: detected profile etcd: ports 2379 and 2380 listen\n');
});

test('a system whose fork uses the same ports gets its own profile, as in the sidecar', async () => {
  const path = join(CAPTURES, 'others/elasticsearch/healthy/0');
  const { out } = await scan('--json', '--profile', 'auto', '--proc', path);
  assert.equal(parseHostReports(out)[0]?.report.profile, 'elasticsearch');
});

test('detection supports --ports and --input', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'auto-'));
  try {
    mkdirSync(join(folder, 'net'));
    const head =
      '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';
    // These hexadecimal ports are 2479 and 2480.
    const rows = ['09AF', '09B0'].map(
      (port, at) =>
        `   ${at}: 00000000:${port} 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1001        0 7${at} 1 0000000000000000 100 0 0 10 0\n`,
    );
    writeFileSync(join(folder, 'net/tcp'), head + rows.join(''));
    const other = await scan('--json', '--profile', 'auto', '--proc', folder);
    assert.equal(other.code, 2);
    assert.equal(
      other.error,
      'quorum-probe: --profile: no known server listens, and the open ports (2479, 2480) identify no supported system; start the server, or specify its system with --profile NAME and its ports with --ports\n',
    );
    const args = ['--ports', 'client=2479,peer=2480', '--proc', folder];
    const { out } = await scan('--json', '--profile', 'auto', ...args);
    assert.equal(parseHostReports(out)[0]?.report.profile, 'etcd');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('the error for an unreadable file includes its path', async () => {
  const { code, error } = await scanInput('/nowhere/listing', '--profile', 'auto');
  assert.equal(code, 2);
  assert.match(error, /^quorum-probe: cannot read "\/nowhere\/listing"/);
});
