import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPartialPartitionCause } from '../../../../src/cli/diagnose/analyze/causes/network-causes.ts';
import type { NetworkPath } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';

const context = { profile: zookeeper, hasQuorum: true };

function createPath(a: string, b: string, kind: NetworkPath['kind']): NetworkPath {
  const lost = kind === 'one-way' ? { from: a, to: b } : null;
  const evidence = [`${a}: SYN_SENT`];
  return { between: [a, b], kind, lost, otherArrives: false, reason: '', evidence };
}

const WORKING_PATHS = [
  createPath('zk-0', 'zk-1', 'connected'),
  createPath('zk-0', 'zk-2', 'connected'),
];
const BLOCKED_PATH = createPath('zk-1', 'zk-2', 'cut');

test('a partial partition names the pair and the member that reaches both', () => {
  const { causes, paths } = findPartialPartitionCause([...WORKING_PATHS, BLOCKED_PATH], context);
  assert.deepEqual(paths, [BLOCKED_PATH]);
  assert.deepEqual(
    causes.map(({ code, severity, certainty, members, headline }) => [
      ...[code, severity, certainty],
      ...[members, headline],
    ]),
    [
      [
        ...['partial-partition', 'warning', 'confirmed'],
        ['zk-1', 'zk-2'],
        'zk-1 and zk-2 cannot reach each other, but zk-0 can reach them',
      ],
    ],
  );
  const lost = findPartialPartitionCause([...WORKING_PATHS, BLOCKED_PATH], {
    ...context,
    hasQuorum: false,
  });
  assert.equal(lost.causes[0]?.severity, 'critical');
});

test('an absent, half-open or one-way connection is not a partial partition', () => {
  for (const kind of ['not-connected', 'half-open', 'unknown', 'one-way'] as const) {
    const { causes } = findPartialPartitionCause(
      [...WORKING_PATHS, createPath('zk-1', 'zk-2', kind)],
      context,
    );
    assert.deepEqual(causes, [], kind);
  }
});

test('a partition is not partial unless a member reaches both sides', () => {
  assert.deepEqual(
    findPartialPartitionCause([BLOCKED_PATH, ...WORKING_PATHS.slice(1)], context).causes,
    [],
  );
});
