import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { parseStatefulSet } from '../../../src/cli/inject/manifest.ts';
import { readManifestCase, runInject } from './fixtures.ts';

const REDIS = 'bitnami/redis-cluster:8';
const SECRET = { secret: { secretName: 'db' } };
const FROM_SECRET = { secretKeyRef: { name: 'db', key: 'word' } };
const HTTPS = {
  ELASTIC_PASSWORD: FROM_SECRET,
  'xpack.security.http.ssl.enabled': 'true',
  'xpack.security.http.ssl.key': '/keys/tls.key',
  'xpack.security.http.ssl.certificate': '/keys/tls.crt',
  'xpack.security.http.ssl.certificate_authorities': '/keys/ca.crt',
};

function buildServer(image: string, variables: Record<string, string | object>, more: object = {}) {
  const env = Object.entries(variables).map(([name, value]) =>
    typeof value === 'string' ? { name, value } : { name, valueFrom: value },
  );
  return {
    name: 'server',
    image,
    env,
    volumeMounts: [{ name: 'keys', mountPath: '/keys/' }],
    ...more,
  };
}

function inject(containers: readonly object[], volume: object = SECRET, ...args: string[]) {
  const template = { spec: { containers, volumes: [{ name: 'keys', ...volume }] } };
  const input = stringify(
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: { serviceName: 'db', replicas: 3, template },
    },
    { aliasDuplicateObjects: false },
  );
  const { text, report } = runInject(input, '--pod-login', ...args);
  assert.equal(runInject(text, '--remove').text, input);
  const volumes = parseStatefulSet(parse(text))?.spec.template.spec.volumes;
  const sources = volumes?.find(({ name }) => name === 'quorum-probe-login')?.projected?.sources;
  return { report: report.join('\n'), secrets: sources?.map((source) => source['secret']) };
}

/** Asserts that `--pod-login` changes nothing except the printed commands. */
function assertOnlyCommandsChange(input: string, ...args: string[]): void {
  const listTexts = (...flags: string[]) => {
    const result = runInject(input, ...args, ...flags);
    return [result.text, ...result.messages.map(({ text }) => text)];
  };
  assert.deepEqual(listTexts('--pod-login'), listTexts());
}

const DERIVED: readonly [string, server: object, files: Record<string, string>, volume?: object][] =
  [
    [
      'a secretKeyRef',
      buildServer('etcd', { ETCD_ROOT_PASSWORD: FROM_SECRET }),
      { password: 'word' },
    ],
    [
      'a renamed key of a projected volume',
      buildServer(REDIS, { REDIS_PASSWORD_FILE: '/keys/a/b' }),
      { password: 'word' },
      {
        projected: { sources: [{ secret: { name: 'db', items: [{ key: 'word', path: 'a/b' }] } }] },
      },
    ],
    [
      'a subPath',
      buildServer(
        REDIS,
        { REDIS_PASSWORD_FILE: '/pw' },
        { volumeMounts: [{ name: 'keys', mountPath: '/pw', subPath: 'word' }] },
      ),
      { password: 'word' },
    ],
    [
      'an argument with a variable',
      buildServer(REDIS, { PW: FROM_SECRET }, { args: ['--requirepass', '$(PW)'] }),
      { password: 'word' },
    ],
    [
      'an argument with a variable from envFrom',
      buildServer(
        REDIS,
        {},
        { args: ['--requirepass', '$(PW)'], envFrom: [{ secretRef: { name: 'db' } }] },
      ),
      { password: 'PW' },
    ],
    [
      'a script that reads a file',
      buildServer(REDIS, {}, { args: ['redis-server --requirepass "$(cat /keys/word)"'] }),
      { password: 'word' },
    ],
    [
      'a line that a script writes',
      buildServer(REDIS, { PW: FROM_SECRET }, { args: ['echo "requirepass $PW" >> redis.conf'] }),
      { password: 'word' },
    ],
    [
      'a user name in a Secret',
      buildServer('cassandra', {
        CASSANDRA_USER: FROM_SECRET,
        CASSANDRA_PASSWORD_FILE: '/keys/pw',
      }),
      { username: 'word', password: 'pw' },
    ],
    [
      'certificates beside a private key',
      buildServer('elasticsearch', HTTPS),
      { password: 'word', 'ca.crt': 'ca.crt', 'server.crt': 'tls.crt' },
    ],
  ];

for (const [name, server, files, volume] of DERIVED) {
  test(`--pod-login mounts only the keys that it needs for ${name}`, () => {
    assert.deepEqual(
      inject([server], volume).secrets,
      Object.entries(files).map(([path, key]) => ({
        name: 'db',
        optional: true,
        items: [{ key, path }],
      })),
    );
  });
}

const INCOMPLETE: readonly [reason: string, servers: readonly object[], volume?: object][] = [
  [
    'the password in REDIS_PASSWORD cannot',
    [buildServer(REDIS, { REDIS_PASSWORD: 'example-only' })],
  ],
  [
    'the password in REDIS_PASSWORD_FILE cannot',
    [buildServer(REDIS, { REDIS_PASSWORD_FILE: '/keys/word' })],
    { emptyDir: {} },
  ],
  [
    'names the CA certificate',
    [
      buildServer('opensearchproject/opensearch:3', {
        OPENSEARCH_INITIAL_ADMIN_PASSWORD: FROM_SECRET,
      }),
    ],
  ],
  [
    'the password in --requirepass cannot',
    [
      buildServer(
        REDIS,
        {},
        {
          args: ['. /vault/env; redis-server --requirepass $PW'],
          envFrom: [{ secretRef: { name: 'other' } }],
        },
      ),
    ],
  ],
  [
    'found no login',
    [buildServer(REDIS, {}, { envFrom: [{ secretRef: { name: 'db' } }] })],
    { emptyDir: {} },
  ],
  ['requires a client certificate', [buildServer(REDIS, { REDIS_TLS_ENABLED: 'yes' })]],
  [
    'the same file as the private key',
    [buildServer('elasticsearch', { ...HTTPS, 'xpack.security.http.ssl.key': '/keys/tls.crt' })],
  ],
  [
    'different passwords',
    [
      buildServer('redis-sentinel', { REDIS_PASSWORD: FROM_SECRET }),
      buildServer(
        'redis',
        { REDIS_PASSWORD_FILE: '/keys/other' },
        { name: 'data', ports: [{ containerPort: 6379 }] },
      ),
    ],
  ],
];

for (const [reason, servers, volume] of INCOMPLETE) {
  test(`--pod-login mounts nothing and reports "${reason}"`, () => {
    const { report, secrets } = inject(servers, volume);
    assert.equal(secrets, undefined);
    assert.ok(report.includes(reason), report);
    assert.doesNotMatch(report, /example-only|(?:add|set|from) --pod-login/i);
  });
}

test('--pod-login changes no manifest if the server has no login', () => {
  const input = readManifestCase('password-only-in-unused-branch');
  const { text, report } = runInject(input, '--pod-login');
  assert.equal(text, runInject(input).text);
  assert.match(report.join(), /--pod-login found an open server/);
});

test('--server-client-secret takes precedence over --pod-login', () => {
  const input = readManifestCase('redis-cluster-with-password-file');
  const args = ['--gate', '--server-client-secret=restricted'];
  assertOnlyCommandsChange(input, ...args);
});

test('--gate is refused if only a missing login would show the voters', () => {
  const input = readManifestCase('redis-cluster-with-password-file');
  assert.throws(() => runInject(input, '--gate'), /--gate: .*Set --pod-login/);
  assert.throws(
    () => runInject(input.replace('/keys/word', '/other'), '--gate', '--pod-login'),
    /--gate: .*cannot be traced/,
  );
  assert.match(runInject(input.replace('replicas: 6', 'replicas: 3'), '--gate').text, /readyz/);
});

test('a placeholder is traced to the variable that replaces it, whatever its name', () => {
  const input = readManifestCase('password-replaces-placeholder').replaceAll('AUTH', 'WORD');
  assert.match(runInject(input, '--pod-login').report.join(), /key word of Secret watch-door/);
});

test('--login-key adds one part to the derived ones, and the printed commands repeat it', () => {
  const server = buildServer('elasticsearch', { ...HTTPS, ELASTIC_PASSWORD: 'example-only' });
  const { secrets, report } = inject(
    [server],
    SECRET,
    '--on-delete',
    '--login-key=password=mine/pw',
  );
  assert.equal(secrets?.length, 3);
  assert.deepEqual(secrets.at(-1), {
    name: 'mine',
    optional: true,
    items: [{ key: 'pw', path: 'named-password' }],
  });
  assert.match(report, /quorum-probe rollout .*--login-key password=mine\/pw/);
});

test('--login-key accepts no private key, and does not repeat an invalid value', () => {
  const servers = [buildServer('elasticsearch', HTTPS)];
  assert.equal(inject(servers, SECRET, '--login-key=ca.crt=db/tls.key').secrets, undefined);
  for (const value of ['password=example-only', 'token=db/pw', 'password=db/..'])
    assert.throws(
      () => inject(servers, SECRET, `--login-key=${value}`),
      /^(?!.*example-only).*PART=SECRET\/KEY/,
    );
});

test("the StatefulSets of one operator's resource form one ensemble", () => {
  const leaders = readManifestCase('redis-mode-in-variable').replaceAll('_MODE', '_OTHER');
  const followers = leaders.replaceAll('leader', 'follower');
  assert.match(
    runInject(`${leaders}---\n${followers}`).report.join(),
    /members are shards-leader-0\S+ \S+ \S+ shards-follower-0/,
  );
  const unrelated = followers.replace('name: shards\n', 'name: other\n');
  assert.doesNotMatch(runInject(`${leaders}---\n${unrelated}`).text, /QUORUM_PROBE_MEMBERS/);
});
