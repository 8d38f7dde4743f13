import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deriveRedundancy } from '../../../../src/systems/cassandra/status/keyspaces.ts';

for (const [replication, expected] of [
  [
    '{"class": "org.apache.cassandra.locator.SimpleStrategy", "replication_factor": "3"}',
    'replicated',
  ],
  ['{"dc1": "1", "dc2": "1"}', 'replicated'],
  ['{"dc1": "1", "dc2": "0"}', 'unreplicated'],
  ['{"dc1": "2/1"}', 'unreplicated'],
  ['{"class": "EverywhereStrategy"}', undefined],
  ['<html>', undefined],
] as const) {
  test(`a keyspace with the replication ${replication} is ${expected ?? 'unknown'}`, () => {
    const rows = [
      ['system_auth', '{"replication_factor": "1"}'],
      ['system_of_record', replication],
    ];
    assert.equal(
      deriveRedundancy(rows.map((row) => row.map((text) => Buffer.from(text)))),
      expected,
    );
  });
}
