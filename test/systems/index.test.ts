import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overridePorts } from '../../src/common/model/profile.ts';
import { PROFILES } from '../../src/systems/index.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';

test('every profile is registered under its own name', () => {
  assert.deepEqual(
    [...PROFILES.keys()],
    [
      'zookeeper',
      'cassandra',
      'clickhouse-keeper',
      'consul',
      'elasticsearch',
      'etcd',
      'galera',
      'hazelcast',
      'kafka-kraft',
      'nats',
      'nifi',
      'opensearch',
      'rabbitmq',
      'redis-cluster',
      'redis-sentinel',
      'vault',
    ],
  );
  for (const [name, profile] of PROFILES) assert.equal(profile.name, name);
});

test('a port override changes only the ports of that role', () => {
  const moved = overridePorts(zookeeper, new Map([['quorum', [2889, 2890]]]));
  assert.deepEqual(
    moved.ports.map(({ ports }) => ports),
    [[2181, 2281], [2889, 2890], [3888]],
  );
  assert.deepEqual(overridePorts(moved, new Map([['quorum', [2888]]])), zookeeper);
});
