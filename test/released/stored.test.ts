/** Whatever users have stored with any release still opens with the meaning that it had in that release. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { readProfileFile } from '../../src/agent/config/profile-file.ts';
import { getBuiltInProfile } from '../../src/agent/config/profile-names.ts';
import { fingerprintStatus } from '../../src/agent/config/profile-origin.ts';
import { upgradeProfile, upgradeProfileSyntax } from '../../src/agent/config/upgrade-profile.ts';
import { diagnosisSchema } from '../../src/cli/diagnose/analyze/schema.ts';
import type { Profile } from '../../src/common/model/profile.ts';
import { profileSchema } from '../../src/common/model/profile-schema.ts';
import { readPackageVersion } from '../../src/common/util/version.ts';
import { createTempFolder, runDiagnoseWith } from '../cli/diagnose/fake-cluster.ts';
import { runInject } from '../cli/inject/fixtures.ts';
import { getContainer, getStatefulSet, readEnv } from '../deploy/manifest.ts';
import { parseManifestText } from '../deploy/render.ts';
import { run } from '../deploy/tools.ts';
import { buildProgram } from '../support/built-program.ts';
import { CAPTURES } from '../support/captures.ts';
import { SKIP_WITHOUT_UNSHARE, UNSHARE_ARGS } from '../support/isolated-network.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { resolveSettings } from './kubelet-env.ts';
import { type Files, INJECT_OPTIONS, readSamples } from './samples.ts';

const INPUTS = 'test/released/inputs';
const SAMPLES = Object.entries(readSamples());
const program = buildProgram();

/** Returns each distinct text of the matching files, with the first release that had it. */
function listDistinct(pattern: RegExp): { release: string; path: string; text: string }[] {
  const all = SAMPLES.flatMap(([release, files]) =>
    Object.entries(files).flatMap(([path, text]) =>
      pattern.test(path) ? { release, path, text } : [],
    ),
  );
  assert.ok(all.length > 0, `no sample matches ${pattern}`);
  return all.filter((one) => all.find(({ text }) => text === one.text) === one);
}

function writeFiles(t: TestContext, files: Readonly<Record<string, string | Buffer>>): string {
  const folder = createTempFolder(t);
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

/** Scans a capture, and returns the member's role, its readiness and the number of voters. */
function scan(capture: string, ...args: readonly string[]): string {
  const proc = `--proc=${join(CAPTURES, capture)}`;
  const { stdout, stderr } = program.run(['scan', '--json', proc, ...args]);
  assert.notEqual(stdout, '', stderr);
  const { role, ready, quorum } = JSON.parse(stdout);
  return `${role} ${ready ? 'ready' : 'unready'} ${quorum.size}`;
}

test("the archive has samples of the package's version", () => {
  assert.ok(
    SAMPLES.some(([release]) => release === readPackageVersion()),
    'Run "node test/released/record-samples.ts".',
  );
});

const FOLLOWER = 'zookeeper/none-basic/healthy/0';

test('a configuration with the options of the first release keeps its settings', async () => {
  const file = join(INPUTS, 'config.yaml');
  const settings = await resolveSettings({}, readFileSync(file, 'utf8'));
  const { profile, mesh, bootstrap, settleMs } = settings.evaluation;
  assert.deepEqual(
    [profile.ports[0]?.ports, mesh, bootstrap, settleMs, settings.ask, settings.logLevel],
    [[2181, 2281], 'none', false, 5000, ['srvr', 'envoy', 'peers'], 'warn'],
  );
  assert.deepEqual(settings.ignored, []);
  assert.equal(scan(FOLLOWER, `--config=${file}`), 'learner ready 3');
});

test('the same configuration gives the same settings as variables', async () => {
  const text = readFileSync(join(INPUTS, 'config.yaml'), 'utf8');
  const ports = 'client=2181+2281,quorum=2888,election=3888';
  const variables = Object.entries({ ...parse(text), ports }).map(([key, value]) => [
    `QUORUM_PROBE_${key.toUpperCase().replaceAll('-', '_')}`,
    String(value),
  ]);
  assert.deepEqual(
    await resolveSettings(Object.fromEntries(variables), 'profile: zookeeper'),
    await resolveSettings({}, text),
  );
});

test('a configuration with the options of later releases keeps its settings', async () => {
  const { evaluation, ask, serverStatusPort, envoyAdmin, listenHealth, socketSource, ignored } =
    await resolveSettings({}, readFileSync(join(INPUTS, 'later-config.yaml'), 'utf8'));
  const { ensemble, podManagementPolicy, serverUids } = evaluation;
  assert.deepEqual(
    ensemble.kind === 'members' && ensemble.members.map(({ name }) => name),
    [1, 2, 3].map((ordinal) => `db-${ordinal}.db-headless.data`),
  );
  assert.deepEqual(
    [podManagementPolicy, serverUids, ask, serverStatusPort, envoyAdmin.port, listenHealth?.port],
    ['Parallel', [1001], ['server', 'envoy'], 2381, 15001, 4890],
  );
  assert.deepEqual([socketSource, ignored], ['proc', []]);
});

for (const { release, text } of listDistinct(/^zoo\.cfg$/)) {
  test(`the members file of ${release} lists three voters, however an editor has saved it`, (t) => {
    const variants = {
      'lf.cfg': text,
      'cr.cfg': text.replaceAll('\n', '\r'),
      'windows.cfg': `\ufeff${text.replaceAll('\n', '\r\n')}`,
    };
    const folder = writeFiles(t, variants);
    for (const name of Object.keys(variants))
      assert.equal(scan(FOLLOWER, `--members-file=${join(folder, name)}`), 'learner ready 3', name);
  });
}

/** Lists the strings and numbers in a value. */
function listScalars(value: unknown): unknown[] {
  if (typeof value === 'string' || typeof value === 'number') return [value];
  return typeof value === 'object' && value ? Object.values(value).flatMap(listScalars) : [];
}

/** The first build had other words for the connections. test/agent/config/profile-file.test.ts checks their meaning. */
const RENAMED_WORDS = ['mesh', 'mesh-both-ways'];

test('the exported profiles of every release open without losing a value', () => {
  const lost = listDistinct(/^profiles\//).flatMap(({ release, path, text }) => {
    const profile = readProfileFile(path, text);
    const kept = new Set([...listScalars(profile), ...RENAMED_WORDS]);
    // `ownWord: srvr` becomes the status query that sends this command.
    if (profile.status?.protocol === 'zookeeper') kept.add('srvr');
    // The next test covers the HTTP queries, which are replaced as a whole.
    const { status, ...others } = parse(text);
    return listScalars([others, status?.protocol === 'http' ? [] : status]).flatMap((value) =>
      kept.has(value) ? [] : `${path} of ${release}: ${value}`,
    );
  });
  assert.deepEqual(lost, []);
});

/** Selects what decides the requests, the verdicts and the stops. */
function selectBehavior({ ports, status }: Profile) {
  return {
    status,
    // The wording of a port's keys has changed, and a heartbeat of `null` is an explicit value.
    ports: ports.map((port) => [port.ports, port.tlsPorts, port.links, Object.keys(port).sort()]),
  };
}

test('an exported profile of any release gets the keys that its system has today, also if it is renamed', () => {
  for (const { release, path, text } of listDistinct(/^profiles\//)) {
    const stored = profileSchema.parse(upgradeProfileSyntax(parse(text)));
    const current = getBuiltInProfile(stored.name);
    const { status } = stored;
    const fingerprint = status?.protocol === 'http' ? fingerprintStatus(status).toString(16) : '';
    const title = `${path} of ${release}, whose status has the fingerprint 0x${fingerprint}`;
    for (const file of [stored, { ...stored, name: 'own', title: 'Own' }]) {
      const profile = upgradeProfile(file);
      // A file without a status query keeps sending none.
      const expected = { ...current, status: profile.status && current.status };
      assert.deepEqual(selectBehavior(profile), selectBehavior(expected), title);
      assert.ok(profile.dataCheck !== 'vote' || current.dataCheck === 'vote', title);
    }
  }
});

function readExport(release: string, system: string) {
  return parse(Object.fromEntries(SAMPLES)[release]?.[`profiles/${system}.yaml`] ?? '');
}

test('edited rules stay as they are, and only gain the check of replicas', () => {
  const stored = readExport('0.10.0', 'elasticsearch');
  stored.status.rules.pop();
  const { status } = readProfileFile('own.yaml', stringify(stored));
  assert.ok(status?.protocol === 'http');
  assert.deepEqual(status.rules, stored.status.rules);
  assert.equal(status.shards?.replicas?.indices, 'replicas.json.indices');
  assert.equal(status.requests.at(-1)?.name, 'replicas');
});

test('a profile of another system gains nothing from the profile that it started as', () => {
  const stored = { ...readExport('0.3.0', 'rabbitmq'), name: 'own', title: 'Own' };
  for (const port of stored.ports) port.ports = port.ports.map((number: number) => number + 1);
  const { dataCheck, advice } = readProfileFile('own.yaml', stringify(stored));
  assert.deepEqual([dataCheck, advice], ['vote', stored.advice]);
});

for (const [system, port] of [
  ['zookeeper', 2281],
  ['cassandra', 9142],
  ['consul', 8501],
] as const) {
  test(`the ${system} profile of 0.10.0 sends no plain text to port ${port}, unless it says so`, {
    skip: SKIP_WITHOUT_UNSHARE,
  }, (t) => {
    const countConnections = (profile: unknown) => {
      const file = join(writeFiles(t, { 'own.yaml': stringify(profile) }), 'own.yaml');
      const server = [process.execPath, 'test/released/count-connections.ts', String(port)];
      const args = [program.path, 'scan', `--profile-file=${file}`, '--ask=server'];
      return Number(run('unshare', [...UNSHARE_ARGS, ...server, ...args]));
    };
    const stored = readExport('0.10.0', system);
    assert.equal(countConnections(stored), 0);
    stored.ports[0].tlsPorts = [];
    assert.ok(countConnections(stored) > 0);
  });
}

for (const { release, text } of listDistinct(/^profiles\/etcd\.yaml$/)) {
  test(`the etcd profile of ${release} tells a healthy member from one without a quorum`, (t) => {
    const file = join(writeFiles(t, { 'etcd.yaml': text }), 'etcd.yaml');
    const args = [`--profile-file=${file}`, '--ensemble-size=3'];
    assert.equal(scan('others/etcd/healthy/0', ...args), 'member ready 3');
    assert.equal(scan('others/etcd/two-killed/5s/0', ...args), 'member unready 3');
  });
}

/**
 * Returns the sources of a stored sidecar without and with the list `server` in `envFrom`. A manifest that
 * sets no list follows the default, and every list keeps its meaning.
 */
function getStoredSources(release: string, manifest: string): [string, string] {
  if (manifest === 'gate') return ['peers,envoy', 'peers,envoy'];
  // These releases set QUORUM_PROBE_ASK, which overrides envFrom.
  if (/^(?:6d21a2e7|0\.[1-4]\.0)$/.test(release)) return ['envoy', 'envoy'];
  // The manifests of these releases add envoy to any list.
  if (/^0\.(?:[5-9]|10)\.0$/.test(release)) return ['server,envoy', 'server,envoy'];
  return ['server,envoy', 'server'];
}

/** The values of the variables that the kubelet takes from the pod's fields. */
const POD_FIELDS = {
  POD_NAMESPACE: 'data',
  QUORUM_PROBE_POD_NAME: 'server-0',
  QUORUM_PROBE_POD_IP: '10.96.8.10',
};

for (const [name, options] of Object.entries(INJECT_OPTIONS)) {
  for (const { release, text } of listDistinct(RegExp(`^manifests/${name}\\.yaml$`))) {
    test(`the ${name} manifest of ${release} starts the sidecar, and can be removed and upgraded`, async () => {
      const sidecar = getContainer(getStatefulSet(parseManifestText(text)), 'quorum-probe');
      const env = { ...POD_FIELDS, ...readEnv(sidecar) };
      const { ask, evaluation } = await resolveSettings(env);
      const inherited = await resolveSettings(env, '', { QUORUM_PROBE_ASK: 'server' });
      assert.deepEqual([ask.join(), inherited.ask.join()], getStoredSources(release, name));
      const { ensemble } = evaluation;
      assert.deepEqual(
        ensemble.kind === 'members' && ensemble.members.map((member) => member.name),
        [0, 1, 2].map((ordinal) => `server-${ordinal}.server-headless.data`),
      );

      const original = Object.fromEntries(SAMPLES)[release]?.['original.yaml'] ?? '';
      assert.equal(runInject(text, '--remove').text, original);
      assert.equal(runInject(text, ...options).text, runInject(original, ...options).text);
    });
  }
}

/** Returns the exit code, the first cause with its members, and the role of each member. */
async function diagnose(folder: string): Promise<string> {
  const { code, out, error } = await runDiagnoseWith(['--from', folder, '-o', 'json']);
  assert.notEqual(out, '', error);
  const { causes, members } = diagnosisSchema.parse(JSON.parse(out));
  const roles = members.map(({ report }) => report?.role);
  return `${code}; ${causes[0]?.code} ${causes[0]?.members}; ${roles}`;
}

const SAVED_RESULTS: Files = {
  healthy: '0; keepalive-off zookeeper-0,zookeeper-1,zookeeper-2; learner,learner,leader',
  partition: '1; partition zookeeper-0; looking,learner,leader',
  reported: '1; reported-broken zookeeper-0; learner,learner,leader',
};

for (const [release, files] of SAMPLES) {
  // The first builds have no saved folder in the archive.
  if (!release.includes('.')) continue;
  test(`the folders that ${release} has saved give the same diagnosis`, async (t) => {
    const folder = writeFiles(t, files);
    for (const [name, result] of Object.entries(SAVED_RESULTS))
      assert.equal(await diagnose(join(folder, 'saved', name)), result, name);
  });
}

test('the folders that the first builds have saved give the same diagnosis', async () => {
  assert.match(await diagnose(join(INPUTS, 'saved')), /^1; partition /);
  assert.match(await diagnose(join(INPUTS, 'saved-by-e5a6a741')), /^0; keepalive-off /);
});

for (const { release, text } of listDistinct(/^values\.yaml$/)) {
  test(`the chart accepts the values of ${release}`, { skip: skipWithout('helm') }, (t) => {
    const values = join(writeFiles(t, { 'values.yaml': text }), 'values.yaml');
    const args = ['template', 'probe', 'deploy/chart', `--values=${values}`];
    const kinds = parseManifestText(run(toolPath('helm'), args)).map(({ kind }) => kind);
    assert.deepEqual([...new Set(kinds)].sort(), ['ConfigMap', 'PodMonitor', 'PrometheusRule']);
  });
}
