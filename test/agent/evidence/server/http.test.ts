import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';
import { readProfileFile } from '../../../../src/agent/config/profile-file.ts';
import { loadClientConfig } from '../../../../src/agent/evidence/peers/peer-client.ts';
import { createHttpAdapter } from '../../../../src/agent/evidence/server/http.ts';
import { queryServerOnce } from '../../../../src/agent/evidence/server/query.ts';
import { consul } from '../../../../src/systems/consul/profile.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { vault } from '../../../../src/systems/vault/profile.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { skipWithout } from '../../../support/tools.ts';
import {
  readShardHealth,
  THREE_VOTERS,
  WITH_MASTER,
} from '../../../systems/elasticsearch/shard-health.ts';
import { queryStatus, serveHttp, serveResponses } from './fake-servers.ts';

/** These responses were written from the systems' sources and documentation, not recorded. */
const CASES = [
  ['nifi', '/health/cluster', '200 Cluster Status: CONNECTED\n', 'serving'],
  ['nifi', '/health/cluster', '200 Cluster Status: CONNECTING\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: REMOVED\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: NOT_CLUSTERED\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: UNKNOWN\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: DISCONNECTING\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: DISCONNECTED\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: OFFLOADING\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: OFFLOADED\n', 'not-serving'],
  ['nifi', '/health/cluster', '503 Cluster Status: ANOTHER_STATE\n', 'unknown'],
  ['nats', '/healthz', '503 {"error":"JetStream meta layer is not running"}', 'not-serving'],
  ['nats', '/healthz', '503 {"error":"JetStream meta layer write error: EIO"}', 'not-serving'],
  ['nats', '/healthz', '503 {"error":"JetStream is still recovering meta layer"}', 'not-serving'],
  [
    'nats',
    '/healthz',
    '503 {"error":"JetStream has not established contact with a meta leader"}',
    'not-serving',
  ],
  ['nats', '/healthz', '200 {"status":"ok"}', 'serving'],
  [
    'nats',
    '/healthz',
    '503 {"error":"JetStream is not current with the meta leader"}',
    'not-serving',
  ],
  ['nats', '/healthz', '503 {"error":"JetStream stream metadata is not current"}', 'unknown'],
  ['nats', '/healthz', '503 {"error":"JetStream not enabled (10076)"}', 'not-serving'],
  [
    'opensearch',
    '/_cluster/state/master_node',
    '503 OpenSearch Security not initialized. Cluster manager not present',
    'not-serving',
  ],
  ['vault', '/v1/sys/health', '429 {"sealed":false,"standby":true}', 'serving'],
  ['vault', '/v1/sys/health', '501 {"initialized":false}', 'not-serving'],
  ['vault', '/v1/sys/health', '400 Client sent an HTTP request to an HTTPS server.', 'unknown'],
  ['opensearch', '/_cluster/state/master_node', '200 {"cluster_manager_node":"a"}', 'serving'],
  [
    'opensearch',
    '/_cluster/state/master_node',
    '503 OpenSearch Security not initialized.',
    'unknown',
  ],
  ['elasticsearch', '/_cluster/state/master_node', '401 {}', 'unauthorized'],
  ['vault', '/v1/sys/health', '472 {"sealed":false,"standby":false}', 'unknown'],
  ['vault', '/v1/sys/health', '473 {"sealed":false,"standby":true}', 'serving'],
  ['vault', '/v1/sys/health', '530 {"removed_from_cluster":true}', 'not-serving'],
  ['etcd', '/health', '503 {"health":"false","reason":"ALARM UNKNOWN"}', 'not-serving'],
  ['etcd', '/health', '200 <html>', 'unknown'],
  ['consul', '/v1/status/leader', '307 ""', 'unknown'],
] as const;

for (const [system, path, response, state] of CASES) {
  test(`${system} is ${state} after ${response.trim()}`, async (t) => {
    assert.equal(
      (await queryStatus(system, await serveResponses(t, { [path]: response }))).state,
      state,
    );
  });
}

for (const { name } of [...PROFILES.values()].filter((one) => one.status?.protocol === 'http')) {
  test(`${name} takes no denied or unrecognized response for a state of the server`, async (t) => {
    for (const [code, state] of [
      [200, 'unknown'],
      [401, 'unauthorized'],
      [403, 'unauthorized'],
      [429, 'unknown'],
      [503, 'unknown'],
    ] as const) {
      for (const body of ['', '{}', '<html>']) {
        const port = await serveHttp(t, (_, response) => response.writeHead(code).end(body));
        assert.equal((await queryStatus(name, port)).state, state, `${code} ${body}`);
      }
    }
  });
}

const SEARCH_RESPONSES = {
  '/_cluster/state/master_node': WITH_MASTER,
  '/_cluster/state/metadata/*,-*': THREE_VOTERS,
  '/_cluster/state/nodes':
    '200 {"nodes":{"a":{"transport_address":"10.0.0.1:9300"},"b":{"transport_address":"[fd00::2]:9300"},"d":{"transport_address":"10.0.0.4:9300"}}}',
  '/_cluster/health': readShardHealth('elasticsearch', 'yellow'),
};

test('a voter that has left Elasticsearch is listed without an address', async (t) => {
  const status = await queryStatus('elasticsearch', await serveResponses(t, SEARCH_RESPONSES));
  assert.deepEqual(status.activeVoters, ['10.0.0.1', 'fd00::2', null]);
});

test('an unreadable voting configuration names no voters and allows no stop', async (t) => {
  for (const voting of ['200 {}', '200 <html>', '403 {}', '500 {}']) {
    const responses = { ...SEARCH_RESPONSES, '/_cluster/state/metadata/*,-*': voting };
    const status = await queryStatus('elasticsearch', await serveResponses(t, responses));
    assert.deepEqual([status.state, status.activeVoters], ['serving', undefined]);
    assert.ok(status.stopRisk ?? status.unreadStopRisk, voting);
  }
});

test("only a readable response changes what is known about Vault's storage", async (t) => {
  const responses = { '/v1/sys/health': '200 {"standby":false}', '/v1/sys/seal-status': '' };
  const port = await serveResponses(t, responses);
  assert.equal(vault.status?.protocol, 'http');
  const adapter = createHttpAdapter(vault.status, () => 0);
  t.after(() => adapter.close?.());
  const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 100 };
  for (const [seal, usesQuorum] of [
    ['200 {"storage_type":"consul"}', false],
    ['500 {"errors":[]}', false],
    ['200 <html>', false],
    ['200 {"storage_type":"raft"}', true],
  ] as const) {
    responses['/v1/sys/seal-status'] = seal;
    adapter.invalidate?.();
    assert.equal((await adapter.query(target)).status.noQuorum === undefined, usesQuorum, seal);
  }
});

test('etcd with a full database is serving, with a warning', async (t) => {
  const port = await serveResponses(t, {
    '/health': '200 {"health":"true"}',
    '/v3/maintenance/status': '200 {"errors":["memberID:1 alarm:NOSPACE "]}',
  });
  const { state, warning } = await queryStatus('etcd', port);
  assert.equal(state, 'serving');
  assert.match(warning ?? '', /NOSPACE/);
});

test('a member list with an unusable address is ignored entirely', async (t) => {
  const port = await serveResponses(t, {
    '/v1/status/leader': '200 "a:8300"',
    '/v1/operator/raft/configuration': '200 {"Servers":[{"Address":"a:8300"},{"Address":"<b>"}]}',
  });
  assert.equal((await queryStatus('consul', port)).members, null);
});

test('polls share one connection, and a denied optional request is not repeated', async (t) => {
  const clientPorts: unknown[] = [];
  const port = await serveHttp(t, ({ url, socket }, response) => {
    clientPorts.push(socket.remotePort);
    response.writeHead(url === '/v1/status/leader' ? 200 : 403).end('"a:8300"');
  });
  assert.equal(consul.status?.protocol, 'http');
  const adapter = createHttpAdapter(consul.status, () => 0);
  t.after(() => adapter.close?.());
  for (let poll = 0; poll < 3; poll += 1) {
    const { status } = await adapter.query({
      host: '127.0.0.1',
      port,
      timeoutMs: 30_000,
      maxBytes: 100,
    });
    assert.equal(status.state, 'serving');
    adapter.invalidate?.();
  }
  assert.deepEqual([clientPorts.length, new Set(clientPorts).size], [4, 1]);
});

for (const [title, authorization, deniedUntilSeconds, expectedSeconds] of [
  ['a token that a starting server denied is tried again soon', 'Bearer a', 30, [0, 5, 15, 35]],
  [
    'a token that stays denied is tried less and less often',
    'Bearer a',
    900,
    [0, 5, 15, 35, 75, 155, 315, 615, 915],
  ],
  ['a denied request without credentials waits longer', null, 900, [0, 5, 10, 70, 970]],
] as const) {
  test(title, async (t) => {
    let nowSeconds = 0;
    const requestSeconds: number[] = [];
    const port = await serveHttp(t, ({ url }, response) => {
      if (url === '/v1/status/leader') return void response.end('"a:8300"');
      requestSeconds.push(nowSeconds);
      if (nowSeconds < deniedUntilSeconds) response.writeHead(403).end('ACL not found');
      else response.end('{"Servers":[{"Address":"a:8300","Voter":true}]}');
    });
    assert.equal(consul.status?.protocol, 'http');
    const adapter = createHttpAdapter(consul.status, () => nowSeconds * 1_000);
    t.after(() => adapter.close?.());
    const client = { tls: null, authorization };
    const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: 100, client };
    for (; nowSeconds < 1_000; nowSeconds += 5) {
      if ((await adapter.query(target)).status.members !== null) break;
    }
    assert.deepEqual(requestSeconds, expectedSeconds);
  });
}

test('TLS settings and a token are read from files, and a misconfiguration never gives not-serving', {
  skip: skipWithout('openssl'),
}, async (t) => {
  const { folder, ca, issue, textOf } = createCertificateAuthority(t);
  const { cert, key } = issue('server');
  issue('probe');
  const port = await serveHttp(
    t,
    ({ headers: { authorization } }, response) =>
      authorization === 'Bearer right-secret'
        ? response.end('{"status":"ok"}')
        : response.writeHead(401).end(authorization),
    createServer({ cert: textOf(cert), key: textOf(key), ca: textOf(ca), requestCert: true }),
  );
  const tls = {
    ca_file: 'ca.crt',
    cert_file: 'probe.crt',
    key_file: 'probe.key',
    server_name: 'server',
  };
  for (const [config, token, expected] of [
    [tls, 'right-secret', /^serving/],
    [tls, 'wrong-secret', /^unauthorized/],
    [{ ...tls, server_name: 'other' }, 'right-secret', /^unknown/],
    [{ ...tls, key_file: 'token' }, 'right-secret', /^unknown/],
    // The TLS alert races with the reset of the connection.
    [{ ...tls, cert_file: null, key_file: null }, 'right-secret', /^(?:unauthorized|unknown)/],
    [null, 'right-secret', /^unknown/],
  ] as const) {
    const path = join(folder, 'server.yaml');
    writeFileSync(join(folder, 'token'), `${token}\n`);
    writeFileSync(
      path,
      JSON.stringify({ tls_config: config, authorization: { credentials_file: 'token' } }),
    );
    const status = await queryStatus('nats', port, { client: await loadClientConfig(path) });
    assert.match(status.state, expected);
    assert.doesNotMatch(JSON.stringify(status), /secret/);
  }
});

function readCustomProfile(changes: object) {
  const status = {
    protocol: 'http',
    port: 'client',
    requests: [{ name: 'node', path: '/node' }],
    rules: [{ when: { 'node.json.raft.state': 'primary' }, state: 'serving', role: 'leader' }],
    ...changes,
  };
  return readProfileFile('own.yaml', JSON.stringify({ ...consul, status }));
}

test('a profile file can define its own status request', async (t) => {
  const port = await serveResponses(t, { '/node': '200 {"raft":{"state":"primary"}}' });
  const { status } = await queryServerOnce(readCustomProfile({}), {
    host: '127.0.0.1',
    port,
    timeoutMs: 30_000,
  });
  assert.deepEqual([status.state, status.role], ['serving', 'leader']);
});

test('an invalid status section is rejected with the name of the field', () => {
  for (const [changes, field] of [
    [{ port: 'admin' }, /status\.port/],
    [{ protocol: 'grpc' }, /status\.protocol/],
    [{ leader: 'other.json' }, /"other\.json"/],
    [{ requests: [{ name: 'node', path: 'node' }] }, /status\.requests\[0\]\.path/],
    [{ rules: [{ when: { 'node.text': '(' } }] }, /status\.rules\[0\]\.when/],
  ] as const) {
    assert.throws(() => readCustomProfile(changes), field);
  }
});

for (const [seal, hasQuorum] of [
  ['200 {"storage_type":"consul"}', false],
  ['200 {"storage_type":"raft"}', true],
  ['200 {}', true],
] as const) {
  test(`Vault ${hasQuorum ? 'has a' : 'has no'} quorum if its seal status is ${seal}`, async (t) => {
    const port = await serveResponses(t, {
      '/v1/sys/health': '200 {"standby":false}',
      '/v1/sys/seal-status': seal,
    });
    assert.equal((await queryStatus('vault', port)).noQuorum === undefined, hasQuorum);
  });
}
