import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createCpuMeter } from '../../../src/agent/sockets/timing.ts';

test('CPU time used while the meter is paused is not counted', () => {
  let cpuMs = 100;
  const meter = createCpuMeter(() => cpuMs);
  meter.begin();
  cpuMs += 2;
  meter.end();
  cpuMs += 958;
  meter.begin();
  cpuMs += 3;
  meter.end();
  assert.equal(meter.spentMs(), 5);
});
