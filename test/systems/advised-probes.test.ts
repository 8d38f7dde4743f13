/**
 * A health endpoint can pass on a server that has started alone, and still fail once a quorum is lost. The
 * kubelet then restarts the survivors. Any advised probe other than `tcpSocket` needs a test of that state.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { listAdvisedProbes } from '../../src/cli/inject/liveness-probes.ts';
import { PROFILES } from '../../src/systems/index.ts';

/** The lab tests in which a real server has had a quorum, loses it, and must still pass the probe. */
const LOST_QUORUM_TESTS: Readonly<Record<string, string>> = {
  'etcd /livez': 'the newest etcd stays alive with a full database and without a quorum',
};

test('each advised liveness probe is a tcpSocket probe, or runs on a server that has lost its quorum', () => {
  const others = [...PROFILES.keys()].flatMap((profile) =>
    listAdvisedProbes(profile).flatMap((probe) =>
      probe.kind === 'tcpSocket' ? [] : `${profile} ${probe.path}`,
    ),
  );
  assert.deepEqual(others, Object.keys(LOST_QUORUM_TESTS));
  const labTests = ['liveness.test.ts', 'liveness.fetched.test.ts']
    .map((file) => readFileSync(`test/extended/lab/scenarios/${file}`, 'utf8'))
    .join('\n');
  for (const title of Object.values(LOST_QUORUM_TESTS))
    assert.ok(labTests.includes(`'${title}'`), `no lab test is named "${title}"`);
});
