import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Report } from '../../../src/common/model/report.ts';
import { reportSchema } from '../../../src/common/model/report-schema.ts';
import { buildProgram } from '../../support/built-program.ts';
import { SKIP_WITHOUT_UNSHARE, UNSHARE_ARGS } from '../../support/isolated-network.ts';
import { buildCaptureArguments, CAPTURES, ROWS } from './captures.ts';

const built = buildProgram();

function parseReport(text: string): Report {
  return reportSchema.parse(JSON.parse(text));
}

test('the built program reads a ready and an unready capture', () => {
  const healthy = ROWS.find(([, moment]) => moment === 'healthy') ?? [];
  const origin = ROWS.find(([scenario]) => scenario === 'loopback-podip') ?? [];
  const ready = built.run(['scan', ...buildCaptureArguments(healthy)]);
  assert.deepEqual([ready.status, ready.stderr], [0, '']);
  assert.equal(parseReport(ready.stdout).ready, true);
  const unready = built.run(['scan', ...buildCaptureArguments(origin)]);
  assert.deepEqual([unready.status, unready.stderr], [1, '']);
  assert.equal(parseReport(unready.stdout).findings[0]?.code, 'mesh-loopback-delivery');
});

test('a missing socket table gives exit code 2 and a one-line error', () => {
  const { status, stdout, stderr } = built.run([
    'scan',
    '--json',
    '--proc',
    join(CAPTURES, 'nowhere'),
  ]);
  assert.deepEqual([status, stdout], [2, '']);
  assert.match(stderr, /^quorum-probe: [^\n]*net\/tcp[^\n]*\n$/);
});

// The scan needs its own network namespace, because it queries any listener on Envoy's admin port.
test('scan --ask=envoy reports nothing about Envoy in a pod without an Istio proxy', {
  skip: SKIP_WITHOUT_UNSHARE,
}, () => {
  // A scan of an empty socket table fails, so the process first opens a listener.
  const listen = "import net from 'node:net'; net.createServer().listen(0).unref();";
  const program = [process.execPath, `--import=data:text/javascript,${listen}`, built.path];
  const queryEnvoy = (mesh: string) => {
    const scan = [
      ...program,
      'scan',
      '--profile=zookeeper',
      '--ask=envoy',
      `--mesh=${mesh}`,
      '--json',
    ];
    const { stdout, stderr } = spawnSync('unshare', [...UNSHARE_ARGS, ...scan], {
      encoding: 'utf8',
    });
    assert.equal(stderr, '');
    return parseReport(stdout).asked.envoy;
  };
  for (const mesh of ['none', 'linkerd', 'istio-ambient']) assert.equal(queryEnvoy(mesh), null);
  assert.notEqual(queryEnvoy('istio-sidecar'), null);
});

test('a closed output pipe causes no error', () => {
  const argv = ['scan', ...buildCaptureArguments(ROWS[0] ?? [])];
  for (const reader of ['head -1', 'true']) {
    const { stderr, stdout } = spawnSync(
      '/bin/sh',
      [
        '-c',
        `{ "$@"; echo "code $?" >&2; } | ${reader}`,
        'sh',
        process.execPath,
        built.path,
        ...argv,
      ],
      { encoding: 'utf8' },
    );
    assert.equal(stderr, 'code 1\n', `${reader}: ${stdout}`);
  }
});
