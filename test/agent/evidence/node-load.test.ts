import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createNodeLoadReader } from '../../../src/agent/evidence/node-load.ts';

test("the node's load and memory match the kernel's figures", async () => {
  const { load, cpus, availableBytes, memoryBytes } = await createNodeLoadReader()();
  const [total = ''] = /(?<=^MemTotal: +)\d+/m.exec(readFileSync('/proc/meminfo', 'utf8')) ?? [];
  assert.equal(memoryBytes, Number(total) * 1024);
  assert.ok(availableBytes > 0 && availableBytes < memoryBytes, String(availableBytes));
  const processors = readFileSync('/proc/cpuinfo', 'utf8').match(/^processor\b/gm);
  assert.equal(cpus, processors?.length);
  const [minute = ''] = readFileSync('/proc/loadavg', 'utf8').split(' ');
  assert.ok(Math.abs(load - Number(minute)) < 1, `${load} beside ${minute}`);
});
