import { test } from 'node:test';
import { OUTAGES } from '../accuracy/outages/systems.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { assertGaugesMatchWrites } from './shared/outage-states.ts';

const skip = await checkRequirements(OUTAGES.requirements);

test('each outage of Redis, etcd and ZooKeeper sets a gauge, and no harmless state does', {
  skip,
}, async () => {
  await assertGaugesMatchWrites(OUTAGES.name);
});
