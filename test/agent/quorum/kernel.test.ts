import assert from 'node:assert/strict';
import { test } from 'node:test';
import { detectKernel } from '../../../src/common/model/socket.ts';
import { listCodes, scanOnce } from './scans.ts';
import { LEARNER } from './zookeeper-rows.ts';

test('gVisor is detected by its name or its fixed build date', () => {
  const ofLinux = 'Linux version 6.18.44 (gcc 14.2.0) #1 SMP PREEMPT_DYNAMIC Mon Nov 9 2026';
  assert.equal(detectKernel(ofLinux), 'linux');
  assert.equal(detectKernel('Linux version 4.4.0 #1 SMP Sun Jan 10 15:06:54 PST 2016'), 'gvisor');
  assert.equal(
    detectKernel('Linux version 4.19.0-gvisor #1 SMP Sun Jan 10 15:06:54 PST 2016'),
    'gvisor',
  );
  assert.equal(detectKernel(''), 'unknown');
});

test('the queues check is unknown if the kernel reports no queues', () => {
  const report = scanOnce(LEARNER, {}, { kernel: 'gvisor' });
  const queues = report.checks.find(({ name }) => name === 'queues');
  assert.equal(queues?.status, 'unknown');
  assert.match(queues?.reason ?? '', /^gVisor does not report socket queues or TCP timers/);
  assert.deepEqual([report.role, report.ready], ['learner', true]);
  const onLinux = scanOnce(LEARNER).checks.find(({ name }) => name === 'queues');
  assert.equal(onLinux?.status, 'pass');
});

test('keepalive is not reported as off if the kernel reports no timers', () => {
  assert.ok(listCodes(scanOnce(LEARNER)).includes('keepalive-off'));
  assert.ok(!listCodes(scanOnce(LEARNER, {}, { kernel: 'gvisor' })).includes('keepalive-off'));
});
