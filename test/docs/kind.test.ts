import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { readPage } from '../../deploy/generate/docs/blocks.ts';

const script = readPage('test/extended/cluster/kind/up');
const [, kindVersion] = /\bkind (v\d+\.\d+\.\d+)/.exec(script) ?? [];
const [, nodeVersion, nodeMinor] = /kindest\/node:(v1\.(\d+)\.\d+)@sha256:/.exec(script) ?? [];

const step = z.object({
  uses: z.string().default(''),
  run: z.string().default(''),
  with: z.record(z.string(), z.unknown()).default({}),
});
const workflow = z.object({ jobs: z.record(z.string(), z.object({ steps: z.array(step) })) });

test("kind runs a Kubernetes release that the guide's policy supports", () => {
  const [, required] = /Kubernetes 1\.(\d+) or newer/.exec(readPage('deploy/README.md')) ?? [];
  assert.ok(Number(nodeMinor) >= Number(required), `${nodeVersion} is older than 1.${required}`);
});

for (const name of ['kind.yml', 'long.yml']) {
  test(`${name} installs the kind and the kubectl that belong to the node image`, () => {
    const { jobs } = workflow.parse(parse(readPage(`.github/workflows/${name}`)));
    const inputs = Object.values(jobs)
      .filter(({ steps }) => steps.some(({ run }) => run.includes('--provider=kind')))
      .map(({ steps }) => steps.find(({ uses }) => uses.startsWith('helm/kind-action@'))?.with);
    assert.deepEqual(inputs, [
      { version: kindVersion, kubectl_version: nodeVersion, install_only: true },
    ]);
  });
}
