import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROFILES } from '../../src/profiles/index.ts';
import { CROWDS } from './crowds.ts';
import { findExcessGrowth, MEMBERSHIPS } from './judging.ts';

const ROWS = 2048;

/** One profile of each shape: those alike are judged by the same code. */
const SHAPES = new Map(
  [...PROFILES.values()].toReversed().map((profile) => {
    const { quorum, ports } = profile;
    const shape = [quorum, ports.map(({ links }) => links)];
    return [JSON.stringify(shape, withoutNames), profile] as const;
  }),
);

/** Of a shape, all but the ports' names and the number of links. */
function withoutNames(key: string, value: unknown): unknown {
  return ['port', 'election', 'perPair'].includes(key) ? undefined : value;
}

/** Every crowd meets each third shape, and every shape a crowd of each kind: all with all would take minutes. */
function isMet(crowd: number, shape: number): boolean {
  return (Math.floor(crowd / MEMBERSHIPS.length) + shape) % 3 === 0;
}

for (const [shape, profile] of [...SHAPES.values()].entries()) {
  test(`${profile.name}: evaluation time grows linearly with the socket table`, () => {
    const outgrown = CROWDS.flatMap((crowd, at) => {
      if (!isMet(at, shape)) return [];
      const membership = MEMBERSHIPS[at % MEMBERSHIPS.length] ?? 'literal';
      const pace = at % 3 === 0 ? 'look-once' : 'agent';
      return (
        findExcessGrowth(profile, crowd, ROWS, { membership, pace, knowsPod: at % 5 > 0 }) ?? []
      );
    });
    assert.deepEqual(outgrown, []);
  });
}
