import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { createPasswordChecker } from '../../../src/agent/http/auth/passwords.ts';

const USERS = new Map([['alice', 'hash of alice']]);

/** Creates a checker whose bcrypt results the test controls. */
function createChecker() {
  const asked: { password: string; hash: string; answer: (isRight: boolean) => void }[] = [];
  const pauses: number[] = [];
  const errors: unknown[] = [];
  let fails = false;
  let nowMs = 0;
  const { check } = createPasswordChecker({
    verify: (password, hash) =>
      fails
        ? Promise.reject(new Error('no thread'))
        : new Promise((resolve) => {
            asked.push({ password, hash, answer: resolve });
          }),
    nowMs: () => nowMs,
    pause(ms) {
      pauses.push(ms);
      return Promise.resolve();
    },
    onError: (error) => errors.push(error),
  });
  return {
    asked,
    pauses,
    errors,
    fail() {
      fails = true;
    },
    check: (password: string, { user = 'alice', from = 'a', users = USERS } = {}) =>
      check({ user, password }, users, from),
    async answer(isRight: boolean, tookMs = 100) {
      await turn();
      nowMs += tookMs;
      asked.at(-1)?.answer(isRight);
      await turn();
    },
  };
}

test('both right and wrong passwords are verified only once', async () => {
  const { check, answer, asked } = createChecker();
  const right = check('right');
  await answer(true);
  assert.equal(await right, 'right');
  const wrong = check('wrong');
  await answer(false);
  assert.equal(await wrong, 'wrong');
  assert.deepEqual([await check('right'), await check('wrong')], ['right', 'wrong']);
  assert.equal(asked.length, 2);
});

test('an unknown user costs one verification and is always rejected', async () => {
  const { check, answer, asked } = createChecker();
  const mallory = check('right', { user: 'mallory' });
  await answer(true);
  assert.equal(await mallory, 'wrong');
  assert.equal(asked[0]?.hash, 'hash of alice');
});

test('a password is verified again if its hash changes', async () => {
  const { check, answer } = createChecker();
  const before = check('old');
  await answer(true);
  assert.equal(await before, 'right');
  const after = check('old', { users: new Map([['alice', 'another hash']]) });
  await answer(false);
  assert.equal(await after, 'wrong');
});

test('checks run one at a time, with a delay after a wrong password', async () => {
  const { check, answer, asked, pauses } = createChecker();
  const [first, second] = [check('1'), check('2', { from: 'b' })];
  await turn();
  assert.equal(asked.length, 1);
  await answer(false, 80);
  assert.equal(await first, 'wrong');
  assert.deepEqual(pauses, [320]);
  await answer(true);
  assert.equal(await second, 'right');
  assert.deepEqual(pauses, [320]);
});

test('concurrent requests with the same password share one check', async () => {
  const { check, answer, asked } = createChecker();
  const all = Array.from({ length: 50 }, () => check('same'));
  await answer(true);
  assert.ok((await Promise.all(all)).every((checked) => checked === 'right'));
  assert.equal(asked.length, 1);
});

test('each address has one pending check, so other addresses are not starved', async () => {
  const { check, answer, asked } = createChecker();
  const [first, ...guesses] = Array.from({ length: 40 }, (_, index) => check(`guess ${index}`));
  const other = check('right', { from: 'b' });
  assert.ok((await Promise.all(guesses)).every((checked) => checked === 'busy'));
  await answer(false);
  assert.equal(await first, 'wrong');
  await turn();
  assert.equal(asked.at(-1)?.password, 'right');
  await answer(true);
  assert.equal(await other, 'right');
});

test('guesses do not evict a correct password from the cache', async () => {
  const { check, answer, asked } = createChecker();
  const right = check('right');
  await answer(true);
  await right;
  for (let guess = 0; guess < 300; guess += 1) {
    const checked = check(`guess ${guess}`);
    await answer(false);
    await checked;
  }
  const before = asked.length;
  assert.equal(await check('right'), 'right');
  assert.equal(asked.length, before);
});

test('a failed check rejects the request and reports the error', async () => {
  const { check, fail, errors } = createChecker();
  fail();
  assert.equal(await check('right'), 'busy');
  assert.equal(errors.length, 1);
});
