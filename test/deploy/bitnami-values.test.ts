// Bitnami's chart defaults to Parallel and RollingUpdate, so each values file must replace one of them.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { deployFolder } from './render.ts';

function readValues(name: string): Record<string, unknown> {
  const text = readFileSync(join(deployFolder, 'helm', name), 'utf8');
  return z.record(z.string(), z.unknown()).parse(parse(text));
}

test("the monitoring values set OnDelete and remove the chart's rollingUpdate", () => {
  const values = readValues('zookeeper-values.yaml');
  assert.deepEqual(values['updateStrategy'], { type: 'OnDelete', rollingUpdate: null });
  // The field is immutable, so a value would make the upgrade of an existing release fail.
  assert.equal(values['podManagementPolicy'], undefined);
});

test("the gate values set OrderedReady, and gate the server's container by port number", () => {
  const values = readValues('zookeeper-gate-values.yaml');
  assert.equal(values['podManagementPolicy'], 'OrderedReady');
  // The kubelet resolves a port name only among the ports of the probed container.
  const { httpGet } = z.object({ httpGet: z.unknown() }).parse(values['customReadinessProbe']);
  assert.deepEqual(httpGet, { path: '/readyz', port: 4888 });
});
