import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { hashSync } from 'bcryptjs';
import type { Report } from '../../src/common/model/report.ts';
import { member, PEERS, POD, row } from '../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../agent/loop/pod.ts';
import { type AgentLog, followLog } from '../support/agent-log.ts';
import { buildProgram } from '../support/built-program.ts';
import {
  type Authority,
  createCertificateAuthority,
  type KeyPair,
} from '../support/certificates.ts';
import { startPrometheus } from '../support/prometheus.ts';
import { skipWithout, toolPath } from '../support/tools.ts';

const built = buildProgram();
const skip = skipWithout('openssl') || skipWithout('curl');
const LEARNER = [...member(POD, 'other'), row(`${POD}:40000`, `${PEERS[0]}:2888`)];
const PASSWORD = 'correct horse';
const USERS = `basic_auth_users:\n  alice: ${hashSync(PASSWORD, 8)}\n`;
const OTHER_HOSTS = ['127.0.0.2', '127.0.0.3'];

interface Agent {
  readonly port: number;
  readonly healthPort: number;
  readonly log: AgentLog;
  /** Requests a path with curl. The status is 0 if curl received no HTTP response. */
  curl(path: string, ...args: readonly string[]): Promise<{ status: number; body: string }>;
}

interface TlsFixture {
  readonly by: Authority;
  readonly server: KeyPair;
  file(name: string, text: string): string;
}

/** Creates a CA and a server certificate for all loopback addresses that these tests use. */
function createTlsFixture(t: TestContext): TlsFixture {
  const by = createCertificateAuthority(t);
  const hosts = ['127.0.0.1', ...OTHER_HOSTS].map((host) => `IP:${host}`);
  return {
    by,
    server: by.issue('server', ...hosts, 'DNS:localhost'),
    file(name, text) {
      const path = join(by.folder, name);
      writeFileSync(path, text);
      return path;
    },
  };
}

const formatTlsConfig = ({ cert, key }: KeyPair, more = '') =>
  `tls_server_config:\n  cert_file: ${cert}\n  key_file: ${key}\n${more}`;

async function startSidecar(
  t: TestContext,
  args: readonly string[],
  host = '127.0.0.1',
  port = 0,
  members: readonly string[] = [POD, ...PEERS],
): Promise<Agent> {
  const { root } = createFakeProcDirectory(t, LEARNER);
  const child = built.start([
    ...['serve', '--proc', root, '--members', members.join(), '--settle', '0s'],
    ...['--pod-ip', members[0] === POD ? POD : host, '--listen', `${host}:${port}`],
    ...['--listen-health', `${host}:0`, ...args],
  ]);
  t.after(() => child.kill('SIGKILL'));
  const log = followLog(child);
  const ports = await log.watching();
  return {
    ...ports,
    log,
    async curl(path, ...more) {
      const url = path.startsWith('http') ? path : `https://${host}:${ports.port}${path}`;
      const run = promisify(execFile)(toolPath('curl'), [
        ...['-s', '-m', '10', '-w', '\n%{http_code}', url, ...more],
      ]);
      const stdout = await run.then(
        (done) => done.stdout,
        (error: { stdout?: string }) => error.stdout ?? '',
      );
      const at = stdout.lastIndexOf('\n');
      return { status: Number(stdout.slice(at + 1)), body: stdout.slice(0, at) };
    },
  };
}

test('curl needs the CA and a password, except for the health endpoints', { skip }, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const config = file('web.yaml', formatTlsConfig(server) + USERS);
  const { curl, healthPort } = await startSidecar(t, ['--web-config', config]);
  const trusts = ['--cacert', by.ca];
  assert.equal((await curl('/metrics')).status, 0, 'the authority is not known');
  assert.equal((await curl('/metrics', ...trusts)).status, 401);
  assert.equal((await curl('/metrics', ...trusts, '-u', 'alice:wrong')).status, 401);
  const scraped = await curl('/metrics', ...trusts, '-u', `alice:${PASSWORD}`);
  assert.equal(scraped.status, 200);
  assert.match(scraped.body, /^quorum_probe_ready /m);
  // These requests imitate the kubelet's HTTPS probes, which verify no certificate and send no
  // password.
  for (const path of ['/livez', '/healthz', '/stop-allowed?wait=1s']) {
    assert.equal((await curl(path, '-k')).status, 200, path);
  }
  const plain = await curl(`http://127.0.0.1:${healthPort}/livez`);
  assert.equal(plain.status, 200);
  assert.equal((await curl('/metrics', ...trusts, '--tls-max', '1.1')).status, 0);
});

test('a client certificate is required if the configuration demands one', { skip }, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const more = `  client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: ${by.ca}\n`;
  const config = file('web.yaml', formatTlsConfig(server, more));
  const { curl, healthPort } = await startSidecar(t, ['--web-config', config]);
  const { cert, key } = by.issue('client');
  assert.equal((await curl('/metrics', '--cacert', by.ca)).status, 0);
  const known = ['--cacert', by.ca, '--cert', cert, '--key', key];
  assert.equal((await curl('/metrics', ...known)).status, 200);
  assert.equal((await curl(`http://127.0.0.1:${healthPort}/livez`)).status, 200);
});

test('certificates and passwords are reloaded, and invalid updates are ignored', {
  skip,
}, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const config = file('web.yaml', formatTlsConfig(server) + USERS);
  const { curl } = await startSidecar(t, ['--web-config', config]);
  const trusts = ['--cacert', by.ca];
  const enter = [...trusts, '-u', `alice:${PASSWORD}`];
  assert.equal((await curl('/metrics', ...enter)).status, 200);

  writeFileSync(`${server.key}.new`, 'not a key');
  renameSync(`${server.key}.new`, server.key);
  const failed = /web-config-unreadable"\} [1-9]/;
  while (!failed.test((await curl('/metrics', ...enter)).body)) await delay(100);

  const later = createCertificateAuthority(t, 'the next authority');
  const next = later.issue('server', 'IP:127.0.0.1');
  const users = `basic_auth_users:\n  alice: ${hashSync('another', 4)}\n`;
  copyFileSync(next.cert, server.cert);
  copyFileSync(next.key, server.key);
  writeFileSync(config, formatTlsConfig(server) + users);
  const renewed = ['--cacert', later.ca, '-u', 'alice:another'];
  while ((await curl('/metrics', ...renewed)).status !== 200) await delay(100);
  const before = ['--cacert', later.ca, '-u', `alice:${PASSWORD}`];
  assert.equal((await curl('/metrics', ...before)).status, 401);
});

for (const [kind, text] of [
  ['an empty', ''],
  ['a half-written', 'basic_auth_users:\n'],
] as const) {
  test(`${kind} web configuration is an error, because it protects nothing`, { skip }, (t) => {
    const config = createTlsFixture(t).file('web.yaml', text);
    const { root } = createFakeProcDirectory(t, []);
    const { status, stderr } = built.run([
      '--proc',
      root,
      '--listen=127.0.0.1:0',
      '--web-config',
      config,
    ]);
    assert.match(stderr, /^quorum-probe: .* enables neither TLS nor passwords.*\n$/);
    assert.equal(status, 2);
  });
}

test('a web configuration with CR line endings requires its password', { skip }, async (t) => {
  const text = `# who may read the page\n${USERS}`.replaceAll('\n', '\r');
  const config = createTlsFixture(t).file('web.yaml', text);
  const { curl, port } = await startSidecar(t, ['--web-config', config]);
  const url = `http://127.0.0.1:${port}/metrics`;
  assert.equal((await curl(url)).status, 401);
  assert.equal((await curl(url, '-u', `alice:${PASSWORD}`)).status, 200);
});

test('a half-written web configuration does not turn passwords off', { skip }, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const tls = formatTlsConfig(server, '  min_version: TLS13\n');
  const config = file('web.yaml', tls + USERS);
  const { curl } = await startSidecar(t, ['--web-config', config]);
  const trusts = ['--cacert', by.ca];
  const countErrors = async () => {
    const { body } = await curl('/metrics', ...trusts, '-u', `alice:${PASSWORD}`);
    return Number(/web-config-unreadable"\} (\d+)/.exec(body)?.[1]);
  };
  for (const text of [`${tls}basic_auth_users:\n`, USERS + formatTlsConfig(server)]) {
    const before = await countErrors();
    writeFileSync(config, text);
    while ((await countErrors()) === before) await delay(100);
    assert.equal((await curl('/metrics', ...trusts)).status, 401);
  }
});

test('sidecars query each other with TLS and a password, and reject an untrusted certificate', {
  skip,
}, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const config = file('web.yaml', formatTlsConfig(server) + USERS);
  const secret = file('password', `${PASSWORD}\n`);
  const auth = `basic_auth:\n  username: alice\n  password_file: ${secret}\n`;
  const client = file('client.yaml', `tls_config:\n  ca_file: ${by.ca}\n${auth}`);
  const members = ['127.0.0.1', ...OTHER_HOSTS];
  const args = ['--web-config', config, '--peer-client-config', client, '--ask', 'peers'];
  const first = await startSidecar(t, args, '127.0.0.1', 0, members);
  const untrustedKeyPair = createCertificateAuthority(t, 'an untrusted CA').issue(
    'server',
    'IP:127.0.0.3',
  );
  const untrusted = file('untrusted.yaml', formatTlsConfig(untrustedKeyPair) + USERS);
  await startSidecar(t, args, '127.0.0.2', first.port, members);
  const untrustedArgs = [
    '--web-config',
    untrusted,
    '--peer-client-config',
    client,
    '--ask',
    'peers',
  ];
  await startSidecar(t, untrustedArgs, '127.0.0.3', first.port, members);
  const states = async () => {
    const { body } = await first.curl('/api/v1/report', '-k', '-u', `alice:${PASSWORD}`);
    const report: Report = JSON.parse(body);
    return report.asked.peers?.map(({ state }) => state).join();
  };
  while ((await states()) !== 'answered,invalid') await delay(100);
});

test('a real Prometheus scrapes over TLS with a password', {
  skip: skip || skipWithout('prometheus'),
}, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const config = file('web.yaml', formatTlsConfig(server) + USERS);
  const { port } = await startSidecar(t, ['--web-config', config]);
  const scrape = {
    job_name: 'probe',
    scrape_interval: '1s',
    scheme: 'https',
    tls_config: { ca_file: by.ca },
    basic_auth: { username: 'alice', password_file: file('password', PASSWORD) },
    static_configs: [{ targets: [`127.0.0.1:${port}`] }],
  };
  const prometheus = await startPrometheus({
    rules: { groups: [] },
    global: {},
    scrape_configs: [scrape],
  });
  t.after(prometheus.stop);
  await prometheus.until('up == 1', 60_000, (answer) => answer.length === 1);
});

test('password guessing does not lock out the kubelet or authenticated users', {
  skip,
}, async (t) => {
  const { by, server, file } = createTlsFixture(t);
  const config = file('web.yaml', formatTlsConfig(server) + USERS);
  const { curl, healthPort } = await startSidecar(t, ['--web-config', config]);
  const known = ['--cacert', by.ca, '-u', `alice:${PASSWORD}`];
  assert.equal((await curl('/metrics', ...known)).status, 200);
  let isOver = false;
  let guesses = 0;
  const guess = async (from: number): Promise<void> => {
    while (!isOver) {
      guesses += 1;
      await curl('/metrics', '-k', '-u', `alice:${from} ${guesses}`);
    }
  };
  const guessers = Array.from({ length: 8 }, (_, from) => guess(from));
  try {
    for (let count = 0; count < 4; count += 1) {
      assert.equal((await curl('/livez', '-k')).status, 200);
      assert.equal((await curl(`http://127.0.0.1:${healthPort}/livez`)).status, 200);
      assert.equal((await curl('/metrics', ...known)).status, 200);
    }
  } finally {
    isOver = true;
    await Promise.all(guessers);
  }
  assert.ok(guesses >= guessers.length);
});

const REFUSED: readonly (readonly [string, (fixture: TlsFixture) => readonly string[], RegExp])[] =
  [
    [
      'an unknown key',
      ({ file }) => ['--web-config', file('web.yaml', 'tls: {}')],
      /web\.yaml: unknown key at line 1, column 1/,
    ],
    [
      'a missing certificate file',
      ({ file, server }) => [
        '--web-config',
        file('web.yaml', formatTlsConfig({ ...server, cert: 'none.crt' })),
      ],
      /tls_server_config\.cert_file names a file that cannot be read: ENOENT/,
    ],
    [
      'a key of another certificate',
      ({ file, server, by }) => [
        ...[
          '--web-config',
          file('web.yaml', formatTlsConfig({ ...server, key: by.issue('other').key })),
        ],
      ],
      /cannot be used: .*; check that the files are in PEM format and that the key matches the certificate/,
    ],
    [
      'mandatory client certificates without --listen-health',
      ({ file, server, by }) => {
        const more = `  client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: ${by.ca}\n`;
        return ['--web-config', file('web.yaml', formatTlsConfig(server, more))];
      },
      /would lock out the kubelet, which has no certificate; add --listen-health=4889/,
    ],
    [
      'TLS and --ask peers without --peer-client-config',
      ({ file, server }) => [
        ...['--web-config', file('web.yaml', formatTlsConfig(server)), '--ask', 'peers'],
      ],
      /--ask peers requires --peer-client-config to connect/,
    ],
    [
      'an invalid client configuration',
      ({ file }) => [...['--peer-client-config', file('client.yaml', 'tls: {}'), '--ask', 'peers']],
      /client\.yaml: unknown key at line 1, column 1/,
    ],
  ];

test('an invalid web configuration gives one error line and exit code 2', { skip }, (t) => {
  const { root } = createFakeProcDirectory(t, LEARNER);
  const argv = ['serve', '--proc', root, '--members', POD, '--listen', '127.0.0.1:0'];
  const files = createTlsFixture(t);
  for (const [what, args, message] of REFUSED) {
    const { status, stderr } = built.run([...argv, ...args(files)]);
    assert.match(stderr, message, what);
    assert.equal(stderr.trimEnd().split('\n').length, 1, stderr);
    assert.equal(status, 2, what);
  }
});
