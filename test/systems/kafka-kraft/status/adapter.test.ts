import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import * as z from 'zod';
import { createKafkaAdapter } from '../../../../src/systems/kafka-kraft/status/adapter.ts';
import {
  API_KEYS,
  API_VERSIONS_REQUEST,
  buildDescribeQuorumRequest,
  DESCRIBE_CLUSTER_REQUEST,
  FEATURES_REQUEST,
  type KafkaRequest,
  parseResponse,
  type QuorumDescription,
} from '../../../../src/systems/kafka-kraft/status/protocol.ts';
import {
  deriveControllerStatus,
  deriveStatusFromFeatures,
} from '../../../../src/systems/kafka-kraft/status/status.ts';
import { RequestError } from '../../../../src/systems/shared/status/connection.ts';
import { queryStatus, serveTcp } from '../../../agent/evidence/server/fake-servers.ts';
import { createCertificateAuthority } from '../../../support/certificates.ts';
import { randomNumbers } from '../../../support/random.ts';
import { skipWithout } from '../../../support/tools.ts';

const RECORDED = z
  .record(z.string(), z.object({ DescribeCluster: z.string(), DescribeQuorum: z.string() }))
  .parse(
    JSON.parse(
      readFileSync(new URL('../../../fixtures/server-status/kafka.json', import.meta.url), 'utf8'),
    ),
  );

/** The version 2 response of a single controller of Kafka 4.4.0. */
const QUORUM_V2 =
  '00000102135f5f636c75737465725f6d6574616461746102000000000000010000000100000001000000000000003d020000000100000000000000000000000000000000000000000000003d000001a2b00acad5000001a2b00acad5000100000200000001020b434f4e54524f4c4c45520b31302e37372e302e31302385000000';
const MAX_BYTES = 262_144;

/** The response bodies in hexadecimal, by API key. */
type Bodies = Record<number, string>;

function toHex(value: number, bytes: number): string {
  return value.toString(16).padStart(2 * bytes, '0');
}

function listVersions(...apis: readonly (readonly [number, number])[]): string {
  const entries = apis.map(([key, highest]) => `${toHex(key, 2)}0000${toHex(highest, 2)}`);
  return `0000${toHex(apis.length, 4)}${entries.join('')}`;
}

function getBodies(name: string): Bodies {
  const { DescribeCluster, DescribeQuorum } = RECORDED[name] ?? assert.fail(name);
  return {
    [API_KEYS.apiVersions]: listVersions([55, 1], [60, 1]),
    [API_KEYS.describeCluster]: DescribeCluster,
    [API_KEYS.describeQuorum]: DescribeQuorum,
  };
}

function buildFrame(apiKey: number, correlationId: number, body: string): Buffer {
  const message = toHex(correlationId, 4) + (apiKey === API_KEYS.apiVersions ? '' : '00') + body;
  return Buffer.from(toHex(message.length / 2, 4) + message, 'hex');
}

/** Answers each request, and closes the connection if it has no response, as Kafka does. */
function answerWith(bodies: Bodies, received: number[] = []): (socket: Socket) => void {
  return (socket) =>
    socket.on('data', (request: Buffer) => {
      const apiKey = request.readInt16BE(4);
      const body = bodies[apiKey];
      received.push(apiKey);
      if (body === undefined) socket.end();
      else socket.write(buildFrame(apiKey, request.readInt32BE(8), body));
    });
}

async function queryMock(t: TestContext, bodies: Bodies, received?: number[]) {
  return queryStatus('kafka-kraft', await serveTcp(t, answerWith(bodies, received)));
}

test('the recorded responses show the role, the leader and the lagging voters', async (t) => {
  for (const [name, ...expected] of [
    ['healthy/m0', 'serving', 'follower', '10.77.2.10', undefined],
    ['healthy/m2', 'serving', 'leader', '10.77.2.10', []],
    ['catching-up/m0', 'serving', 'follower', '10.77.2.10', undefined],
    ['catching-up/m2', 'serving', 'leader', '10.77.2.10', ['10.77.0.10']],
    ['catch-up-stop/m2', 'serving', 'leader', '10.77.2.10', ['10.77.0.10']],
    ['cut-leader/m0', 'not-serving', null, null, undefined],
    ['cut-leader/m2', 'serving', 'leader', '10.77.2.10', ['10.77.0.10']],
  ] as const) {
    const { state, role, leader, laggingVoters } = await queryMock(t, getBodies(name));
    assert.deepEqual([state, role, leader, laggingVoters], expected, name);
  }
});

test('version 2 of DescribeQuorum supplies the hosts of the voters', async (t) => {
  const status = await queryMock(t, {
    ...getBodies('healthy/m2'),
    [API_KEYS.apiVersions]: listVersions([55, 2], [60, 2]),
    [API_KEYS.describeQuorum]: QUORUM_V2,
  });
  assert.deepEqual([status.role, status.leader], ['leader', '10.77.0.10']);
});

const observingSchema = z.object({
  DescribeCluster: z.string(),
  DescribeQuorumV1: z.string(),
  DescribeQuorumV2: z.string(),
});
const OBSERVING = z
  .object({ voter: observingSchema, observer: observingSchema })
  .parse(
    JSON.parse(
      readFileSync(
        new URL('../../../fixtures/server-status/kafka-observers.json', import.meta.url),
        'utf8',
      ),
    ),
  );

test('only the leader of a dynamic quorum lists the voter and the controllers that observe', async (t) => {
  for (const version of [1, 2] as const) {
    const query = (recorded: z.infer<typeof observingSchema>) =>
      queryMock(t, {
        [API_KEYS.apiVersions]: listVersions([55, version], [60, 1]),
        [API_KEYS.describeCluster]: recorded.DescribeCluster,
        [API_KEYS.describeQuorum]: recorded[`DescribeQuorumV${version}`],
      });
    const leader = await query(OBSERVING.voter);
    assert.equal(leader.isMemberListLeaderOnly, true);
    assert.deepEqual(leader.members, [
      { hosts: ['10.77.1.10'], voter: true, self: true },
      { hosts: ['10.77.2.10'], voter: false, self: false },
      { hosts: ['10.77.3.10'], voter: false, self: false },
    ]);
    const observer = await query(OBSERVING.observer);
    assert.deepEqual([observer.leader, observer.members], ['10.77.1.10', null]);
  }
});

test('the leader of a static quorum lists every voter, including one that is cut off', async (t) => {
  for (const name of ['healthy/m2', 'cut-leader/m2']) {
    const { members } = await queryMock(t, getBodies(name));
    assert.deepEqual(
      members?.map(({ voter }) => voter),
      [true, true, true],
      name,
    );
  }
});

test('repeated polls use one connection and only the three documented requests', async (t) => {
  const received: number[] = [];
  let connections = 0;
  const port = await serveTcp(t, (socket) => {
    connections += 1;
    answerWith(getBodies('healthy/m2'), received)(socket);
  });
  const adapter = createKafkaAdapter({ clock: () => 0, isOneShot: false });
  t.after(() => adapter.close?.());
  const target = { host: '127.0.0.1', port, client: undefined, timeoutMs: 30_000 };
  for (let poll = 0; poll < 3; poll += 1) await adapter.query({ ...target, maxBytes: MAX_BYTES });
  assert.equal(connections, 1);
  // These are the API keys of ApiVersions, DescribeQuorum and DescribeCluster.
  assert.deepEqual(new Set(received), new Set([18, 55, 60]));
});

/** The responses of Kafka 4.4.0 to version 3 of ApiVersions. */
const FEATURES = z
  .object({ notLoaded: z.string(), loaded: z.string(), version36: z.string() })
  .parse(
    JSON.parse(
      readFileSync(
        new URL('../../../fixtures/server-status/kafka-features.json', import.meta.url),
        'utf8',
      ),
    ),
  );

test('a controller that would reject DescribeCluster is sent only ApiVersions until it recovers', async (t) => {
  for (const [initial, state, reason] of [
    [FEATURES.notLoaded, 'not-serving', /not loaded the cluster metadata/],
    [FEATURES.version36, 'unknown', /metadata\.version/],
  ] as const) {
    const bodies = getBodies('healthy/m2');
    let features = initial;
    let received: number[] = [];
    const port = await serveTcp(t, (socket) => {
      socket.on('data', (request: Buffer) => {
        const apiKey = request.readInt16BE(4);
        const isFirstVersion = request.readInt16BE(6) === 0;
        const versions = isFirstVersion ? listVersions([18, 4], [55, 1], [60, 1]) : features;
        const body = apiKey === API_KEYS.apiVersions ? versions : (bodies[apiKey] ?? '');
        received.push(apiKey);
        socket.write(buildFrame(apiKey, request.readInt32BE(8), body));
      });
    });
    const adapter = createKafkaAdapter({ clock: () => 0, isOneShot: false });
    t.after(() => adapter.close?.());
    const target = { host: '127.0.0.1', port, timeoutMs: 30_000, maxBytes: MAX_BYTES };
    for (let poll = 0; poll < 3; poll += 1) {
      const { status } = await adapter.query(target);
      assert.equal(status.state, state);
      assert.match(status.reason ?? '', reason);
    }
    assert.deepEqual(new Set(received), new Set([API_KEYS.apiVersions]));

    features = FEATURES.loaded;
    assert.equal((await adapter.query(target)).status.state, 'serving');
    received = [];
    await adapter.query(target);
    assert.deepEqual(received, [API_KEYS.describeCluster, API_KEYS.describeQuorum]);
  }
});

test('the default metadata.version of an older release does not count as loaded', () => {
  assert.equal(deriveStatusFromFeatures({ epoch: -1, metadataVersion: 1 })?.state, 'not-serving');
  assert.equal(deriveStatusFromFeatures({ epoch: 0, metadataVersion: 15 }), null);
});

test('a broker or an old controller is sent only ApiVersions', async (t) => {
  for (const versions of [listVersions([0, 11], [55, 2], [60, 2]), listVersions([55, 1])]) {
    const received: number[] = [];
    const { state } = await queryMock(t, { [API_KEYS.apiVersions]: versions }, received);
    assert.deepEqual([state, received], ['unknown', [API_KEYS.apiVersions]]);
  }
});

test('a SASL listener and a denied request give unauthorized', async (t) => {
  const sasl = { [API_KEYS.apiVersions]: listVersions([55, 1], [60, 1]) };
  for (const bodies of [
    sasl,
    { ...sasl, [API_KEYS.describeCluster]: '00000000001f000101ffffffff018000000000' },
    { ...getBodies('healthy/m2'), [API_KEYS.describeQuorum]: '001f0100' },
  ])
    assert.equal((await queryMock(t, bodies)).state, 'unauthorized');
});

test('a TLS listener gives a status with TLS settings, and unknown without them', {
  skip: skipWithout('openssl'),
}, async (t) => {
  const authority = createCertificateAuthority(t);
  const { cert, key } = authority.issue('controller');
  const server = createServer(
    { cert: authority.textOf(cert), key: authority.textOf(key) },
    (socket) => answerWith(getBodies('healthy/m2'))(socket.on('error', () => {})),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const address = server.address();
  assert.ok(typeof address === 'object' && address !== null);
  const tls = { ca: authority.textOf(authority.ca), serverName: 'controller', isUnverified: false };
  const client = { tls, authorization: null };
  assert.equal((await queryStatus('kafka-kraft', address.port, { client })).state, 'serving');
  assert.equal((await queryStatus('kafka-kraft', address.port)).state, 'unknown');
});

test('silence counts as a hang only after the server has answered the same requests', async (t) => {
  let accept = (_socket: Socket): void => {};
  const port = await serveTcp(t, (socket) => {
    accept(socket);
  });
  const adapter = createKafkaAdapter({ clock: () => 0, isOneShot: false });
  t.after(() => adapter.close?.());
  async function queryState(timeoutMs: number): Promise<string> {
    adapter.close?.();
    const target = { host: '127.0.0.1', port, timeoutMs, maxBytes: MAX_BYTES };
    return (await adapter.query(target)).status.state;
  }
  assert.equal(await queryState(50), 'unknown');
  accept = answerWith(getBodies('healthy/m2'));
  assert.equal(await queryState(30_000), 'serving');
  accept = () => {};
  assert.equal(await queryState(50), 'unresponsive');
});

const CONTROLLERS = ['a', 'b'].map((host, id) => ({ id, host }));
const CLUSTER = { errorCode: 0, clusterId: null, leaderId: 0, controllers: CONTROLLERS };

function describeQuorum(logEndOffset: number, caughtUpAtMs: number): QuorumDescription {
  const voters = [
    { id: 0, logEndOffset: 1_001, caughtUpAtMs: 60_000 },
    { id: 1, logEndOffset, caughtUpAtMs },
  ];
  const leader = { leaderId: 0, epoch: 1, highWatermark: 1_000 };
  return { errorCode: 0, ...leader, voters, observerIds: [], controllers: [] };
}

test('a voter lags only if it stays behind, or is far behind a new leader', () => {
  for (const [offset, caughtUpAtMs, epochAgeMs, isLagging] of [
    [1_000, 0, 60_000, false],
    [500, 59_000, 60_000, false],
    [999, 50_000, 60_000, true],
    [-1, -1, 0, false],
    [998, -1, 0, false],
    [500, -1, 0, true],
    [-1, -1, 6_000, true],
  ] as const) {
    const quorum = describeQuorum(offset, caughtUpAtMs);
    const { laggingVoters } = deriveControllerStatus(CLUSTER, quorum, epochAgeMs);
    assert.deepEqual(laggingVoters, isLagging ? ['b'] : [], `${offset} ${caughtUpAtMs}`);
  }
});

test('a host that several controllers share identifies none of them', () => {
  const controllers = CONTROLLERS.map(({ id }) => ({ id, host: 'machine' }));
  const status = deriveControllerStatus({ ...CLUSTER, controllers }, describeQuorum(0, 0), 0);
  assert.deepEqual([status.leader, status.laggingVoters], [null, []]);
});

test('the member list is unknown unless every voter has a host that identifies it', () => {
  const leader = { id: 0, host: 'a' };
  for (const others of [[], ...[null, 'localhost', 'a'].map((host) => [{ id: 1, host }])]) {
    const cluster = { ...CLUSTER, controllers: [leader, ...others] };
    const status = deriveControllerStatus(cluster, describeQuorum(0, 0), 0);
    assert.deepEqual([status.members, status.isMemberListLeaderOnly], [null, undefined]);
    const quorum = { ...describeQuorum(0, 0), controllers: CONTROLLERS };
    const { members } = deriveControllerStatus(cluster, quorum, 0);
    assert.deepEqual(
      members?.map(({ hosts }) => hosts),
      [['a'], ['b']],
    );
  }
});

test('brokers, removed controllers and unidentified observers are not members', () => {
  const others = [
    { id: 2, host: 'removed' },
    { id: 3, host: 'localhost' },
  ];
  const cluster = { ...CLUSTER, controllers: [...CONTROLLERS, ...others] };
  // A voter whose disk was replaced also appears among the observers.
  const quorum = { ...describeQuorum(0, 0), observerIds: [1, 3, 100] };
  assert.deepEqual(deriveControllerStatus(cluster, quorum, 0).members, [
    { hosts: ['a'], voter: true, self: true },
    { hosts: ['b'], voter: true, self: false },
  ]);
});

test('the parser waits for a truncated response, and fails cleanly on a damaged one', () => {
  const random = randomNumbers(48);
  const pick = (count: number): number => Math.floor(random() * count);
  const bodies = getBodies('catching-up/m2');
  const samples: readonly (readonly [KafkaRequest<unknown>, string | undefined])[] = [
    [API_VERSIONS_REQUEST, bodies[API_KEYS.apiVersions]],
    [FEATURES_REQUEST, FEATURES.loaded],
    [DESCRIBE_CLUSTER_REQUEST, bodies[API_KEYS.describeCluster]],
    [buildDescribeQuorumRequest(1), bodies[API_KEYS.describeQuorum]],
    [buildDescribeQuorumRequest(2), QUORUM_V2],
  ];
  for (const [request, body = ''] of samples) {
    const frame = buildFrame(request.apiKey, 1, body);
    assert.notEqual(parseResponse(request, 1, frame, MAX_BYTES), undefined);
    assert.throws(() => parseResponse(request, 1, frame, frame.length - 1), RequestError);
    for (let length = 0; length < frame.length; length += 1)
      assert.equal(parseResponse(request, 1, frame.subarray(0, length), MAX_BYTES), undefined);
    for (let round = 0; round < 2_000; round += 1) {
      const damaged = Buffer.from(frame);
      for (let changes = 1 + pick(4); changes > 0; changes -= 1)
        damaged[pick(damaged.length)] = random() < 0.3 ? 0xff : pick(256);
      try {
        parseResponse(request, 1, damaged, MAX_BYTES);
      } catch (error) {
        assert.ok(error instanceof RequestError, damaged.toString('hex'));
      }
    }
  }
});

test('an error code of DescribeQuorum never counts as an empty list of lagging voters', () => {
  for (const [errorCode, state] of [
    [6, 'serving'],
    [31, 'unauthorized'],
    [-1, 'unknown'],
    [999, 'unknown'],
  ] as const) {
    const status = deriveControllerStatus(CLUSTER, { ...describeQuorum(0, 0), errorCode }, 0);
    assert.deepEqual(
      [status.state, status.members, status.laggingVoters],
      [state, null, undefined],
    );
  }
});
