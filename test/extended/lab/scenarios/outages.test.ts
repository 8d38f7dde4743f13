import { test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { assertGaugesMatchWrites } from './shared/outage-states.ts';

const skip = await checkRequirements(NEEDS.sentinel);

test("the sidecars name the reason if Sentinel's clients cannot write", { skip }, async () => {
  process.env['QUORUM_LAB_OUTAGES'] = 'quick';
  await assertGaugesMatchWrites('outages/sentinel-brief');
});
