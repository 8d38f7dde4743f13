import { test } from 'node:test';
import { FETCHED_OUTAGES } from '../accuracy/outages/systems.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { assertGaugesMatchWrites } from './shared/outage-states.ts';

const skip = await checkRequirements(FETCHED_OUTAGES.requirements);

test('each outage of Elasticsearch and Cassandra sets a gauge or has a warning', {
  skip,
}, async () => {
  await assertGaugesMatchWrites(FETCHED_OUTAGES.name);
});
