import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { hashSync } from 'bcryptjs';
import {
  createBasicAuth,
  createPasswordChecker,
  type PasswordVerifier,
  verifyPasswordInWorkerThread,
} from '../../../src/agent/http/auth/passwords.ts';
import { createFakeView } from './sample-report.ts';
import { serve } from './test-server.ts';

const USERS = new Map([['alice', hashSync('a:pass wörd', 4)]]);

async function startServer(
  t: TestContext,
  verify: PasswordVerifier = verifyPasswordInWorkerThread,
  users = USERS,
) {
  const checks = createPasswordChecker({
    verify,
    onError: () => {},
    nowMs: () => performance.now(),
    pause: () => Promise.resolve(),
  });
  const { get } = await serve(t, createFakeView(), {
    authenticate: createBasicAuth(() => users, checks),
  });
  return get;
}

function formatBasicAuth(text: string): Record<string, string> {
  return { authorization: `Basic ${Buffer.from(text).toString('base64')}` };
}

test('a valid user name and password are accepted', async (t) => {
  const get = await startServer(t);
  for (const path of ['/metrics', '/api/v1/report', '/']) {
    assert.equal((await get(path, formatBasicAuth('alice:a:pass wörd'))).status, 200, path);
  }
});

const OUT: readonly (readonly [string, Record<string, string>])[] = [
  ['nothing', {}],
  ['a wrong password', formatBasicAuth('alice:wrong')],
  ['no password', formatBasicAuth('alice:')],
  ['no colon', formatBasicAuth('alice')],
  ['another name', formatBasicAuth('mallory:a:pass wörd')],
  ['no name', formatBasicAuth(':a:pass wörd')],
  ['another scheme', { authorization: 'Bearer a:pass wörd' }],
  ['what is no base64', { authorization: 'Basic ***' }],
  ['a name of an object', formatBasicAuth('__proto__:a:pass wörd')],
  ['a long password', formatBasicAuth(`alice:${'a'.repeat(2_000)}`)],
];

for (const [what, headers] of OUT) {
  test(`a request with ${what} is asked to authenticate`, async (t) => {
    const get = await startServer(t);
    for (const path of ['/metrics', '/api/v1/report', '/api/v1/events', '/', '/none']) {
      const answer = await get(path, headers);
      assert.equal(answer.status, 401, path);
      assert.match(String(answer.headers['www-authenticate']), /^Basic realm="quorum-probe"/);
      assert.doesNotMatch(answer.body, /10\.96/);
    }
  });
}

test('the health endpoints and /stop-allowed need no credentials', async (t) => {
  const get = await startServer(t);
  for (const path of ['/livez', '/readyz', '/readyz/client-port', '/healthz', '/stop-allowed']) {
    assert.equal((await get(path)).status, 200, path);
    assert.equal((await get(path, formatBasicAuth('alice:wrong'))).status, 200, path);
  }
});

test('every request is allowed if no users are configured', async (t) => {
  const get = await startServer(t, verifyPasswordInWorkerThread, new Map());
  assert.equal((await get('/metrics')).status, 200);
});

test('if passwords cannot be checked, requests are rejected but health checks still work', async (t) => {
  const get = await startServer(t, () => Promise.reject(new Error('no thread')));
  const answer = await get('/metrics', formatBasicAuth('alice:a:pass wörd'));
  assert.equal(answer.status, 503);
  assert.equal(answer.headers['retry-after'], '1');
  assert.equal((await get('/livez')).status, 200);
});
