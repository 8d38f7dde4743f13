/** Scores QuorumLeaderFlapping on crash loops and on the harmless changes that resemble them. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { skipWithout } from '../../support/tools.ts';
import { deployFolder } from '../render.ts';
import {
  defineHarmless,
  HEALTHY,
  type History,
  IN,
  LEADER,
  LOST,
  NO_PODS,
  OUT,
  type Phase,
  type Pod,
  pods,
  repeat,
  STOPPED,
} from './history.ts';
import { listRuns } from './input-series.ts';
import { readPagingRules, scoreRuns } from './score.ts';
import { STACKS, type Stack } from './stacks.ts';

const skip = skipWithout('promtool');
const RULES = readPagingRules(join(deployFolder, 'prometheus/rules.yaml'), [
  'QuorumLeaderFlapping',
]);
const ALL_STOPPED = pods(STOPPED, STOPPED, STOPPED);

const place = (index: number, pod: Pod, listOther: (other: number) => Pod) =>
  pods(...[0, 1, 2].map((each) => (each === index ? pod : listOther(each))));

/** Replaces these pods in turn. Pod 2 is the first leader, and the highest other pod succeeds a leader. */
function replacePods(away: Pod, ...indexes: number[]): Phase[] {
  let leader = 2;
  const getRole = (index: number): Pod => (index === leader ? LEADER : IN);
  return indexes.flatMap((index): Phase[] => {
    const election: Phase[] = index === leader ? [[3, place(index, away, () => OUT)]] : [];
    if (index === leader) leader = index === 2 ? 1 : 2;
    return [
      ...election,
      [20, place(index, away, getRole)],
      [5, place(index, OUT, getRole)],
      [40, place(index, IN, getRole)],
    ];
  });
}

/** These histories stop too few writes to be outages. */
const SAME_WINNER = defineHarmless(
  'all servers crash every minute, and the same member wins',
  repeat(4, [2, ALL_STOPPED], [1, LOST], [57, HEALTHY]),
);
const STAGGERED = defineHarmless(
  'the servers crash in turn',
  repeat(
    4,
    [3, pods(STOPPED, IN, LEADER)],
    [17, HEALTHY],
    [3, pods(IN, STOPPED, LEADER)],
    [17, HEALTHY],
    [3, pods(OUT, OUT, STOPPED)],
    [17, HEALTHY],
  ),
);

const FLAPPING_FOLLOWER = repeat(6, [10, pods(STOPPED, IN, LEADER)], [30, HEALTHY]);

const LOOK_ALIKES = [
  defineHarmless('a rollout', replacePods('gone', 2, 1, 0)),
  defineHarmless('a restart of each server', replacePods(STOPPED, 2, 1, 0)),
  defineHarmless('two deleted leaders', replacePods('gone', 2, 1), { after: HEALTHY }),
  defineHarmless('a follower keeps crashing, also in a new pod', [
    ...FLAPPING_FOLLOWER,
    [10, pods('gone', IN, LEADER)],
    ...FLAPPING_FOLLOWER,
  ]),
  defineHarmless('the servers crash during a first start', repeat(6, [8, ALL_STOPPED], [2, LOST]), {
    before: NO_PODS,
    after: HEALTHY,
  }),
];

/** Returns the history's name for each run in which the warning fired. */
function listWarned(stack: Stack, histories: readonly History[]): string[] {
  return scoreRuns(RULES, stack, listRuns(histories, 2))
    .flatMap(({ history, pages }) => (pages.length > 0 ? history.name : []))
    .sort();
}

for (const name of [
  'Scrapes every 15 s, evaluations every 30 s',
  'Both every 60 s',
  'The ruler adds a label',
  'No staleness markers',
  'Every fourth scrape fails',
  'Static targets',
] as const) {
  test(`a crash loop warns, and its look-alikes do not: ${name}`, { skip }, () => {
    assert.deepEqual(
      listWarned(STACKS[name], [SAME_WINNER, STAGGERED, ...LOOK_ALIKES]),
      [SAME_WINNER, SAME_WINNER, STAGGERED, STAGGERED].map((history) => history.name),
    );
  });
}

test('four changes of the scraped leader warn', { skip }, () => {
  const changes = defineHarmless('four changes of the leader', replacePods(STOPPED, 2, 1, 2, 1));
  assert.deepEqual(
    listWarned(STACKS['Scrapes every 15 s, evaluations every 30 s'], [changes, ...LOOK_ALIKES]),
    [changes.name, changes.name],
  );
});
