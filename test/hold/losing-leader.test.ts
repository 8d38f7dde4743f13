import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isLosingLeader } from '../../src/hold/stop-observer.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { simulate } from '../agent/quorum/simulated-ensemble.ts';

const evaluateMember = simulate({ conditions: ['healthy', 'healthy', 'healthy'] });

function assessWithStalledLink(member: number, role: 'quorum' | 'election'): boolean {
  const { report } = evaluateMember(member);
  const [link] = report.links;
  assert.ok(link);
  const links = [
    ...report.links.filter((one) => one.role !== role),
    { ...link, role, state: 'stalled' as const },
  ];
  return isLosingLeader({ ...report, links }, zookeeper);
}

test('a follower is losing its leader only if the connection on the quorum port is stalled', () => {
  assert.equal(assessWithStalledLink(1, 'quorum'), true);
  assert.equal(assessWithStalledLink(1, 'election'), false);
  assert.equal(isLosingLeader(evaluateMember(1).report, zookeeper), false);
});

test('a leader with a stalled follower is not losing a leader', () => {
  assert.equal(assessWithStalledLink(0, 'quorum'), false);
});
