import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROFILES } from '../../../src/systems/index.ts';
import { createEvaluator, findExcessGrowth } from '../../extended/hostile/evaluation.ts';
import { SOCKET_FLOODS, type SocketFlood } from '../../extended/hostile/socket-floods.ts';

function createManySockets(name: string): SocketFlood {
  const found = SOCKET_FLOODS.find((one) => one.name === name);
  assert.ok(found, name);
  return found;
}

function profile(name: string) {
  const found = PROFILES.get(name);
  assert.ok(found, name);
  return found;
}

test('the cost grows linearly with 2,000 connections to one address', () => {
  assert.equal(
    findExcessGrowth(profile('kafka-kraft'), createManySockets('out to one peer'), 2_048),
    null,
  );
});

test('the cost grows linearly with links to thousands of members', () => {
  const given = { membership: 'thousands' } as const;
  assert.equal(
    findExcessGrowth(profile('etcd'), createManySockets('in from all addresses'), 2_048, given),
    null,
  );
});

test('the cost grows linearly with stalled links', () => {
  const waiting = createManySockets('doubtful out to all addresses');
  assert.equal(findExcessGrowth(profile('cassandra'), waiting, 2_048), null);
});

for (const name of PROFILES.keys()) {
  test(`${name}: the size of the report is bounded`, () => {
    for (const one of SOCKET_FLOODS.filter(({ name }) =>
      /all addresses|listeners|in turn/.test(name),
    )) {
      const judging = createEvaluator(profile(name), one, 1_024, { knowsPod: false });
      judging.once();
      const text = JSON.stringify(judging.once());
      assert.ok(text.length < 100_000, `${one.name}: ${text.length} characters`);
    }
  });
}
