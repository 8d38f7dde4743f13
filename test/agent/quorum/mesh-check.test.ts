import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkProxyConfiguration } from '../../../src/agent/connections/proxy-configuration.ts';
import { blocksStop, toCheckResult } from '../../../src/common/model/stop-checks.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { queryRecordedPath } from '../evidence/mesh/recorded-paths.ts';

// A mistake that affects both ports alike passes here if there is a test connection, which then fails.
for (const [recording, withTest, withoutTest] of [
  ['healthy', 'passed', 'passed'],
  ['mutual-with-keepalive', 'passed', 'passed'],
  ['proxy-protocol-v1', 'passed', 'unknown'],
  ['connect-timeout-1ms', 'passed', 'unknown'],
  ['wrong-identity-on-2888', 'blocking', 'unknown'],
  ['other-port', 'blocking', 'unknown'],
] as const) {
  test(`the configuration ${recording} is ${withTest} with a test connection, and ${withoutTest} without`, async (t) => {
    const { answer } = await queryRecordedPath(t, recording);
    const results = [true, false]
      .map((hasTest) => checkProxyConfiguration(answer, zookeeper, hasTest))
      .map((outcome) => (blocksStop(outcome) ? 'blocking' : toCheckResult(outcome)));
    assert.deepEqual(results, [withTest, withoutTest]);
  });
}
