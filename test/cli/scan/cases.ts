import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { HostReport } from '../../../src/common/model/report.ts';
import { multiHostReportSchema, reportSchema } from '../../../src/common/model/report-schema.ts';
import { dispatchCommand } from '../../../src/dispatch.ts';

/** The expected result of scanning a listing. */
export interface Expectation {
  readonly args: readonly string[];
  readonly why: string;
  /** 0 means ready, 1 not ready and 2 unknown. */
  readonly exit: 0 | 1 | 2;
  /** If set, the input must be rejected with an error that matches this pattern. */
  readonly refused?: string;
  /** Patterns that the JSON output must and must not match. */
  readonly matches?: string;
  readonly doesNotMatch?: string;
  readonly hosts?: readonly HostExpectation[];
}

interface HostExpectation {
  readonly name?: string;
  /** The acceptable roles. */
  readonly role: readonly string[];
  readonly rows: number;
  readonly unread?: number;
  readonly mesh?: string;
  readonly inQuorum?: boolean | null;
  readonly notVerdict?: string;
  readonly findings?: readonly string[];
  readonly mustNot?: readonly string[];
  /** Patterns that the listing's notes must match. */
  readonly notes?: readonly string[];
}

const CASES = fileURLToPath(new URL('../../fixtures/cases/', import.meta.url));

export const caseNames = readdirSync(CASES).sort();

export function readExpectation(name: string): Expectation {
  return JSON.parse(readFileSync(`${CASES}${name}/expect.json`, 'utf8'));
}

export interface ScanResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
}

export function scanInput(path: string, ...argv: readonly string[]): Promise<ScanResult> {
  return scan('--input', path, ...argv);
}

/** Runs the `scan` command in this process, with an unrelated host name. */
export async function scan(...argv: readonly string[]): Promise<ScanResult> {
  const out: string[] = [];
  const error: string[] = [];
  const code = await dispatchCommand(
    ['scan', ...argv],
    {},
    {
      hostname: 'elsewhere',
      hostsFile: () => null,
      readText: () => Promise.reject(new Error('no file is named')),
      stopSignal: () => new Promise(() => {}),
      out: (text) => out.push(text),
      error: (text) => error.push(text),
      colour: false,
    },
  );
  return { code, out: out.join(''), error: error.join('') };
}

/** Parses and validates the report of each host in the JSON output. */
export function parseHostReports(out: string): readonly HostReport[] {
  const parsed: unknown = JSON.parse(out);
  const several = multiHostReportSchema.safeParse(parsed);
  if (several.success) return several.data.hosts;
  const report = reportSchema.parse(parsed);
  return [{ name: report.member.name, report }];
}

/** Scans a case and asserts its expected result. */
export async function checkCase(name: string): Promise<void> {
  const expected = readExpectation(name);
  const { code, out, error } = await scanInput(
    `${CASES}${name}/input.txt`,
    '--json',
    ...expected.args.map((arg) => arg.replace('{case}', `${CASES}${name}`)),
  );
  assert.equal(code, expected.exit, error);
  if (expected.refused !== undefined) {
    assert.equal(out, '');
    assert.match(error, new RegExp(expected.refused));
    return;
  }
  assert.equal(error, '');
  if (expected.matches !== undefined) assert.match(out, new RegExp(expected.matches));
  if (expected.doesNotMatch !== undefined)
    assert.doesNotMatch(out, new RegExp(expected.doesNotMatch));
  const hosts = parseHostReports(out);
  assert.equal(hosts.length, expected.hosts?.length);
  for (const [at, host] of (expected.hosts ?? []).entries()) checkHost(hosts[at], host);
}

function checkHost(host: HostReport | undefined, expected: HostExpectation): void {
  assert.ok(host);
  const { report } = host;
  if (expected.name !== undefined) assert.equal(host.name, expected.name);
  assert.ok(expected.role.includes(report.role), `role ${report.role}`);
  assert.equal(report.scan.rows, expected.rows);
  assert.equal(report.scan.listing?.unread, expected.unread ?? 0);
  if (expected.inQuorum !== undefined) assert.equal(report.inQuorum, expected.inQuorum);
  if (expected.mesh !== undefined) assert.equal(report.mesh.kind, expected.mesh);
  if (expected.notVerdict !== undefined) assert.notEqual(report.verdict, expected.notVerdict);
  const codes: readonly string[] = report.findings.map(({ code }) => code);
  for (const code of expected.findings ?? []) assert.ok(codes.includes(code), `${code} is missing`);
  for (const code of expected.mustNot ?? []) assert.ok(!codes.includes(code), `${code} is there`);
  const notes = report.scan.listing?.notes.join('\n') ?? '';
  for (const note of expected.notes ?? []) assert.match(notes, new RegExp(note));
}
