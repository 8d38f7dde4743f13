/** Usage: `node test/released/record-samples.ts`. Adds the files of this checkout's release to the archive. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readPackageVersion } from '../../src/common/util/version.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { createLeaderReport } from '../agent/http/sample-report.ts';
import {
  type FakeCluster,
  loadCapturedCluster,
  pod,
  runDiagnose,
  withObjects,
  withPod,
} from '../cli/diagnose/fake-cluster.ts';
import { ADDRESSES } from '../cli/scan/captures.ts';
import { buildProgram } from '../support/built-program.ts';
import { INJECT_OPTIONS, readSamples, writeSamples } from './samples.ts';

const ORIGINAL = 'test/fixtures/statefulset/full.yaml';
const program = buildProgram();

function run(...args: readonly string[]): string {
  const { status, stdout, stderr } = program.run(args);
  assert.equal(status, 0, stderr);
  return stdout;
}

/** The sockets are healthy, so only the saved report of one sidecar shows the fault. */
function createReportingCluster(): FakeCluster {
  const name = 'zookeeper-0';
  const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const fault = { verdict: 'broken', inQuorum: false, role: 'looking' } as const;
  const report = JSON.stringify(createLeaderReport({ member: { name, addresses: [] }, ...fault }));
  const response = `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n${report}`;
  const containers = [
    { name: 'zookeeper', image: 'zookeeper:3.9' },
    { name: 'quorum-probe', image: 'quorum-probe:1', ports: [{ containerPort: 4888 }] },
  ];
  const [first] = Object.values(cluster.pods);
  const pods = ADDRESSES.slice(0, 3).map((address, index) =>
    pod(`zookeeper-${index}`, address, index === 0 ? { spec: { containers } } : {}),
  );
  const forward = { ...first?.forward, 4888: response };
  return withObjects(withPod(cluster, name, { forward }), { pods });
}

const files: Record<string, string> = {
  'original.yaml': readFileSync(ORIGINAL, 'utf8'),
  'values.yaml': readFileSync('deploy/chart/values.yaml', 'utf8'),
  'zoo.cfg': readFileSync('deploy/examples/zookeeper/zoo.cfg', 'utf8'),
};
for (const name of PROFILES.keys())
  files[`profiles/${name}.yaml`] = run('profiles', '--show', name);
for (const [name, options] of Object.entries(INJECT_OPTIONS))
  files[`manifests/${name}.yaml`] = run(
    'inject',
    ORIGINAL,
    ...options,
    ...(options.join().includes('--on-delete') ? [] : ['--rolling-update']),
  );

const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-samples-'));
for (const [name, cluster] of Object.entries({
  healthy: loadCapturedCluster('none-basic', 'healthy', 'healthy'),
  partition: loadCapturedCluster('none-cut-follower', 'cut-late', 'cut-late'),
  reported: createReportingCluster(),
}))
  await runDiagnose(cluster, ['statefulset/zookeeper', '-n', 'zk', '--save', join(folder, name)]);
for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()) {
  const file = join(folder, path);
  if (statSync(file).isFile()) files[`saved/${path}`] = readFileSync(file, 'utf8');
}
rmSync(folder, { recursive: true });

writeSamples({ ...readSamples(), [readPackageVersion()]: files });
