import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPackageVersion } from '../../../src/common/util/version.ts';
import { formatSet, injectSidecar } from './small-set.ts';

const PARALLEL_SET = formatSet().replace('spec:\n', 'spec:\n  podManagementPolicy: Parallel\n');
const REFERENCES = [`:${readPackageVersion()}`, ':0.1.0', ':build-17', `@sha256:${'a'.repeat(64)}`];

for (const flags of [[], ['--gate'], ['--gate', '--hold', '--native-sidecar']]) {
  test(`inject writes the same manifest for any tag or digest, with [${flags}]`, () => {
    const [first, ...others] = REFERENCES.map((reference) => {
      const image = `example.com/probe${reference}`;
      const { text, report, env } = injectSidecar(
        PARALLEL_SET,
        '--on-delete',
        `--image=${image}`,
        ...flags,
      );
      return { text: text.replace(image, 'IMAGE'), report, env };
    });
    for (const other of others) assert.deepEqual(other, first);
    assert.equal(
      first?.env['QUORUM_PROBE_POD_MANAGEMENT_POLICY'],
      flags.includes('--gate') ? 'Parallel' : undefined,
    );
  });
}
