import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  buildSocketPriorityFilter,
  STATE_BEFORE_FIRST_SCAN,
} from '../../../src/agent/quorum/state.ts';
import { published } from './observation.ts';
import { listByName } from './scans.ts';

test('connections with members are prioritized only after every member has an address', () => {
  const settings = { ensemble: listByName('zk-0', 'zk-1'), serverUids: [] };
  const first = published(0, '10.0.0.1');
  const some = buildSocketPriorityFilter(
    settings,
    new Map([['zk-0', first]]),
    STATE_BEFORE_FIRST_SCAN,
  );
  assert.equal(some.isMember, null);
  const all = new Map([
    ['zk-0', first],
    ['zk-1', published(0, '10.0.0.2')],
  ]);
  const { isMember } = buildSocketPriorityFilter(settings, all, STATE_BEFORE_FIRST_SCAN);
  assert.deepEqual([isMember?.('10.0.0.2'), isMember?.('10.0.0.3')], [true, false]);
});
