import assert from 'node:assert/strict';
import { test } from 'node:test';
import { admit, fail, listPlainMembers, PLAIN, run } from './fake-admission.ts';
import type { DryRunRequest } from './fake-rollout.ts';

test('the approval of a slow dry run expires while the rollout waits for the members', async () => {
  let count = 0;
  const forward = { ...listPlainMembers()[0]?.forward };
  const healthy = { ...forward };
  const members = listPlainMembers().map((member, at) =>
    at === 0 ? { ...member, forward } : member,
  );
  const answer = ({ delay }: DryRunRequest) => {
    count += 1;
    if (count > 2) return fail('pods "zookeeper-1" is forbidden: a new rule rejects the pod');
    // The first request belongs to the plan.
    if (count === 2) {
      delay(10_000);
      forward[2181] = 'This ZooKeeper instance is not currently serving requests\n';
    }
    return admit(PLAIN);
  };
  const lines: string[] = [];
  const print = (line: string): void => {
    lines.push(line);
    if (line.includes('Waiting:')) Object.assign(forward, healthy);
  };
  const { outcome, evicted } = await run(
    answer,
    { listMembers: () => members, print },
    '--only=zookeeper-1',
  );
  assert.deepEqual([outcome, evicted], ['timeout', []], lines.join('\n'));
  assert.match(lines.at(-1) ?? '', /pod-rejected/);
});
