import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explainUnknownHealth } from '../../../../src/cli/diagnose/analyze/unknown-health.ts';

test("the advice for unclear sockets names the pod's login first", () => {
  const reasons = explainUnknownHealth([], { kind: 'known', members: 0, by: 'replicas' });
  assert.match(reasons.join(), /--pod-login or --server-client-config/);
});
