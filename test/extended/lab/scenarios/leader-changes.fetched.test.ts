/**
 * Replays ordinary changes of the writer and true split brains in real time to Prometheus 2, Prometheus 3
 * and vmalert, at several scrape intervals. Only a real store shows when the series of a replaced pod go stale.
 *
 * If QUORUM_LAB_EARLIER_RULES names the rule file of another release, each store evaluates those rules on the
 * same samples, and the tables include their results.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildRuleFile, type RuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import { defineOutage, delayHistory, LOST } from '../../../deploy/paging/history.ts';
import {
  COMPARING_PAGES,
  type LeaderChange,
  listLeaderChanges,
} from '../../../deploy/paging/leader-changes.ts';
import { createRandom } from '../../../deploy/paging/random.ts';
import {
  POLL_SECONDS,
  type Poll,
  pollAlerts,
  type Scraping,
  serveHistories,
} from '../../../deploy/paging/replay.ts';
import { GROUP_WAIT_SECONDS, readPagingRules } from '../../../deploy/paging/score.ts';
import { type Prometheus, startPrometheus } from '../../../support/prometheus.ts';
import { TimingError } from '../../../support/timing.ts';
import { isInstalled, skipWithout } from '../../../support/tools.ts';
import { markdown } from '../../bench/table.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { buildPrometheus3 } from '../systems/prometheus/prometheus-3.ts';
import {
  buildVictoriaMetrics,
  startVictoriaMetrics,
} from '../systems/victoriametrics/victoriametrics.ts';

const REPLAY_SECONDS = 720;
const HARMLESS_REPEATS = 5;
const SPLIT_BRAIN_REPEATS = 3;
const LOST_QUORUMS = 7;
/** These groups have the pages and their records. The others would only cost time. */
const GROUPS = /\.(?:replicas|outage|ensemble)$/;
/** A store that is this slow to answer also misses scrapes and evaluations. */
const MAX_POLL_GAP_SECONDS = 25;
const EARLIER_RULES = process.env['QUORUM_LAB_EARLIER_RULES'];
/** The alerts and records of the earlier rules have this prefix. */
const EARLIER = 'Earlier';

const SCRAPINGS: Readonly<Record<string, Scraping>> = {
  'Every 15 s': { intervalSeconds: 15 },
  'Every 30 s': { intervalSeconds: 30 },
  'Every 60 s': { intervalSeconds: 60 },
  'Every 30 s, and a quarter fail': { intervalSeconds: 30, failedPercent: 25 },
};

interface Trial extends LeaderChange {
  readonly scraping: Scraping;
}

interface Outcome {
  readonly trial: Trial;
  /** The time at which each page first fired, from the start of the outage or else of the replay. */
  readonly delaysSeconds: ReadonlyMap<unknown, number>;
}

const skip =
  skipWithout('prometheus') ||
  (await checkRequirements([
    { name: 'go (package golang-go)', met: async () => isInstalled('go') },
  ]));

test('real stores tell a change of the writer from a split brain', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-leaders-'));
  const program = await buildPrometheus3(folder);
  await buildVictoriaMetrics(folder);
  const trials = Object.values(SCRAPINGS).flatMap(listTrials);
  const replay = await serveHistories(trials, join(folder, 'targets.json'));
  const groups = buildRuleFile(DEFAULT_SETTINGS).groups.filter(({ name }) => GROUPS.test(name));
  const configuration = {
    rules: { groups: [...groups, ...readEarlierGroups()] },
    global: { scrape_interval: '15s' },
    scrape_configs: replay.scrapeConfigs,
  };
  const stacks: [string, Prometheus & { stop(): Promise<void> }][] = [];
  t.after(async () => {
    await Promise.all(stacks.map(([, stack]) => stack.stop()));
    replay.stop();
    rmSync(folder, { recursive: true });
  });
  stacks.push(['Prometheus 2', await startPrometheus(configuration)]);
  stacks.push(['Prometheus 3', await startPrometheus({ ...configuration, program })]);
  stacks.push(['vmalert', await startVictoriaMetrics(configuration, folder)]);
  replay.start();
  const names = COMPARING_PAGES.flatMap((name) => [name, `${EARLIER}${name}`]);
  const polls = await Promise.all(
    stacks.map(([, stack]) => pollAlerts(stack, replay, names, REPLAY_SECONDS)),
  );

  for (const [index, [name]] of stacks.entries()) {
    const read = (prefix: string): Outcome[] => readOutcomes(trials, polls[index] ?? [], prefix);
    const outcomes = read('');
    t.diagnostic(`${name}, shipped rules:\n${formatOutcomes(outcomes)}`);
    if (EARLIER_RULES) t.diagnostic(`${name}, ${EARLIER_RULES}:\n${formatOutcomes(read(EARLIER))}`);
    await t.test(`${name} keeps up with the replay`, () => assertKeptUp(name, polls[index] ?? []));
    await t.test(`${name} sends no page for a change of the writer`, () => {
      assert.deepEqual(outcomes.filter(isFalsePage).map(describeOutcome), []);
    });
    await t.test(`${name} pages for each split brain and each lost quorum`, () => {
      assert.deepEqual(outcomes.filter(isMissed).map(describeOutcome), []);
    });
    await t.test(`${name} shows a split brain soon after its lost quorum at the latest`, () => {
      assert.deepEqual(outcomes.filter(isLate).map(describeOutcome), []);
    });
  }
});

/** The lost quorums give the delay with which that of a split brain is compared. */
function listTrials(scraping: Scraping): Trial[] {
  const kind = 'a lost quorum';
  const lostQuorums = Array.from({ length: LOST_QUORUMS }, (_, seed) => ({
    kind,
    ...defineOutage(`${kind} ${seed}`, [[420, LOST]]),
  }));
  return [...listLeaderChanges(HARMLESS_REPEATS, SPLIT_BRAIN_REPEATS), ...lostQuorums]
    .map((history) => delayHistory(history, createRandom(history.name).between(0, 59)))
    .map((history) => ({ ...history, scraping }));
}

function readEarlierGroups(): RuleFile['groups'] {
  if (!EARLIER_RULES) return [];
  const rename = (text: string): string => text.replace(/\b\w+:\w+:\w+/g, `${EARLIER}_$&`);
  const rules = readPagingRules(EARLIER_RULES, COMPARING_PAGES).map(
    ({ record, alert, expr, labels, for: delay = '0s' }) =>
      record === undefined
        ? {
            alert: `${EARLIER}${alert}`,
            expr: rename(expr),
            for: delay,
            labels: { ...labels, severity: 'critical' },
            annotations: {},
          }
        : { record: rename(record), expr: rename(expr) },
  );
  return [{ name: EARLIER, interval: '30s', rules }];
}

function assertKeptUp(name: string, polls: readonly Poll[]): void {
  const gapSeconds = Math.max(
    ...polls.map(({ atSeconds }, index) => atSeconds - (polls[index - 1]?.atSeconds ?? 0)),
  );
  if (gapSeconds > MAX_POLL_GAP_SECONDS)
    throw new TimingError(
      `${name} did not answer for ${gapSeconds} s: run this file on an idle machine`,
    );
}

/** Each trial has its index as its namespace. */
function readOutcomes(trials: readonly Trial[], polls: readonly Poll[], prefix: string): Outcome[] {
  return trials.map((trial, namespace) => {
    const delays = COMPARING_PAGES.flatMap((name): [unknown, number][] => {
      const first = polls.find(({ alerts }) =>
        alerts.some(
          ({ labels }) =>
            labels['namespace'] === `${namespace}` && labels['alertname'] === `${prefix}${name}`,
        ),
      );
      return first ? [[name, first.atSeconds - (trial.outage?.startSeconds ?? 0)]] : [];
    });
    return { trial, delaysSeconds: new Map(delays) };
  });
}

/** The manual names the limit that an election can look like a lost quorum beside failed scrapes. */
function isFalsePage({ trial: { outage, scraping }, delaysSeconds }: Outcome): boolean {
  const seesElections = scraping.failedPercent === undefined;
  return [...delaysSeconds].some(
    ([page, seconds]) =>
      (outage === undefined || seconds < 0) && (seesElections || page !== 'QuorumLost'),
  );
}

function findExpectedDelaySeconds({ trial, delaysSeconds }: Outcome): number | undefined {
  return delaysSeconds.get(trial.isSplitBrain ? 'QuorumTwoLeaders' : 'QuorumLost');
}

function isMissed(outcome: Outcome): boolean {
  return outcome.trial.outage !== undefined && findExpectedDelaySeconds(outcome) === undefined;
}

/** Returns how long QuorumTwoLeaders fired after QuorumLost of the same ensemble, or NaN unless both fired. */
function measureLagSeconds({ delaysSeconds }: Outcome): number {
  const read = (name: string): number => delaysSeconds.get(name) ?? Number.NaN;
  return read('QuorumTwoLeaders') - read('QuorumLost');
}

/**
 * QuorumTwoLeaders must fire by the time that QuorumLost is sent, or within one scrape interval if that is
 * longer. Each of the two times comes from a poll.
 */
function isLate(outcome: Outcome): boolean {
  const { intervalSeconds = 0, failedPercent } = outcome.trial.scraping;
  const maxSeconds = Math.max(GROUP_WAIT_SECONDS, intervalSeconds) + 2 * POLL_SECONDS;
  return failedPercent === undefined && measureLagSeconds(outcome) > maxSeconds;
}

function describeOutcome({ trial, delaysSeconds }: Outcome): string {
  return `${trial.name}, ${JSON.stringify(trial.scraping)}: ${JSON.stringify([...delaysSeconds])}`;
}

function formatOutcomes(outcomes: readonly Outcome[]): string {
  const formatSpread = (values: readonly (number | undefined)[]): string => {
    const sorted = values.flatMap((value) => value ?? []).filter(Number.isFinite);
    sorted.sort((a, b) => a - b);
    return sorted.length === 0 ? '' : `${sorted[sorted.length >> 1]} s, ${sorted.at(-1)} s`;
  };
  const rows = Object.entries(SCRAPINGS).map(([name, scraping]) => {
    const own = outcomes.filter(({ trial }) => trial.scraping === scraping);
    const harmless = own.filter(({ trial }) => trial.outage === undefined);
    const splitBrains = own.filter(({ trial }) => trial.isSplitBrain);
    const lostQuorums = own.filter(({ trial }) => trial.outage && !trial.isSplitBrain);
    const falsePages = COMPARING_PAGES.flatMap((page) => {
      const { length } = harmless.filter(({ delaysSeconds }) => delaysSeconds.has(page));
      return length > 0 ? `${length} ${page}` : [];
    });
    return [
      name,
      `${falsePages.join(', ') || 0} in ${harmless.length}`,
      `${splitBrains.filter(isMissed).length} of ${splitBrains.length}`,
      formatSpread(splitBrains.map(findExpectedDelaySeconds)),
      formatSpread(lostQuorums.map(findExpectedDelaySeconds)),
      formatSpread(splitBrains.map(measureLagSeconds)),
    ];
  });
  return markdown(
    [
      'Scrapes',
      'False pages',
      'Missed split brains',
      'QuorumTwoLeaders: median, longest',
      'QuorumLost: median, longest',
      'QuorumTwoLeaders after QuorumLost of the same ensemble',
    ],
    rows,
  );
}
