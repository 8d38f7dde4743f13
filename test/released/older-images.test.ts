// What inject writes for a release must not stop that release. The records stand in for the programs, because a
// shallow clone lacks their commits. Every release exits on an unknown QUORUM_PROBE_ variable unless it is blank.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as z from 'zod';
import { isOlderThan, readImageRelease } from '../../src/cli/manifests/image-release.ts';
import { listCommandOptions, toEnvVarName } from '../../src/config/options.ts';
import { readPackageVersion } from '../../src/util/version.ts';
import { OPTION_SETS, runInject } from '../cli/manifests/fixtures.ts';
import { formatSet, injectSidecar } from '../cli/manifests/small-set.ts';
import { RECORDS } from './records.ts';

const COMMITS = {
  '0.1.0': 'e5a6a741',
  '0.2.0': '0d8ea12c',
  '0.3.0': 'd385f92e',
  '0.4.0': 'a4d79b15',
  '0.5.0': '247a63dc',
  '0.6.0': 'c5311477',
  '0.7.0': '9e9c0ac8',
  '0.8.0': '0bee88f0',
  '0.9.0': 'c04ee8cb',
};
const commandsSchema = z.object({ serve: z.record(z.string(), z.unknown()) });
const SET = formatSet();

type Variable = readonly [name: string, value: string];

const VERSION = readPackageVersion();
const EARLIER_RELEASES = (
  readFileSync('CHANGELOG.md', 'utf8').match(/(?<=^## \[)\d[^\]]+/gm) ?? []
).filter((release) => isOlderThan(release, VERSION));

test('every earlier release in the changelog is tested here', () => {
  assert.deepEqual(
    EARLIER_RELEASES.filter((release) => !(release in COMMITS)),
    [],
  );
});

test('inject recognizes exactly the releases in the changelog', () => {
  const numbers = Array.from({ length: 30 }, (_, number) => number);
  const recognized = numbers
    .flatMap((major) =>
      numbers.flatMap((minor) => numbers.map((patch) => `${major}.${minor}.${patch}`)),
    )
    .filter((tag) => readImageRelease(`probe:${tag}`, VERSION) !== undefined);
  assert.deepEqual(recognized.reverse(), [VERSION, ...EARLIER_RELEASES]);
});

for (const [release, commit] of Object.entries(COMMITS)) {
  if (release === VERSION) continue;
  const { serve } = commandsSchema.parse(RECORDS.get(commit)?.['commands']);
  const known = Object.keys(serve).map((flag) => toEnvVarName({ name: flag.slice(2) }));
  const assertUnderstood = (variables: readonly Variable[]): void => {
    const read = variables.filter(
      ([name, value]) => name.startsWith('QUORUM_PROBE_') && value.trim() !== '',
    );
    assert.ok(read.length > 0);
    assert.deepEqual(
      read.filter(([name]) => !known.includes(name)),
      [],
    );
  };

  test(`${release} understands what inject writes for its tag and for an unknown tag`, () => {
    for (const image of [`--image=probe:${release}`, '--image=probe:latest']) {
      for (const options of OPTION_SETS) {
        const others = options.filter((option) => !option.startsWith('--image'));
        assertUnderstood(Object.entries(injectSidecar(SET, image, ...others).env));
      }
      const entries = runInject(SET, image, '--policy').text.matchAll(
        /name: "(\w+)",\s+value: "(.*?)"/g,
      );
      assertUnderstood([...entries].map(([, name = '', value = '']) => [name, value]));
    }
  });

  for (const option of listCommandOptions('serve').filter(({ name }) => !(`--${name}` in serve))) {
    test(`inject refuses --set ${option.name} for ${release}`, () => {
      assert.throws(
        () => runInject(SET, `--image=probe:${release}`, `--set=${option.name}=peers`),
        /needs a sidecar of/,
      );
    });
  }
}

test('inject writes the default sources as each release did', () => {
  const written = ['0.3.0', '0.4.0', '0.5.0'].map((release) =>
    Object.entries(injectSidecar(SET, `--image=probe:${release}`).env).filter(([name]) =>
      name.endsWith('ASK'),
    ),
  );
  assert.deepEqual(written, [
    [],
    [['QUORUM_PROBE_ASK', 'envoy']],
    [['QUORUM_PROBE_ALSO_ASK', 'envoy']],
  ]);
});

test('inject refuses --pod-login for 0.4.0 only if the server has a login', () => {
  const env = [
    { name: 'REDIS_PASSWORD', valueFrom: { secretKeyRef: { name: 'redis', key: 'password' } } },
  ];
  const redis = formatSet({ image: 'bitnami/redis-cluster:7.2', env });
  assert.throws(
    () => runInject(redis, '--image=probe:0.4.0', '--pod-login'),
    /0.5.0 or newer.*--server-client-secret.*--image-release/,
  );
  for (const image of ['probe:0.1.37', 'probe:v0.1']) {
    const { report } = injectSidecar(redis, `--image=${image}`, '--pod-login');
    assert.match(report, /names no release.*--pod-login needs.*--image-release/);
  }
  assert.doesNotThrow(() =>
    runInject(redis, '--image=probe:0.1.0', '--image-release=0.5.0', '--pod-login'),
  );
  assert.doesNotThrow(() => runInject(SET, '--image=probe:0.4.0', '--pod-login'));
  const written = injectSidecar(redis, '--image=probe:0.5.0', '--pod-login').env;
  // 0.5.0 exits on a key that it does not know.
  assert.deepEqual(JSON.parse(written['QUORUM_PROBE_SERVER_CLIENT_CONFIG'] ?? '').basic_auth, {
    username: 'default',
    password_file: '/etc/quorum-probe/login/password',
  });
});

test("reads the release from an image's tag", () => {
  for (const tag of [':0.4.0', ':v0.4.0', ':0.4.0-arm64', ':0.4.0@sha256:abc'])
    assert.equal(readImageRelease(`r.example:5000/probe${tag}`, '0.10.0'), '0.4.0');
  for (const tag of [
    '',
    ':latest',
    '@sha256:0123',
    ':2026.12.1',
    ':0.0.1',
    ':v0.4',
    ':0.1.37',
    ':0.4.0.7',
    ':0.11.0',
  ])
    assert.equal(readImageRelease(`r.example:5000/probe${tag}`, '0.10.0'), undefined);
});

test('--image-release gives a digest the manifest of the tag, and a digest alone gets a warning', () => {
  const digest = `probe@sha256:${'0'.repeat(64)}`;
  for (const release of Object.keys(COMMITS)) {
    const { text, report } = injectSidecar(SET, `--image=${digest}`, `--image-release=${release}`);
    assert.equal(
      text.replace(digest, `probe:${release}`),
      runInject(SET, `--image=probe:${release}`).text,
    );
    assert.doesNotMatch(report, /names no release/);
  }
  const warning = runInject(SET, `--image=${digest}`).messages.find(({ text }) =>
    text.includes('--image-release'),
  );
  assert.equal(warning?.level, 'warning');
  for (const release of ['0.1.37', '99.0.0', 'latest'])
    assert.throws(() => runInject(SET, `--image-release=${release}`), /is not a release from/);
});
