/** Runs a copy of the image's /app outside the checkout, where it cannot find any other package. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { hashSync } from 'bcryptjs';
import * as z from 'zod';
import { followLog } from '../../support/agent-log.ts';
import { buildProgram, type Environment } from '../../support/built-program.ts';
import { copyImageFiles } from '../../support/image-layout.ts';

const app = mkdtempSync(join(tmpdir(), 'quorum-probe-app-'));
after(() => rmSync(app, { recursive: true, force: true }));
copyImageFiles('.', app, dirname(buildProgram().path));

const coverageSchema = z.object({ result: z.array(z.object({ url: z.string() })) });

function runNode(...args: readonly string[]): string {
  return execFileSync(process.execPath, args, { cwd: app, env: {}, encoding: 'utf8' });
}

async function startSidecar(t: TestContext, args: readonly string[], env: Environment = {}) {
  const argv = ['dist/main.js', '--listen=127.0.0.1:0', '--pod-ip=127.0.0.1', ...args];
  const child = spawn(process.execPath, argv, {
    cwd: app,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  const log = followLog(child);
  return { child, log, ...(await log.watching()) };
}

test('the sidecar loads at most 70 files at its start', async (t) => {
  // V8's coverage report lists every script that the process has loaded.
  const folder = join(app, 'coverage');
  const args = ['--members=127.0.0.1', '--ask=peers', '--socket-source=netlink'];
  const { child, log } = await startSidecar(t, args, { NODE_V8_COVERAGE: folder });
  child.kill('SIGTERM');
  await log.ended();
  const { length } = readdirSync(folder)
    .flatMap(
      (name) => coverageSchema.parse(JSON.parse(readFileSync(join(folder, name), 'utf8'))).result,
    )
    .filter(({ url }) => url.startsWith('file:'));
  assert.ok(length > 0 && length <= 70, `${length} files`);
});

test('the sidecar finds the password worker, the assets of the page and the runbook', async (t) => {
  writeFileSync(join(app, 'web.yaml'), `basic_auth_users:\n  alice: ${hashSync('secret', 4)}\n`);
  const { port } = await startSidecar(t, ['--web-config=web.yaml']);
  const headers = { authorization: `Basic ${btoa('alice:secret')}`, accept: 'text/html' };
  for (const [path, expected] of [
    ['/', /EventSource/],
    ['/runbook', /quorum-at-risk/],
    ['/metrics', /^# HELP /],
  ] as const) {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
    assert.match(await response.text(), expected, path);
  }
});

test('the sidecar names the media type of its responses without the full table of types', async (t) => {
  const { port } = await startSidecar(t, []);
  for (const [path, type] of [
    ['/', 'text/html'],
    ['/api/v1/report', 'application/json'],
    ['/livez', 'text/plain'],
  ]) {
    const { headers } = await fetch(`http://127.0.0.1:${port}${path}`);
    assert.equal(headers.get('content-type'), `${type}; charset=utf-8`, path);
  }
});

test('every file that a command loads on demand finds its imports', () => {
  const chunks = readdirSync(join(app, 'dist/chunks')).filter((name) =>
    /-[A-Z\d]{8}\.js$/.test(name),
  );
  assert.ok(chunks.length > 0);
  const imports = chunks.map((name) => `import './dist/chunks/${name}';`);
  assert.equal(runNode('--input-type=module', '--eval', imports.join('')), '');
  assert.equal(runNode('--print', "typeof require('re2js').RE2JS"), 'function\n');
  assert.match(runNode('dist/kubectl-quorum.js', 'explain', 'quorum-at-risk'), /quorum-at-risk/);
});

test('direct and indirect dependencies have their license and a manifest for scanners', () => {
  for (const name of ['express', 'pino', 'prom-client', 'systeminformation', '@pinojs/redact']) {
    const { version } = JSON.parse(readFileSync(`node_modules/${name}/package.json`, 'utf8'));
    const files = readdirSync(join(app, 'dist/licenses', `${name}@${version}`));
    assert.deepEqual(files.sort(), ['LICENSE', 'package.json'], name);
  }
});
