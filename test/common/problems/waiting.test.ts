// Pairs every remedy on one member with every remedy on another, without a quorum.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RepairState } from '../../../src/common/problems/repair-state.ts';
import { selectSteps } from '../../../src/common/problems/select-steps.ts';
import {
  getEffect,
  hasAction,
  joinSentences,
  type Steps,
} from '../../../src/common/problems/steps.ts';
import { findAwaited } from '../../../src/common/problems/waiting.ts';
import { type CatalogueEntry, LOST, REMEDY_CATALOGUE } from './remedy-catalogue.ts';

function fit(
  { system, code, steps }: CatalogueEntry,
  own: string,
  other: string,
  state: RepairState,
) {
  const view = {
    code,
    affected: [own],
    withoutData: hasAction(steps, 'protect-copies') ? [own] : [],
    stopped: [other],
    candidates: [other, ...state.intact],
  };
  return { system, code, members: [own], steps: selectSteps(steps, { ...state, ...view }) };
}

/** Reads the printed words, so that a wait without the right action or pods is found too. */
function isWaiting(steps: Steps, other: string): boolean {
  const wait = new RegExp(`(?:[Bb]ring back|Wait for) (?:${other}|the other members)`);
  return steps.every((step) => getEffect(step) === 'none') && wait.test(joinSentences(steps));
}

function hasWayOut(steps: Steps): boolean {
  return hasAction(steps, 'follow-guide') || /[Ii]f that is impossible/.test(joinSentences(steps));
}

for (const [situation, state] of [
  ['one member is intact', LOST],
  ['no running member is intact', { ...LOST, intact: [] }],
] as const)
  test(`no two causes wait for each other if ${situation}`, () => {
    const firsts = REMEDY_CATALOGUE.map((entry) => fit(entry, 'db-0', 'db-1', state));
    const seconds = REMEDY_CATALOGUE.map((entry) => fit(entry, 'db-1', 'db-0', state));
    const counts = { kept: 0, reordered: 0, mutual: 0 };
    for (const first of firsts) {
      const waits = isWaiting(first.steps, 'db-1');
      for (const second of seconds) {
        if (first.system && second.system && first.system !== second.system) continue;
        const label = `${first.system} ${first.code} and ${second.code}`;
        const isMutual: boolean = waits && isWaiting(second.steps, 'db-0');
        assert.equal(findAwaited([first, second]), waits && !isMutual ? second : undefined, label);
        if (isMutual) assert.ok(hasWayOut(first.steps), label);
        counts[isMutual ? 'mutual' : waits ? 'reordered' : 'kept']++;
      }
    }
    assert.ok(
      Object.values(counts).every((count) => count > 10),
      JSON.stringify(counts),
    );
  });
