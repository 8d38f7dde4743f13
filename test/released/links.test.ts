import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { readAnchors } from '../deploy/runbook.ts';
import { RECORDS } from './records.ts';

const LINKS = z
  .record(z.string(), z.array(z.string()))
  .parse(parse(readFileSync(join(import.meta.dirname, 'links.yaml'), 'utf8')));

function isBroken(link: string): boolean {
  const [page = '', anchor] = link.split('#');
  if (!existsSync(join('deploy', page))) return true;
  return anchor !== undefined && !readAnchors(page).includes(anchor);
}

for (const commit of RECORDS.keys()) {
  test(`every page and section that ${commit} names exists`, () => {
    const links = LINKS[commit] ?? [];
    assert.ok(links.length > 0, 'run node --import tsx test/released/record-links.ts');
    assert.deepEqual(links.filter(isBroken), []);
  });
}

test('the sections that have moved to the changelog keep their anchors', () => {
  const moved = ['MONITORING.md#older-sidecars', 'REFERENCE.md#older-images'];
  assert.deepEqual(moved.filter(isBroken), []);
});
