import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Ajv2020 } from 'ajv/dist/2020.js';
import * as z from 'zod';
import { buildFailedScanReport } from '../../../src/agent/report/failed-scan.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { reportSchema, toPublishedJsonSchema } from '../../../src/common/model/report-schema.ts';
import { CAPTURES } from '../../support/captures.ts';
import { PEERS, POD } from '../connections/rows.ts';
import { observe } from '../quorum/observation.ts';
import { AGENT, scanCapture } from '../quorum/scans.ts';

const MEMBERS = [POD, ...PEERS];

const schema = z.toJSONSchema(reportSchema);
const validate = new Ajv2020({ allErrors: true, formats: { 'date-time': isInstant } }).compile(
  schema,
);

function isInstant(text: string): boolean {
  return !Number.isNaN(Date.parse(text)) && new Date(text).toISOString() === text;
}

/** Asserts that the report matches the schema after it is serialized as JSON. */
function assertValid(report: Report, which: string): void {
  const received: unknown = JSON.parse(JSON.stringify(report));
  assert.ok(validate(received), `${which}: ${JSON.stringify(validate.errors)}`);
}

test('the report of every capture matches the JSON Schema', async () => {
  const lines = readFileSync(
    new URL('../../fixtures/zookeeper/expect.tsv', import.meta.url),
    'utf8',
  )
    .trim()
    .split('\n');
  for (const line of lines) {
    const [scenario = '', moment = '', pod = ''] = line.split('\t');
    const root = `${CAPTURES}/zookeeper/${scenario}/${moment}/${pod}`;
    const report = await scanCapture(root, MEMBERS[Number(pod)] ?? '');
    assertValid(report, `${scenario} ${moment} ${pod}`);
  }
});

test('the report of a failed scan matches the JSON Schema', () => {
  assertValid(buildFailedScanReport(observe([]), AGENT), 'before the first look');
});

test('the published schema accepts additions of later releases', () => {
  const published = new Ajv2020({ formats: { 'date-time': isInstant } }).compile(
    Object(toPublishedJsonSchema(reportSchema)),
  );
  const report = buildFailedScanReport(observe([]), AGENT);
  const later = { ...report.quorum, weight: 1 };
  assert.equal(published({ ...report, extra: 1, role: 'witness', quorum: later }), true);
  assert.equal(published({ ...report, role: 1 }), false);
  const { verdict: _, ...less } = report;
  assert.equal(published(less), false);
});

test('the schema rejects invalid reports', () => {
  const report = buildFailedScanReport(observe([]), AGENT);
  for (const wrong of [
    {},
    { ...report, verdict: 'fine' },
    { ...report, extra: 1 },
    { ...report, quorum: { ...report.quorum, votes: -1 } },
    { ...report, at: 'yesterday' },
  ]) {
    assert.equal(validate(wrong), false);
  }
});
