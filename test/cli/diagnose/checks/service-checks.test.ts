import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPlainMembers } from '../../rollout/fake-admission.ts';
import { buildCluster } from '../../rollout/fake-rollout.ts';
import { createService, diagnoseAsJson } from '../fake-cluster.ts';

test('diagnose does not advise publishing unready pods if the start script needs them hidden', async () => {
  for (const [image, isAdvised] of [
    ['zookeeper:3.9', true],
    ['pravega/zookeeper:0.2.15', false],
  ] as const) {
    const spec = { containers: [{ name: 'zookeeper', image }] };
    const { causes } = await diagnoseAsJson(
      buildCluster({
        listMembers: () => listPlainMembers().map((member) => ({ ...member, spec })),
        objects: { services: [createService({ publishNotReadyAddresses: false })] },
      }),
    );
    assert.equal(JSON.stringify(causes).includes('publishNotReadyAddresses'), isAdvised, image);
  }
});
