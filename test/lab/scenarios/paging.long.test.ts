import { test } from 'node:test';
import { skipWithout } from '../../support/tools.ts';
import { OUTAGES } from '../accuracy/outages/systems.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { assertGaugesMatchWrites } from './shared/outage-states.ts';

const skip =
  (await checkRequirements(OUTAGES.requirements)) ||
  skipWithout('prometheus') ||
  skipWithout('prometheus-alertmanager');

test('each outage that sets a gauge sends one page with its reason, and no other state pages', {
  skip,
}, async () => {
  process.env['QUORUM_LAB_OUTAGES'] = 'paging';
  await assertGaugesMatchWrites(OUTAGES.name);
});
