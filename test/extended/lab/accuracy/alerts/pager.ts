/**
 * Checks the pages of a state by replaying the sidecars' real scrapes in promtool while the state lasts.
 * An outage can therefore end as soon as its alert fires, without waiting for Alertmanager's `group_wait`.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { GROUP_WAIT_SECONDS } from '../../../../deploy/paging/score.ts';
import { eventually } from '../../../../support/eventually.ts';
import { assertWithin } from '../../../../support/timing.ts';
import type { Sample } from '../score.ts';
import type { Lab, ProbeName } from '../types.ts';
import type { Recording, Scrape } from './recording.ts';
import { EVALUATION_SECONDS, type FiringAlert, replayRecording } from './replay.ts';

/** A page must arrive within two minutes plus Alertmanager's `group_wait`. */
const PAGE_LIMIT_MS = 150_000;
/** The test waits longer than the limit, so that it can tell a late page from a missing one. */
const PAGE_TIMEOUT_MS = 240_000;
const SCRAPE_TIMEOUT_MS = 60_000;
const EVALUATION_MS = EVALUATION_SECONDS * 1000;

/** Every page names its ensemble and the command that diagnoses it. */
export const DESCRIPTION = /lab\/db.*diagnose statefulset\/db -n lab/;

/** All other outages are reasons of QuorumWritesFailing. */
const ALERT_BY_OUTAGE: Readonly<Record<string, string>> = {
  'quorum-lost': 'QuorumLost no-majority',
  'split-brain-risk': 'QuorumSplitBrainRisk split-brain-risk',
  'writes-alone': 'QuorumLost accepts-writes-alone',
  'split-brain': 'QuorumTwoLeaders two-primaries',
};

export interface Pager {
  /**
   * Asserts that one page reports one of the `outages`, or that nothing pages if there are none. Call it
   * right after injecting the fault. Returns a summary.
   */
  expect(outages: readonly string[]): Promise<string>;
}

/** Waits for a new scrape of every running sidecar. The rules see nothing that happened before it. */
export async function startPager(lab: Lab, probe: ProbeName): Promise<Pager> {
  const calledMs = Date.now();
  await eventually({
    what: 'every running sidecar is scraped',
    withinMs: SCRAPE_TIMEOUT_MS,
    check: () =>
      listTargets(lab, probe).every(({ member, scrapes }) => {
        const latest = scrapes.at(-1);
        const state = member.agent.pid === null ? 'absent' : 'up';
        return latest !== undefined && latest.atMs >= calledMs && latest.value.state === state;
      }) || null,
  });
  const watchedMs = Date.now();
  return {
    async expect(outages) {
      const faultMs = Date.now();
      // On average, a fault waits for half an interval until Prometheus evaluates the rules.
      const firstMs = faultMs + EVALUATION_MS / 2;
      const startMs = firstMs - Math.ceil((firstMs - watchedMs) / EVALUATION_MS) * EVALUATION_MS;
      const deadlineMs = faultMs + (outages.length > 0 ? PAGE_TIMEOUT_MS : PAGE_LIMIT_MS);
      let alerts: FiringAlert[] = [];
      for (let endMs = firstMs; endMs <= deadlineMs; endMs += EVALUATION_MS) {
        // A replay covers all earlier evaluations, so a harmless state needs only the last one.
        if (outages.length === 0 && endMs + EVALUATION_MS <= deadlineMs) continue;
        await sleep(Math.max(0, endMs - Date.now()));
        alerts = await replayRecording(
          buildRecording(listTargets(lab, probe), watchedMs, startMs, endMs),
        );
        if (alerts.some((alert) => reportsOutage(alert, outages))) break;
      }
      if (outages.length > 0) return assertOnePage(alerts, outages, faultMs);
      assert.deepEqual(alerts.map(formatAlert), []);
      return 'no page';
    },
  };
}

function listTargets({ samplers }: Lab, probe: ProbeName) {
  return samplers.map(({ member, writes, scrapes, defaultScrapes }) => ({
    member,
    writes,
    scrapes: probe === 'gated' ? scrapes.sidecar : defaultScrapes,
  }));
}

function buildRecording(
  targets: ReturnType<typeof listTargets>,
  watchedMs: number,
  startMs: number,
  endMs: number,
): Recording {
  const members = targets.map(({ member, writes, scrapes }) => {
    const sidecar = selectScrapes(scrapes, watchedMs, startMs);
    return { pod: member.pod.name, writes, scrapes: { sidecar, server: [] } };
  });
  // The profile becomes the label `ensemble`.
  return { profile: 'db', startMs, endMs, members };
}

/**
 * The scrape of `watchedMs` also stands for the time since `startMs`, which may belong to the previous state.
 * The scrape of a member that is out of the quorum keeps its time, because the rules would otherwise see
 * that fault before the sidecar has started its own timer.
 */
export function selectScrapes(
  scrapes: readonly Sample<Scrape>[],
  watchedMs: number,
  startMs: number,
): Sample<Scrape>[] {
  const later = scrapes.filter(({ atMs }) => atMs > watchedMs);
  const first = scrapes.findLast(({ atMs }) => atMs <= watchedMs);
  if (first === undefined) return later;
  const isOut = first.value.state === 'up' && /^quorum_probe_in_quorum 0$/m.test(first.value.body);
  return [isOut ? first : { ...first, atMs: startMs }, ...later];
}

function formatAlert({ name, reason }: FiringAlert): string {
  return `${name} ${reason}`;
}

function reportsOutage(alert: FiringAlert, outages: readonly string[]): boolean {
  return outages.some(
    (name) => formatAlert(alert) === (ALERT_BY_OUTAGE[name] ?? `QuorumWritesFailing ${name}`),
  );
}

/**
 * Alertmanager sends one page for the alerts of one name that begin to fire together. An inhibited alert
 * counts as a page here too.
 */
export function assertOnePage(
  alerts: readonly FiringAlert[],
  outages: readonly string[],
  faultMs: number,
): string {
  const expected = alerts.find((alert) => reportsOutage(alert, outages));
  const pages = new Set(alerts.map(({ name, sinceMs }) => `${name} ${sinceMs}`));
  // Writers that have no quorum also fire QuorumLost, which has its own notification.
  const maxPages = outages.includes('split-brain') ? 2 : 1;
  const fired = alerts.map(formatAlert).join(', ');
  assert.ok(expected && pages.size <= maxPages, `the alerts were: ${fired}`);
  for (const { description } of alerts) assert.match(description, DESCRIPTION);
  const delayMs = expected.sinceMs + GROUP_WAIT_SECONDS * 1000 - faultMs;
  assertWithin(delayMs, PAGE_LIMIT_MS, `the page with ${formatAlert(expected)}`);
  return `a page after ${Math.round(delayMs / 1000)} s, with ${fired}`;
}
