import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import * as z from 'zod';
import { readMemberReport } from '../../../../src/agent/evidence/peers/peer-report.ts';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import type { MemberReport } from '../../../../src/common/model/evidence.ts';
import { LINK_STATES } from '../../../../src/common/model/link.ts';
import {
  HEALTH_VERDICTS,
  MEMBER_ROLES,
  SCHEMA_VERSION,
} from '../../../../src/common/model/vocabulary.ts';
import {
  createBlankReport,
  createLeaderReport,
  createLookingReport,
} from '../../http/sample-report.ts';

const REPORT: unknown = JSON.parse(JSON.stringify(createLeaderReport()));

function parseValidReport(value: unknown): MemberReport {
  const read = readMemberReport(value);
  assert.ok(read.kind === 'report');
  return read.report;
}

/** Returns a copy of the value in which every object has an additional, unknown field. */
function addUnknownFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(addUnknownFields);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, field]) => [key, addUnknownFields(field)]);
  return { ...Object.fromEntries(entries), addedLater: { by: ['a newer probe'] } };
}

test('only the fields that the ensemble view needs are kept', () => {
  const report = parseValidReport(REPORT);
  assert.deepEqual(report.links.entries[0], { role: 'quorum', peer: 'zk-0.zk', state: 'up' });
  assert.deepEqual(report.peers.entries[0], {
    name: 'zk-0.zk',
    addresses: ['10.96.8.0'],
    reach: 'unknown',
    status: 'linked',
  });
  assert.ok(report.links.isWhole && report.peers.isWhole);
  assert.equal(report.schema, 'same');
  assert.ok(JSON.stringify(report).length < JSON.stringify(REPORT).length / 4);
});

test('a peer reads the same values from a report as the sidecar that wrote it', () => {
  const { links, peers, ...own } = toMemberReport(createLeaderReport());
  const read = parseValidReport(REPORT);
  assert.deepEqual({ ...read, links: [], peers: [] }, { ...own, links: [], peers: [] });
  assert.equal(read.links.entries.length, links.entries.length);
  assert.equal(read.peers.entries.length, peers.entries.length);
});

test('reports from the first release are parsed completely', () => {
  const file = new URL('../../../fixtures/reports/older-release.json', import.meta.url);
  const reports: unknown = JSON.parse(readFileSync(file, 'utf8'));
  assert.ok(Array.isArray(reports) && reports.length === 3);
  const read = reports.map(parseValidReport);
  assert.deepEqual(
    read.map(({ role, inQuorum, ready, verdict, schema }) => [
      ...[role, inQuorum, ready, verdict, schema],
    ]),
    [
      ['learner', true, true, 'healthy', 'same'],
      ['learner', true, true, 'healthy', 'same'],
      ['leader', true, true, 'healthy', 'same'],
    ],
  );
  assert.ok(read.every(({ links, peers }) => links.isWhole && peers.isWhole));
});

test('unknown fields from a newer release are ignored', () => {
  assert.deepEqual(readMemberReport(addUnknownFields(REPORT)), readMemberReport(REPORT));
});

test('a missing or malformed field becomes unknown without affecting the others', () => {
  const UNKNOWN: Partial<Record<string, Partial<MemberReport>>> = {
    at: { at: null },
    member: { member: { name: null, addresses: [] } },
    role: { role: 'unknown' },
    inQuorum: { inQuorum: null },
    ready: { ready: null },
    verdict: { verdict: 'unknown' },
    quorum: { quorum: { size: null, votes: null } },
    mesh: { mesh: null },
    links: { links: { entries: [], isWhole: false } },
    peers: { peers: { entries: [], isWhole: false } },
  };
  for (const key of Object.keys(createLeaderReport())) {
    if (key === 'schemaVersion') continue;
    const expected = { ...parseValidReport(REPORT), ...UNKNOWN[key] };
    if (key === 'ensemble') {
      delete expected.voters;
      delete expected.availableVoters;
    }
    assert.deepEqual(
      parseValidReport({ ...createLeaderReport(), [key]: undefined }),
      expected,
      key,
    );
    assert.deepEqual(parseValidReport({ ...createLeaderReport(), [key]: 17 }), expected, key);
  }
});

test('new enum values become unknown, and an invalid entry marks its list as incomplete', () => {
  const report = parseValidReport({
    ...createLeaderReport(),
    role: 'witness',
    verdict: 'thriving',
    links: [
      { role: 'quorum', peer: 'zk-0.zk', state: 'encrypting' },
      { role: 'quorum', peer: { id: 3 }, state: 'up' },
      { of: 'another shape' },
    ],
    peers: [{ name: 'zk-0.zk', reach: 'a-new-word' }, { id: 3 }],
  });
  assert.equal(report.role, 'unknown');
  assert.equal(report.verdict, 'unknown');
  assert.deepEqual(report.links, {
    entries: [
      { role: 'quorum', peer: 'zk-0.zk', state: 'unknown' },
      { role: 'quorum', peer: null, state: 'up' },
    ],
    isWhole: false,
  });
  assert.deepEqual(report.peers, {
    entries: [{ name: 'zk-0.zk', addresses: [], reach: null }],
    isWhole: false,
  });
});

test('known fields of another schema version are read, but its lists count as incomplete', () => {
  for (const schemaVersion of [0, 2, 9]) {
    const report = parseValidReport({ ...createLeaderReport(), schemaVersion });
    assert.equal(report.schema, 'other');
    assert.equal(report.role, 'leader');
    assert.equal(report.links.entries.length, createLeaderReport().links.length);
    assert.ok(!report.links.isWhole && !report.peers.isWhole);
  }
});

test('a report without known fields is still recognized as a report', () => {
  for (const value of [{ schemaVersion: 2 }, { schemaVersion: 3, standing: { place: 'ahead' } }]) {
    assert.equal(readMemberReport(value).kind, 'not-understood');
  }
});

test('control characters and overlong names are rejected', () => {
  for (const name of ['\u001b[2J', 'a'.repeat(300)]) {
    const report = parseValidReport({
      ...createLeaderReport(),
      peers: [{ name, addresses: [name] }],
    });
    assert.deepEqual(report.peers, { entries: [], isWhole: false });
    assert.equal(parseValidReport({ ...createLeaderReport(), member: { name } }).member.name, null);
  }
});

/** The schema with which the first quorum-probe release validates a peer's report. */
const firstRelease = z.object({
  schemaVersion: z.literal(1),
  member: z.object({ name: z.string(), addresses: z.array(z.string()) }),
  role: z.enum(['leader', 'learner', 'looking', 'standalone', 'absent', 'member', 'unknown']),
  inQuorum: z.boolean().nullable(),
  ready: z.boolean(),
  verdict: z.enum(['healthy', 'degraded', 'broken', 'unknown']),
  quorum: z.object({ size: z.int().nullable(), votes: z.int().nonnegative().nullable() }),
  links: z.array(
    z.object({
      role: z.string(),
      peer: z.string().nullable(),
      state: z.enum(['up', 'connecting', 'stalled', 'closing']),
    }),
  ),
  peers: z.array(z.object({ name: z.string(), addresses: z.array(z.string()) })),
});

test('the first release can parse the reports of this release', () => {
  for (const report of [createLeaderReport(), createLookingReport(), createBlankReport()])
    firstRelease.parse(report);
  // The first release rejects a report with any other enum value, so these lists must not grow.
  assert.deepEqual([...MEMBER_ROLES], firstRelease.shape.role.options);
  assert.deepEqual([...HEALTH_VERDICTS], firstRelease.shape.verdict.options);
  assert.deepEqual([...LINK_STATES], firstRelease.shape.links.element.shape.state.options);
  assert.equal(SCHEMA_VERSION, 1);
});

test('arbitrary JSON is parsed or rejected without throwing', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      assert.equal(readMemberReport(value).kind, 'none');
    }),
  );
});

test('arbitrary field values yield a well-formed report', async () => {
  const anyReport = fc.dictionary(
    fc.constantFrom(...Object.keys(createLeaderReport())),
    fc.oneof(fc.jsonValue(), fc.constantFrom('leader', 'healthy', true, [], [{}])),
  );
  await fc.assert(
    fc.property(anyReport, fc.nat(3), (fields, schemaVersion) => {
      const read = readMemberReport({ ...fields, schemaVersion });
      if (read.kind !== 'report') return assert.equal(read.kind, 'not-understood');
      const { role, links, peers, quorum, schema } = read.report;
      assert.equal(typeof role, 'string');
      assert.equal(schema, schemaVersion === 1 ? 'same' : 'other');
      assert.ok(quorum.votes === null || Number.isSafeInteger(quorum.votes));
      assert.ok(links.entries.every((link) => typeof link.role === 'string'));
      assert.ok(peers.entries.every(({ name }) => typeof name === 'string'));
    }),
  );
});
