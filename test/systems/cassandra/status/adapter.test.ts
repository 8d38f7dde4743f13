import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createCassandraAdapter } from '../../../../src/systems/cassandra/status/adapter.ts';
import { parseResponse } from '../../../../src/systems/cassandra/status/protocol.ts';
import { RequestError } from '../../../../src/systems/shared/status/connection.ts';
import { queryStatus } from '../../../agent/evidence/server/fake-servers.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { skipWithout } from '../../../support/tools.ts';
import {
  createGossipRow,
  encodeChallenge,
  encodeError,
  encodeFrame,
  encodeRows,
  NEEDS_LOGIN,
  OWN_ROW,
  serveNode,
  TABLE,
} from './fake-node.ts';

const LOGIN = { client: { tls: null, authorization: `Basic ${btoa('probe:se:cret')}` } };

/** Returns a function that polls as the sidecar does. Each poll advances the clock by 2 s. */
function startPolling(t: TestContext, port: number, timeoutMs = 30_000) {
  let nowMs = 0;
  const adapter = createCassandraAdapter(() => nowMs);
  t.after(() => adapter.close?.());
  return ({ client } = LOGIN) => {
    nowMs += 2_000;
    return adapter.query({ host: '127.0.0.1', port, client, timeoutMs, maxBytes: 10_000 });
  };
}

/** Starts a node that answers each login only when the test calls the entry of `logins`. */
async function serveSlowLogins(t: TestContext) {
  const logins: ((reply: Buffer) => void)[] = [];
  const login = () => new Promise<Buffer>((resolve) => logins.push(resolve));
  const port = await serveNode(t, { startup: NEEDS_LOGIN, login });
  return { logins, poll: startPolling(t, port, 1_000) };
}

test('the adapter logs in if the server asks for it', async (t) => {
  const port = await serveNode(t, { startup: NEEDS_LOGIN });
  assert.equal((await queryStatus('cassandra', port, LOGIN)).state, 'serving');
  assert.equal((await queryStatus('cassandra', port)).state, 'unauthorized');
});

test('a client certificate is a login, unless the server accepts only passwords', {
  skip: skipWithout('openssl'),
}, async (t) => {
  const authority = createCertificateAuthority(t);
  const files = authority.issue('node', 'IP:127.0.0.1');
  const keyPair = { cert: authority.textOf(files.cert), key: authority.textOf(files.key) };
  const tls = {
    ...keyPair,
    ca: authority.textOf(authority.ca),
    serverName: null,
    isUnverified: false,
  };
  for (const [authenticator, state] of [
    ['MutualTlsAuthenticator', 'serving'],
    ['MutualTlsWithPasswordFallbackAuthenticator', 'serving'],
    ['PasswordAuthenticator', 'unauthorized'],
  ] as const) {
    const port = await serveNode(t, { startup: encodeChallenge(authenticator) }, keyPair);
    const status = await queryStatus('cassandra', port, { client: { tls, authorization: null } });
    assert.equal(status.state, state, authenticator);
  }
});

test("a rejected login or query is reported without the server's text", async (t) => {
  for (const [replies, state, reason] of [
    [{ login: encodeError(0x100, 'Provided username probe') }, 'unauthorized', /password/],
    [{ login: encodeError(0x100, 'Unable to perform authentication') }, 'unknown', /system_auth/],
    [{ gossip: encodeError(0x2100, 'User probe has no SELECT') }, 'unauthorized', /SELECT/],
    [{ gossip: encodeError(0x2200, 'table does not exist') }, 'unknown', /4\.1/],
    [{ gossip: encodeError(0x2200, 'Undefined column name') }, 'unknown', /0x2200/],
    [{ gossip: encodeError(0x1001, 'Server is in overloaded state') }, 'unknown', /overloaded/],
    [{ gossip: encodeError(0x2100, 'You have not logged in') }, 'unauthorized', /denied/],
    [
      { gossip: encodeError(0x2100, 'You do not have access to this datacenter (a)') },
      'unauthorized',
      /DATACENTERS/,
    ],
    [
      { gossip: encodeError(0x2100, 'You do not have access from this IP 127.0.0.1') },
      'unauthorized',
      /CIDRS/,
    ],
    [
      { login: encodeError(0x100, "Certificate identity 'probe' not authorized") },
      'unauthorized',
      /certificate/,
    ],
  ] as const) {
    const port = await serveNode(t, { startup: NEEDS_LOGIN, ...replies });
    const status = await queryStatus('cassandra', port, LOGIN);
    assert.equal(status.state, state);
    assert.match(status.reason ?? '', reason);
    assert.doesNotMatch(status.reason ?? '', /probe/);
  }
});

test('only an unanswered STARTUP request counts as a hang', async (t) => {
  const states = await Promise.all(
    [{ startup: null }, { startup: NEEDS_LOGIN, login: null }, { gossip: null }].map(
      async (replies) => (await startPolling(t, await serveNode(t, replies), 1_000)()).status.state,
    ),
  );
  assert.deepEqual(states, ['unresponsive', 'unknown', 'unknown']);
});

test('a slow login continues across polls, and its session is kept', async (t) => {
  const { logins, poll } = await serveSlowLogins(t);
  for (const { status, isProvisional } of [await poll(), await poll()])
    assert.deepEqual([status.state, isProvisional], ['unknown', true]);
  logins[0]?.(encodeFrame(0x10));
  for (const { status } of [await poll(), await poll()]) assert.equal(status.state, 'serving');
  assert.equal(logins.length, 1);
});

test('a slow rejection is reported, and stands until the credentials change', async (t) => {
  const { logins, poll } = await serveSlowLogins(t);
  assert.equal((await poll()).status.state, 'unknown');
  logins[0]?.(encodeError(0x100, 'Provided username probe'));
  for (const { status } of [await poll(), await poll()]) assert.equal(status.state, 'unauthorized');
  assert.equal((await poll({ client: { ...LOGIN.client } })).status.state, 'unknown');
  assert.equal(logins.length, 3);
});

test('a single inspection waits for a login that takes longer than a request may', async (t) => {
  const login = () => sleep(3_500, encodeFrame(0x10));
  const port = await serveNode(t, { startup: NEEDS_LOGIN, login });
  const status = await queryStatus('cassandra', port, { ...LOGIN, timeoutMs: 3_000 });
  assert.equal(status.state, 'serving');
});

test('a single inspection of a healthy ring with 3.11 nodes finds no risk', async (t) => {
  let beat = 0;
  const gossip = () => encodeRows(OWN_ROW, createGossipRow(2, '', 'NORMAL,1', beat++));
  const status = await queryStatus('cassandra', await serveNode(t, { gossip }));
  assert.deepEqual([status.livePeers, status.stopRisk, status.ringPeers], [1, null, ['10.0.0.2']]);
});

test('a dead 3.11 node is a risk', async (t) => {
  let beat = 0;
  const dead = createGossipRow(3, '', 'NORMAL,2');
  const gossip = () => encodeRows(OWN_ROW, createGossipRow(2, '', 'NORMAL,1', beat++), dead);
  const poll = startPolling(t, await serveNode(t, { gossip }));
  for (let count = 0; count < 5; count += 1) await poll();
  assert.equal((await poll()).status.stopRisk, 'this node regards 10.0.0.3 as down');
});

test('a node without a status is a member if the server has saved its host ID', async (t) => {
  let beat = 0;
  const gossip = () =>
    encodeRows(OWN_ROW, ...[2, 3, 4].map((node) => createGossipRow(node, '', '', beat++)));
  const peers = encodeRows(
    [Buffer.of(10, 0, 0, 2), Buffer.alloc(0)],
    [Buffer.of(10, 0, 0, 3), Buffer.alloc(16, 1)],
  );
  const status = await queryStatus('cassandra', await serveNode(t, { gossip, peers }));
  assert.deepEqual([status.ringPeers, status.stopRisk], [['10.0.0.3'], '10.0.0.3 is starting']);
});

test('a frame with any one byte changed is parsed, awaited or rejected as invalid', () => {
  assert.equal(parseResponse(TABLE, 1_000)?.kind, 'rows');
  for (let at = 0; at < TABLE.length; at += 1) {
    assert.equal(parseResponse(TABLE.subarray(0, at), 1_000), undefined);
    for (const value of [0, 8, 0x7f, 0xff]) {
      try {
        parseResponse(Buffer.from(TABLE).fill(value, at, at + 1), 1_000);
      } catch (error) {
        assert.ok(error instanceof RequestError, String(error));
      }
    }
  }
});
