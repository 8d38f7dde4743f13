/**
 * Stages states of a real ensemble, and compares the sidecars' gauges with the writes of a client.
 *
 * With `QUORUM_LAB_OUTAGES=quick`, an outage is judged by the fault that starts the sidecar's timer, and a
 * harmless state lasts only 20 s. Otherwise each state outlasts the timer. With `paging`, promtool
 * also evaluates the shipped rules on the scrapes of the sidecars without settings.
 * `QUORUM_LAB_WRITES` selects the states by the result of the client's writes.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../../../../src/common/model/report.ts';
import type { FindingCode } from '../../../../../src/common/problems/findings.ts';
import type { OutageReason } from '../../../../../src/common/problems/outage-reasons.ts';
import { startPager } from '../alerts/pager.ts';
import type { Lab, Scenario } from '../types.ts';

type Page = OutageReason | 'quorum-lost' | 'writes-alone' | 'split-brain' | 'split-brain-risk';

/** `some-fail` is an outage of one shard, or of one member's clients. */
export type Writes = 'commit' | 'fail' | 'some-fail';

/** A scenario, and what the client observes in each of its states. */
export type StatesScenario = Scenario & { readonly writes: readonly Writes[] };

export interface State<Ensemble> {
  readonly name: string;
  /** What the client must observe. */
  readonly writes: Writes;
  /** The sidecars must report one of these. An outage without any is on the manual's list of limits. */
  readonly pages?: readonly Page[];
  /** The sidecars must report nothing but `pages`. */
  readonly isOnlyPage?: true;
  /** Sidecars that do not query each other may cause one of these pages instead. */
  readonly pagesWithoutPeers?: readonly Page[];
  readonly finding?: FindingCode;
  /** No sidecar may report one of these at any time during the state. */
  readonly never?: readonly FindingCode[];
  /** Prometheus has never seen the sidecars that `inject` removes. */
  readonly isInstallation?: true;
  /** Says why the pages are checked on the sidecars with the gate's settings, and not on those without any. */
  readonly needsSettings?: string;
  /** Injects the fault. The last state of an ensemble needs no repair. */
  inject(ensemble: Ensemble): Promise<unknown>;
  repair?(ensemble: Ensemble): Promise<unknown>;
}

const IS_QUICK = process.env['QUORUM_LAB_OUTAGES'] === 'quick';
const IS_PAGING = process.env['QUORUM_LAB_OUTAGES'] === 'paging';
const SELECTED_WRITES = process.env['QUORUM_LAB_WRITES'];
const QUIET_SECONDS = IS_QUICK ? 20 : 80;
const DETECTION_TIMEOUT_MS = IS_QUICK ? 90_000 : 150_000;
/** A write can take 5 s to fail, so each member has attempted one within this time. */
const TRUTH_SECONDS = 7;
const MAX_REPORT_AGE_MS = 6_000;

export function defineStates<Ensemble>(
  start: (lab: Lab) => Promise<Ensemble>,
  ...all: readonly State<Ensemble>[]
): StatesScenario {
  const states = all.filter(({ writes }) => writes === (SELECTED_WRITES ?? writes));
  const scenario: Scenario = async (lab) => {
    const ensemble = await start(lab);
    const failures: string[] = [];
    for (const state of states) {
      const probe = state.needsSettings === undefined ? 'default' : 'gated';
      let pager = IS_PAGING && !state.isInstallation ? await startPager(lab, probe) : null;
      const startMs = Date.now();
      await state.inject(ensemble);
      if (IS_PAGING) pager ??= await startPager(lab, probe);
      const noteFailure = (error: unknown): string => {
        failures.push(`${state.name}: ${error}`);
        return `FAILED: ${error}`;
      };
      const pages = [...(state.pages ?? []), ...(state.pagesWithoutPeers ?? [])];
      const results = await Promise.all([
        judgeState(lab, state, startMs).catch(noteFailure),
        ...(pager === null ? [] : [pager.expect(pages).catch(noteFailure)]),
      ]);
      console.log(`${state.name}: ${results.join('; ')}`);
      if (state === states.at(-1)) break;
      await state.repair?.(ensemble);
      // New sidecars have empty timers, so that two states do not count as repeated failures.
      if (state.writes !== 'commit' || state.pages) await restartSidecars(lab);
      await lab.recover();
    }
    assert.deepEqual(failures, []);
  };
  return Object.assign(scenario, { writes: all.map(({ writes }) => writes) });
}

export async function restartSidecars({ samplers }: Lab): Promise<void> {
  for (const { member } of samplers) await member.agent.stop('SIGKILL');
  for (const { member } of samplers) await member.agent.start();
}

async function judgeState<Ensemble>(
  lab: Lab,
  { name, writes, pages = [], finding, never = [], isOnlyPage }: State<Ensemble>,
  startMs: number,
): Promise<string> {
  const isShown = (reports: readonly Report[]): boolean =>
    (pages.length === 0 || listPages(reports, IS_QUICK).some((page) => pages.includes(page))) &&
    (finding === undefined || listFindings(reports).includes(finding));
  if (pages.length === 0) await lab.observe({ label: name, seconds: QUIET_SECONDS });
  const deadlineMs = Date.now() + DETECTION_TIMEOUT_MS;
  while (!isShown(listLatestReports(lab)) && Date.now() < deadlineMs) await sleep(500);
  const seconds = Math.round((Date.now() - startMs) / 1_000);
  const sinceMs = Date.now();
  await lab.observe({ label: name, seconds: TRUTH_SECONDS, rejectsWork: true });
  const reports = listLatestReports(lab);
  const shown = listPages(reports, IS_QUICK);
  const summary = `writes ${describeWrites(lab, sinceMs)}; pages [${shown}]${pages.length > 0 ? ` after ${seconds} s` : ''}; findings [${listFindings(reports)}]`;
  assert.equal(describeWrites(lab, sinceMs), writes, summary);
  assert.ok(isShown(reports), summary);
  const all = lab.samplers.flatMap((one) => one.reports.gated.filter(({ atMs }) => atMs > startMs));
  const everFound = listFindings(all.map(({ value }) => value));
  assert.deepEqual(
    everFound.filter((code) => never.includes(code)),
    [],
    summary,
  );
  if (isOnlyPage) assert.deepEqual(shown, pages, summary);
  if (pages.length > 0) return summary;
  const everFailing = all.flatMap(({ value }) => value.quorum.writesFailing ?? []);
  assert.deepEqual([...new Set([...shown, ...everFailing])], [], summary);
  return summary;
}

function listLatestReports({ samplers }: Lab): Report[] {
  return samplers.flatMap(({ reports }) => {
    const latest = reports.gated.at(-1);
    return latest !== undefined && Date.now() - latest.atMs < MAX_REPORT_AGE_MS ? latest.value : [];
  });
}

function listFindings(reports: readonly Report[]): FindingCode[] {
  const problems = reports.flatMap(({ findings }) =>
    findings.filter((one) => one.severity !== 'info'),
  );
  return [...new Set(problems.map(({ code }) => code))];
}

/** Combines the members' gauges as the paging rules do. */
function listPages(reports: readonly Report[], skipsTimers: boolean): Page[] {
  const reasons = reports.flatMap(
    ({ quorum }) => (skipsTimers ? quorum.writesBlockedBy : quorum.writesFailing) ?? [],
  );
  const isLost = reports.some(({ quorum, inQuorum, role }) =>
    skipsTimers ? inQuorum === false && role !== 'absent' && reasons.length === 0 : quorum.lost,
  );
  const lostPage: Page = listFindings(reports).includes('accepts-writes-alone')
    ? 'writes-alone'
    : 'quorum-lost';
  const hasWriters = reports.filter(({ quorum }) => quorum.primary).length > 1;
  return [
    ...new Set(reasons),
    ...(isLost && reports.every(({ inQuorum }) => inQuorum !== true) ? [lostPage] : []),
    ...(listFindings(reports).includes('split-brain-risk') ? ['split-brain-risk' as const] : []),
    ...(hasWriters ? ['split-brain' as const] : []),
  ];
}

/** Ignores the pods that are gone, because clients would not use them. */
function describeWrites({ samplers }: Lab, sinceMs: number): Writes {
  const commits = samplers
    .filter(({ member }) => member.server.pid !== null || member.agent.pid !== null)
    .map(({ writes }) => writes.some(({ atMs, value }) => atMs >= sinceMs && value !== false));
  if (!commits.includes(true)) return 'fail';
  return commits.includes(false) ? 'some-fail' : 'commit';
}
