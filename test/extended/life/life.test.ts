import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROFILES } from '../../../src/systems/index.ts';
import { skipWithout } from '../../support/tools.ts';
import { type Life, stageState } from './modelled-pods.ts';
import { listPaged, RULES } from './paging.ts';
import { CLIENTS } from './proxy.ts';
import { getExpectation, listMistakes, listStates, ROWS, type State } from './table.ts';

test('every profile has a row', () => {
  assert.deepEqual(Object.keys(ROWS), [...PROFILES.keys()]);
});

const RUNS = [...PROFILES.values()].flatMap((profile) => [
  { profile, name: profile.name, isBehindProxy: false },
  ...(ROWS[profile.name]?.runsBehindProxy
    ? [{ profile, name: `${profile.name} behind a proxy`, isBehindProxy: true }]
    : []),
]);

for (const { profile, name, isBehindProxy } of RUNS)
  test(`the life of ${name}`, { skip: skipWithout('promtool') }, async (t) => {
    const row = ROWS[profile.name] ?? assert.fail(`${profile.name} has no row`);
    const lives = new Map<State, Life>();
    for (const state of listStates(row))
      lives.set(state, await stageState(profile, row, state, isBehindProxy));
    const pagedByReadme = await listPaged(RULES.README, lives);
    const pagedByShipped = await listPaged(RULES.shipped, lives);
    for (const [state, { after }] of lives)
      await t.test(`${name} ${state}`, () => {
        assert.deepEqual(listMistakes(profile.name, state, after), []);
        // A sidecar that sees peer connections but has no member list cannot tell a client from a member.
        const mayLackList = /without the password|another cluster/.test(state);
        const problems = after
          .filter(({ inQuorum }) => inQuorum === true || !mayLackList)
          .flatMap(({ findings }) => findings)
          .filter(({ severity }) => severity !== 'info');
        const blamed = CLIENTS.filter((client) => JSON.stringify(problems).includes(client));
        assert.deepEqual(blamed, [], 'a finding blames a client');
        const { writes, hasStranger } = getExpectation(profile.name, state);
        if (writes === 'split') return;
        const isOutage = writes === 'fail' && !hasStranger;
        assert.equal(pagedByShipped.has(state), isOutage, 'the shipped rules page');
        // The README's rule pages unless a sidecar confirms the quorum. The sidecars then name the missing setting.
        const isConfirmed = after.some(({ inQuorum }) => inQuorum === true);
        assert.equal(pagedByReadme.has(state), !isConfirmed, "the README's rules page");
      });
  });
