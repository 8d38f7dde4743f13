/** Covers the source that the simulation in extended/safety/lost-sources.test.ts lacks: the Kubernetes objects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NETWORK_POLICY_RESOURCE } from '../../../src/cli/kubectl/network-policies.ts';
import { listPlainMembers } from './fake-admission.ts';
import { type RolloutScenario, runRollout } from './fake-rollout.ts';

/** The fault begins with the first replaced pod, so `rollout` waits to see whether it lasts. */
function blockNewPods(isLost: (command: readonly string[]) => boolean): RolloutScenario {
  const connect = () => 'command terminated with exit code 124';
  const spec = { podSelector: { matchLabels: { 'controller-revision-hash': 'new' } } };
  let isWaiting = false;
  return {
    listMembers: () => listPlainMembers().map((member) => ({ ...member, connect })),
    objects: {
      [NETWORK_POLICY_RESOURCE]: [
        { kind: 'NetworkPolicy', metadata: { name: 'ports', namespace: 'zk' }, spec },
      ],
    },
    print(line) {
      isWaiting ||= /Waiting:.*NetworkPolic/i.test(line);
    },
    isForbidden: (command) => isWaiting && isLost(command),
  };
}

test('a closed peer port stands after the NetworkPolicies have become unreadable', async () => {
  const control = await runRollout(blockNewPods(() => false));
  assert.deepEqual([control.outcome, control.evicted.length], ['policy-blocks-peers', 1]);
  const lost = await runRollout(
    blockNewPods((command) => command.includes(NETWORK_POLICY_RESOURCE)),
  );
  assert.deepEqual([lost.outcome, lost.evicted.length], ['timeout', 1]);
});
