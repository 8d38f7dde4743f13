import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROFILES } from '../../../src/systems/index.ts';
import { findExcessGrowth, MEMBERSHIPS } from './evaluation.ts';
import { SOCKET_FLOODS } from './socket-floods.ts';

const ROWS = 2048;

/**
 * One profile for each kind of quorum rule, because profiles of the same kind are evaluated by the
 * same code.
 */
const SHAPES = new Map(
  [...PROFILES.values()].toReversed().map((profile) => {
    const { quorum, ports } = profile;
    const shape = [quorum, ports.map(({ links }) => links)];
    return [JSON.stringify(shape, withoutNames), profile] as const;
  }),
);

/**
 * A JSON replacer that omits port names and connection counts, so that similar profiles compare as
 * equal.
 */
function withoutNames(key: string, value: unknown): unknown {
  return ['port', 'election', 'perPair'].includes(key) ? undefined : value;
}

/**
 * Selects a third of the combinations of flood pattern and profile, because testing all of them
 * would take minutes.
 */
function isSelected(flood: number, shape: number): boolean {
  return (Math.floor(flood / MEMBERSHIPS.length) + shape) % 3 === 0;
}

for (const [shape, profile] of [...SHAPES.values()].entries()) {
  test(`${profile.name}: evaluation time grows linearly with the socket table`, () => {
    const outgrown = SOCKET_FLOODS.flatMap((flood, at) => {
      if (!isSelected(at, shape)) return [];
      const membership = MEMBERSHIPS[at % MEMBERSHIPS.length] ?? 'literal';
      const pace = at % 3 === 0 ? 'look-once' : 'agent';
      return (
        findExcessGrowth(profile, flood, ROWS, { membership, pace, knowsPod: at % 5 > 0 }) ?? []
      );
    });
    assert.deepEqual(outgrown, []);
  });
}
