import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { RECORD_ANNOTATION } from '../../../../src/cli/rollout/record.ts';
import { listens } from '../../../agent/connections/rows.ts';
import { serveResponses } from '../../../agent/evidence/server/fake-servers.ts';
import { fileText } from '../../../agent/sockets/kernel-text.ts';
import {
  answerWith,
  editReplies,
  type Fault,
  SENTINEL_CONTAINER,
  serveSentinels,
} from '../../../systems/redis-sentinel/fake-sentinels.ts';
import { type FakeMember, runRollout, writeProcFolder } from '../fake-rollout.ts';

const MASTER_ONLY = ['--failover', '--only=zookeeper-0'];
const LAG = editReplies(/offset=14/, 'offset=7');

async function rollOut(
  t: TestContext,
  args: readonly string[],
  fault?: Fault,
  editMember = (member: FakeMember) => member,
) {
  const { changes, createMembers } = await serveSentinels(t, fault);
  const members = createMembers().map(editMember);
  const lines: string[] = [];
  const annotations: Record<string, string | null> = {};
  const result = await runRollout(
    { listMembers: () => members, annotations, print: (line) => lines.push(line) },
    args,
  );
  return { ...result, changes, annotations, output: lines.join('\n') };
}

for (const args of [['--failover'], ['--failover', '--dry-run'], [], ['--may-stop=zookeeper-0']]) {
  test(`${['rollout', ...args].join(' ')} names a lasting obstacle before any eviction, and prints no command`, async (t) => {
    const { evicted, changes, output } = await rollOut(
      t,
      args,
      editReplies(/priority:100/, 'priority:0'),
    );
    assert.deepEqual([evicted, changes], [[], []]);
    assert.match(output, /^Error: .*replica-priority 0.*$/);
  });
}

test('rollout replaces the replicas alone although no failover is possible', async (t) => {
  const { outcome } = await rollOut(
    t,
    ['--failover', '--only=zookeeper-1'],
    editReplies(/priority:100/, 'priority:0'),
  );
  assert.equal(outcome, 'complete');
});

test('rollout prints the failover command for a login that may only read', async (t) => {
  const { output } = await rollOut(
    t,
    ['--may-stop=zookeeper-0'],
    answerWith(/^(?:ACL|CLIENT|REPLICAOF)/, '-NOPERM'),
  );
  assert.match(output, /SENTINEL FAILOVER main/);
});

test('rollout waits for a lagging replica without using up its attempts', async (t) => {
  let checks = 0;
  const { outcome, output } = await rollOut(t, MASTER_ONLY, (command, execute, at) => {
    if (command === 'INFO') checks += 1;
    return checks <= 5 ? LAG(command, execute, at) : execute();
  });
  assert.equal(outcome, 'complete', output);
  assert.match(output, /Warning: .*lags.*Waiting: .*lags.*Moved.*Evicted/s);
});

test('rollout names a lasting lag, pauses nothing, and withdraws its announcement', async (t) => {
  const { output, changes, annotations } = await rollOut(t, MASTER_ONLY, LAG);
  assert.match(output, /timed out.*lags/);
  assert.deepEqual([changes, annotations[RECORD_ANNOTATION]], [[], null]);
});

test('rollout withdraws its announcement after a failed failover', async (t) => {
  const { output, annotations } = await rollOut(
    t,
    ['--failover'],
    answerWith(/^SENTINEL FAILOVER main/, '-ERR'),
  );
  assert.match(output, /cannot move the primary role/);
  assert.match(annotations[RECORD_ANNOTATION] ?? '', /"evicting":""/);
});

for (const [name, isMoved] of [
  ['election', false],
  ['handover', true],
] as const) {
  test(`a failover ${isMoved ? 'starts' : 'does not start'} if the sidecar fails the check ${name}`, async (t) => {
    const checks = [{ name, result: 'failed', reason: 'it sees a fault' }];
    const port = await serveResponses(t, {
      '/stop-allowed': `503 ${JSON.stringify({ result: 'held', reason: 'it sees a fault', checks })}`,
    });
    const sidecar = {
      name: 'quorum-probe',
      image: 'quorum-probe',
      ports: [{ containerPort: 4888 }],
    };
    const { changes, output } = await rollOut(t, MASTER_ONLY, undefined, (member) => ({
      ...member,
      spec: { containers: [SENTINEL_CONTAINER, sidecar] },
      forward: { ...member.forward, 4888: { port } },
    }));
    assert.match(output, /objects, because it sees a fault/);
    assert.equal(changes.length > 0, isMoved, output);
  });
}

function keepOnlyRedis(t: TestContext, image: string): (member: FakeMember) => FakeMember {
  return (member) => ({
    ...member,
    reads: [writeProcFolder(t, [fileText([listens('*:6379')]), fileText([])])],
    spec: { containers: [{ name: 'server', image }] },
    forward: { 6379: member.forward?.[6379] ?? null },
  });
}

test('rollout names the layout of Redis in a StatefulSet of its own without --profile', async (t) => {
  await assert.rejects(
    rollOut(t, ['--failover'], undefined, keepOnlyRedis(t, 'redis:7')),
    /data servers in a StatefulSet of their own are not supported/,
  );
});

for (const [image, isSeparate] of [
  ['redis:7', true],
  [SENTINEL_CONTAINER.image, false],
] as const) {
  test(`rollout ${isSeparate ? 'refuses Redis in a StatefulSet of its own' : 'does not mistake crashed sentinels for absent ones'}`, async (t) => {
    const { output } = await rollOut(
      t,
      ['--failover', '--dry-run', '--profile=redis-sentinel'],
      undefined,
      keepOnlyRedis(t, image),
    );
    assert.equal(/^Error: refusing.*StatefulSet of their own/.test(output), isSeparate, output);
  });
}
