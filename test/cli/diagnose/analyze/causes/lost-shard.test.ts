// Release 0.9.0 saved these folders after db-2 and db-3, a master and its replica, had lost their volumes.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { CollectedPod } from '../../../../../src/cli/diagnose/collect/collection.ts';
import type { ServerStatus } from '../../../../../src/common/model/server-status.ts';
import { diagnoseSaved } from '../saved-diagnosis.ts';

type EditPod = (pod: CollectedPod) => CollectedPod;

const LOST_GROUP = 'f'.repeat(40);

function editStatus(names: string, edit: (status: ServerStatus) => Partial<ServerStatus>): EditPod {
  return (pod) =>
    names.includes(pod.facts.name) && pod.server !== null
      ? {
          ...pod,
          server: { ...pod.server, status: { ...pod.server.status, ...edit(pod.server.status) } },
        }
      : pod;
}

async function describeCauses(t: TestContext, edit: EditPod): Promise<string> {
  return JSON.stringify((await diagnoseSaved(t, 'redis-shard-lost-login', edit)).causes);
}

test('a lost shard is named, and its volumes come before the steps that accept the loss', async (t) => {
  const { summary, causes } = await diagnoseSaved(t, 'redis-shard-lost-login');
  assert.match(summary, /no pod has a copy of one shard, and db-2 and db-3 are empty/);
  const [first] = causes;
  assert.equal(first?.code, 'member-not-added');
  assert.deepEqual(
    first.steps?.map(({ action }) => action),
    ['return-members', 'follow-guide', 'compare', 'force', 'configure', 'force', 'force'],
  );
  assert.match(
    first.remedy,
    /original volume of db-2 and db-3.*accept the loss.*On db-0, db-1, db-4 and db-5, run CLUSTER FORGET.*CLUSTER MEET.*On db-2, run CLUSTER ADDSLOTSRANGE.*On db-3, .*CLUSTER REPLICATE/,
  );
  assert.doesNotMatch(first.remedy, /add-node/);
});

const POSSIBLE_COPIES: Readonly<Record<string, EditPod>> = {
  'a pod whose server gives no status': (pod) =>
    pod.facts.name === 'db-3' ? { ...pod, server: null } : pod,
  'a stopped pod': (pod) =>
    pod.facts.name === 'db-3'
      ? { ...pod, facts: { ...pod.facts, phase: 'Pending' }, server: null, report: null }
      : pod,
  'a server that is loading its data': editStatus('db-3', () => ({ replication: undefined })),
  'a surviving replica': editStatus('db-3', () => ({
    replication: { role: 'replica', problem: null, group: LOST_GROUP },
  })),
  'a master that has only moved': editStatus('db-2', () => ({
    replication: { role: 'primary', problem: null, group: LOST_GROUP },
  })),
  'a node outside the StatefulSet': editStatus('db-0', ({ members }) => ({
    members: [...(members ?? []), { hosts: ['10.244.0.99'], voter: false, self: false }],
  })),
};

for (const [name, edit] of Object.entries(POSSIBLE_COPIES))
  test(`no shard is called lost beside ${name}`, async (t) => {
    const causes = await describeCauses(t, edit);
    assert.match(causes, /member-not-added/);
    assert.doesNotMatch(causes, /No copy|ADDSLOTS/);
  });

test('no slot is given away while another server is cut off from the masters', async (t) => {
  const causes = await describeCauses(
    t,
    editStatus('db-1', () => ({ refusal: undefined })),
  );
  assert.match(causes, /No copy of one shard/);
  assert.doesNotMatch(causes, /ADDSLOTS/);
});

test('without the status, the first step is the command with --pod-login', async (t) => {
  const { causes } = await diagnoseSaved(t, 'redis-shard-lost');
  const [first, second] = causes;
  assert.deepEqual(first?.steps?.[0]?.commands, [
    'quorum-probe diagnose statefulset/db -n d13-addr --pod-login',
  ]);
  assert.doesNotMatch(JSON.stringify(causes), /No copy|ADDSLOTS/);
  assert.equal(second?.code, 'stale-peer-address');
  assert.match(second.remedy, /CLUSTER MEET/);
});

test('--pod-login is not advised if it has already failed', async (t) => {
  const { causes } = await diagnoseSaved(t, 'redis-shard-lost', (pod) => ({
    ...pod,
    statusGap: { kind: 'wants-credentials', reason: 'no login', isPodLoginMissing: true },
  }));
  assert.equal(causes[0]?.code, 'server-rejects-work');
  assert.doesNotMatch(JSON.stringify(causes), /--pod-login/);
});
