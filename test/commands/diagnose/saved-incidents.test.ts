// Release 6d21a2e7 saved these folders on a real Kubernetes node, and misdiagnosed each of them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { diagnosisSchema } from '../../../src/commands/diagnose/analyze/schema.ts';
import { createTempFolder, runDiagnoseWith } from './fake-cluster.ts';

const INCIDENTS = [
  { name: 'unread-bytes', code: undefined, summary: /^3 of 3/ },
  { name: 'probes-crashing', code: 'sidecar-failing', summary: /^3 of 3.*no endpoints/ },
  { name: 'probe-image-missing', code: 'sidecar-failing', summary: /^3 of 3.*image/ },
  {
    name: 'no-publish-not-ready',
    code: 'service-hides-unready',
    summary: /publishNotReadyAddresses/,
  },
  {
    name: 'split-brain',
    code: 'split-brain',
    summary: /^Split brain: zk-1 leads zk-0.*zk-4 leads zk-2 and zk-3/,
  },
];

for (const { name, code, summary } of INCIDENTS) {
  test(`the first line is correct for the saved incident ${name}`, async (t) => {
    const folder = createTempFolder(t);
    execFileSync('tar', [
      '-xzf',
      join(import.meta.dirname, `../../fixtures/saved/${name}.tar.gz`),
      '-C',
      folder,
    ]);
    const result = await runDiagnoseWith(['--from', folder, '--json']);
    const diagnosis = diagnosisSchema.parse(JSON.parse(result.out));
    assert.match(diagnosis.summary, summary);
    assert.equal(diagnosis.causes.find(({ severity }) => severity !== 'info')?.code, code);
    assert.equal(result.code, code === undefined ? 0 : 1);
  });
}
