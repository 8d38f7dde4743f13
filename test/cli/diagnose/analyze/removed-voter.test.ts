// A scale-down has removed the pods of voters, and the remaining three members have a quorum.

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listPlanCommands } from './plan-commands.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

async function listCommands(t: TestContext, missing: number, isMemberListDynamic: boolean) {
  const { causes } = await diagnoseSaved(t, 'istio-healthy-readme-install', (pod) => {
    const { server } = pod;
    const members = server?.status.members ?? assert.fail('the server has no member list');
    const [host = ''] = members.flatMap(({ hosts }) => hosts);
    const added = Array.from({ length: missing }, (_, index) => ({
      hosts: [host.replace(/-\d+\./, `-${3 + index}.`)],
      voter: true,
      self: false,
    }));
    return {
      ...pod,
      server: server && {
        ...server,
        status: { ...server.status, members: [...members, ...added], isMemberListDynamic },
      },
    };
  });
  assert.equal(causes[0]?.code, 'scaled-below-voters');
  return listPlanCommands(causes).join('\n');
}

test('with dynamic reconfiguration, one missing voter at a time is removed', async (t) => {
  assert.match(
    await listCommands(t, 1, true),
    /^kubectl exec .* reconfig -remove "\$\(.*-3\[.*\)"$/,
  );
  assert.match(
    await listCommands(t, 2, true),
    /^kubectl exec .* reconfig -remove "\$\(.*-4\[.*\)"$/,
  );
});

test('with a static member list, the pod must return', async (t) => {
  assert.match(await listCommands(t, 1, false), /^kubectl scale \S+ --replicas=4\b.*$/);
});
