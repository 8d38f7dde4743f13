/**
 * Scores the shipped rules on each modelled stack. To stay quick, each history runs in only one alignment,
 * and only the first stack gets all histories. compare.ts runs every combination.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { skipWithout } from '../../support/tools.ts';
import { deployFolder } from '../render.ts';
import { listHistories } from './all-histories.ts';
import { CRASH_LOOPS, POD_CRASH_LOOPS } from './histories.ts';
import { defineHarmless, type History, IN, LEADER, pods } from './history.ts';
import { listRandomRuns, listRuns } from './input-series.ts';
import { COMPARING_PAGES, isReturningMaster, listLeaderChanges } from './leader-changes.ts';
import { GROUP_WAIT_SECONDS, type Result, readPagingRules, scoreRuns } from './score.ts';
import { GROUP_ORDERS, SCRAPE_INTERVALS_SECONDS, STACKS, type Stack } from './stacks.ts';

type StackName = keyof typeof STACKS;

const skip = skipWithout('promtool');
const DEFAULT_STACK: StackName = 'Scrapes every 15 s, evaluations every 30 s';
const RULES_FILE = join(deployFolder, 'prometheus/rules.yaml');
const RULES = readPagingRules(RULES_FILE);
const HISTORIES = listHistories(10);

function score(stack: StackName, histories: readonly History[]): Result[] {
  return scoreRuns(RULES, STACKS[stack], listRuns(histories, 1));
}

function listFaults(results: readonly Result[]): string[] {
  return results.flatMap(({ history, faults }) =>
    faults.map((fault) => `${fault}: ${history.name}`),
  );
}

function findHistory(name: string): History {
  return HISTORIES.find((history) => history.name === name) ?? assert.fail(name);
}

test('every outage pages until it ends, and nothing else pages', { skip }, () => {
  assert.deepEqual(listFaults(score(DEFAULT_STACK, HISTORIES)), []);
});

test('an unbroken outage sends one page with its reason within two minutes', { skip }, () => {
  const expected: Readonly<Record<string, string>> = {
    'a lost quorum': 'QuorumLost no-majority',
    'two pods are gone': 'QuorumLost no-majority',
    'the last pod runs standalone': 'QuorumLost accepts-writes-alone',
    'two servers are stopped': 'QuorumLost no-majority',
    'the server of a single voter stops': 'QuorumLost no-majority',
    'all servers are stopped': 'QuorumLost all-members-out',
    'a total outage shows only in the status metrics, in exported_namespace': 'QuorumLost no-pods',
    'all pods vanish without kube-state-metrics': 'QuorumLost no-pods',
    'all sidecars crash': 'QuorumLost sidecars-down',
    'all sidecars crash, and no pod is ready': 'QuorumLost sidecars-down',
    'all members become unknown': 'QuorumLost quorum-unknown',
    'all members refuse new clients': 'QuorumWritesFailing connections-refused',
    'no failover replaces the pod of the primary': 'QuorumWritesFailing no-primary',
    'a primary is full': 'QuorumWritesFailing memory-full',
    'two primaries': 'QuorumTwoLeaders two-primaries',
  };
  const runs = listRuns(Object.keys(expected).map(findHistory));
  for (const { history, pages, delaySeconds } of scoreRuns(RULES, STACKS[DEFAULT_STACK], runs)) {
    assert.deepEqual(pages, [expected[history.name]], history.name);
    assert.ok(
      delaySeconds !== undefined && delaySeconds <= 120,
      `${history.name}: ${delaySeconds} s`,
    );
  }
});

test('a crash loop that stops most writes sends a page within four minutes', { skip }, () => {
  const results = scoreRuns(RULES, STACKS[DEFAULT_STACK], listRuns(CRASH_LOOPS));
  for (const { history, delaySeconds = Infinity } of results)
    assert.ok(delaySeconds + GROUP_WAIT_SECONDS <= 240, `${history.name}: ${delaySeconds} s`);
});

for (const [name, stack] of Object.entries(GROUP_ORDERS)) {
  test(`pods that keep crashing with their sidecars always page: ${name}`, { skip }, () => {
    assert.deepEqual(listFaults(scoreRuns(RULES, stack, listRuns(POD_CRASH_LOOPS))), []);
  });
}

/** Every stack must get these histories right. */
const BASICS = ['a lost quorum', 'a primary is full', 'two leaders', 'a slow election'];

/** Each of these histories defeated earlier rules on that stack. */
const PITFALLS: readonly (readonly [StackName, ...string[]])[] = [
  ['Both every 30 s', 'short pauses'],
  [
    'Both every 60 s',
    'pauses while one server is stopped',
    'an election while one member is partitioned',
  ],
  [
    'The ruler adds a label',
    'a lost quorum becomes a total outage',
    'the only sidecar has a stopped server',
    'a new pod ends blocked writes',
  ],
  [
    'Results arrive one evaluation late',
    'a rollout with three elections',
    'random outage 2',
    'a new pod ends blocked writes',
    'the only sidecar is first scraped after its server has been joining for a minute',
    'three standalone servers',
  ],
  ['No keep_firing_for', 'scrapes fail during a lost quorum'],
  [
    'No staleness markers',
    'two pods are gone',
    'the last pod runs standalone',
    'a primary fails over',
    'zookeeper-rolling-restart',
  ],
  ['The store drops NaN', 'sidecars never could judge', 'unsure survivors restart'],
  ['Every fourth scrape fails', 'two pods are gone', 'the last pod runs standalone'],
];

for (const [stack, ...names] of PITFALLS) {
  test(`the rules page correctly on this stack: ${stack}`, { skip }, () => {
    assert.deepEqual(listFaults(score(stack, [...BASICS, ...names].map(findHistory))), []);
  });
}

test('without staleness markers, only a lasting finding pages', { skip }, () => {
  const risky = pods({ ...IN, findings: ['split-brain-risk'] }, IN, LEADER);
  const histories = [
    defineHarmless('brief', [[20, risky]]),
    defineHarmless('lasting', [[120, risky]]),
  ];
  const rules = readPagingRules(RULES_FILE, ['QuorumSplitBrainRisk']);
  const paged = scoreRuns(rules, STACKS['No staleness markers'], listRuns(histories))
    .filter(({ pages }) => pages.length > 0)
    .map(({ history }) => history.name);
  assert.deepEqual(paged, ['lasting', 'lasting', 'lasting', 'lasting']);
});

const EVERY_MINUTE: Stack = { scrapeSeconds: 60, evaluationSeconds: 30 };

for (const [name, stack, repeats] of [
  ['Scrapes every 60 s', EVERY_MINUTE, 6],
  ['No staleness markers', STACKS['No staleness markers'], 1],
] as const satisfies readonly (readonly [string, Stack, number])[]) {
  test(`a split brain pages, but a change of the writer does not: ${name}`, { skip }, () => {
    const histories = listLeaderChanges(repeats, Math.ceil(repeats / 3));
    const rules = readPagingRules(RULES_FILE, COMPARING_PAGES);
    assert.deepEqual(listFaults(scoreRuns(rules, stack, listRandomRuns(histories))), []);
  });
}

for (const scrapeSeconds of SCRAPE_INTERVALS_SECONDS) {
  test(`a master that returns under its instance does not page: scrapes every ${scrapeSeconds} s`, {
    skip,
  }, () => {
    const histories = listLeaderChanges(4, 1).filter(
      (history) => isReturningMaster(history) || history.isSplitBrain,
    );
    const stack = { ...STACKS['Replaced pods keep their instance'], scrapeSeconds };
    const rules = readPagingRules(RULES_FILE, ['QuorumTwoLeaders']);
    assert.deepEqual(listFaults(scoreRuns(rules, stack, listRandomRuns(histories))), []);
  });
}
