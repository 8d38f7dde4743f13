import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { queryEnvoy } from '../../../../src/agent/evidence/mesh/admin.ts';
import type { EnvoyPortConfig, EnvoyResponse } from '../../../../src/common/model/evidence.ts';
import { type FakeAdminResponses, startFakeAdmin } from './fake-admin.ts';

/** Trimmed responses of a real Envoy configured by istiod 1.32, with the expected results. */
const CASES = new URL('../../../fixtures/envoy/istiod/', import.meta.url);
const PORTS = [2181, 2888, 3888] as const;
const PEER_PORTS = [2888, 3888];

interface Case {
  readonly about: string;
  readonly server_info: { readonly node: { readonly metadata: Readonly<Record<string, unknown>> } };
  readonly clusters_answer: { readonly configs: readonly unknown[] };
  readonly listeners_answer_all_inbound: { readonly configs: readonly unknown[] };
  readonly expected: {
    readonly ports: Readonly<
      Record<
        string,
        { readonly delivery: string; readonly address?: string; readonly mtls: string }
      >
    >;
    readonly causes: readonly string[];
  };
}

function readRecording(name: string): Case {
  return JSON.parse(readFileSync(new URL(name, CASES), 'utf8'));
}

type Answered = Extract<EnvoyResponse, { readonly kind: 'answered' }>;

async function queryRecording(
  t: TestContext,
  recording: Case,
  changes: Partial<FakeAdminResponses> & {
    readonly metadata?: Readonly<Record<string, unknown>>;
  } = {},
): Promise<Answered> {
  const { metadata, ...answers } = changes;
  const { node } = recording.server_info;
  const port = await startFakeAdmin(t, {
    serverInfo: {
      ...recording.server_info,
      node: { ...node, metadata: { ...node.metadata, ...metadata } },
    },
    clusters: recording.clusters_answer,
    listeners: recording.listeners_answer_all_inbound,
    statuses: { cluster_statuses: [] },
    ...answers,
  });
  const options = { watchedPorts: PORTS, timeoutMs: 4000, maxBytes: 1_048_576 };
  const answer = await queryEnvoy({ ...options, peerPorts: PEER_PORTS, port });
  assert.ok(answer.kind === 'answered');
  return answer;
}

const address = ({ delivery }: EnvoyPortConfig): string | null | undefined =>
  delivery.kind === 'original-destination'
    ? delivery.source
    : delivery.kind === 'loopback'
      ? delivery.address
      : undefined;

const listDeliveryKinds = ({ ports }: Answered): string[] =>
  PORTS.map((port) => `${ports.get(port)?.delivery.kind} ${ports.get(port)?.mtls}`);

for (const name of readdirSync(CASES).filter((file) => file.endsWith('.json'))) {
  const recording = readRecording(name);

  test(`the delivery, the mTLS mode and the causes match: ${name}`, async (t) => {
    const answer = await queryRecording(t, recording);
    assert.deepEqual(answer.missing, []);
    for (const [port, expected] of Object.entries(recording.expected.ports)) {
      const read = answer.ports.get(Number(port));
      assert.ok(read);
      assert.equal(read.delivery.kind, expected.delivery, port);
      assert.equal(read.mtls, expected.mtls, port);
      if (expected.address !== undefined) assert.equal(address(read), expected.address, port);
    }
    const causes = PEER_PORTS.flatMap((port) => answer.ports.get(port)?.causes ?? []);
    // The expectation lists the merged Sidecar too, but the chains name it only for port 2181,
    // which is not delivered to loopback.
    const expected = name.startsWith('sidecar-merge')
      ? recording.expected.causes.slice(0, 1)
      : recording.expected.causes;
    assert.deepEqual([...new Set(causes)], expected);
  });
}

const EXCLUDE = 'traffic.sidecar.istio.io/excludeInboundPorts';
const INCLUDE = 'traffic.sidecar.istio.io/includeInboundPorts';
const strict = readRecording('exclude-inbound-ports.json');
const captured = 'original-destination strict';
const bypassed = 'not-captured not-captured';
const unknown = 'unknown unknown';

for (const [title, annotations, expected] of [
  ['empty annotations', {}, [captured, captured, captured]],
  ['no annotations', undefined, [captured, captured, captured]],
  ['an exclusion with spaces', { [EXCLUDE]: ' 2888 , 3888,' }, [captured, bypassed, bypassed]],
  ['an empty exclusion', { [EXCLUDE]: '' }, [captured, captured, captured]],
  ['all ports included', { [INCLUDE]: '*' }, [captured, captured, captured]],
  [
    'all ports but one included',
    { [INCLUDE]: '*', [EXCLUDE]: '2181' },
    [bypassed, captured, captured],
  ],
  ['a list of included ports', { [INCLUDE]: '2181, 3888' }, [captured, bypassed, captured]],
  // istio-iptables applies exclusions only if the included ports are `*`.
  [
    'a list and an exclusion',
    { [INCLUDE]: '2181', [EXCLUDE]: '2181' },
    [captured, bypassed, bypassed],
  ],
  ['no port included', { [INCLUDE]: '' }, [bypassed, bypassed, bypassed]],
  ['an invalid port list', { [EXCLUDE]: 'quorum' }, [unknown, unknown, unknown]],
  ['a value that is not a string', { [INCLUDE]: 2888 }, [unknown, unknown, unknown]],
] as const) {
  for (const mode of ['REDIRECT', 'TPROXY', undefined]) {
    test(`port redirection with ${title} and interception mode ${mode ?? 'unset'}`, async (t) => {
      const metadata = { ANNOTATIONS: annotations, INTERCEPTION_MODE: mode };
      assert.deepEqual(listDeliveryKinds(await queryRecording(t, strict, { metadata })), expected);
    });
  }
}

test('the interception mode falls back to the annotation, and an unrecognized mode is unknown', async (t) => {
  const annotation = { 'sidecar.istio.io/interceptionMode': 'NONE' };
  const none = { ANNOTATIONS: annotation, INTERCEPTION_MODE: undefined };
  assert.deepEqual(listDeliveryKinds(await queryRecording(t, strict, { metadata: none })), [
    bypassed,
    bypassed,
    bypassed,
  ]);
  const other = { INTERCEPTION_MODE: 'EBPF' };
  assert.deepEqual(listDeliveryKinds(await queryRecording(t, strict, { metadata: other })), [
    unknown,
    unknown,
    unknown,
  ]);
});

test('without interception a cluster whose listener was not seen leaves the port unknown', async (t) => {
  const answer = await queryRecording(t, readRecording('interception-none.json'), {
    listeners: 'cut',
  });
  assert.deepEqual(listDeliveryKinds(answer), [bypassed, unknown, bypassed]);
});

test('the redirection is known if the proxy reports annotations', async (t) => {
  const bare = { ANNOTATIONS: undefined };
  for (const [metadata, redirection] of [
    [{}, 'told'],
    [bare, 'told'],
    [{ ...bare, ISTIO_VERSION: '1.12.0' }, 'told'],
    [{ ...bare, ISTIO_VERSION: '1.11.8' }, 'not-told'],
    [{ ...bare, ISTIO_VERSION: undefined }, 'not-told'],
    [{ ISTIO_VERSION: '1.11.8' }, 'told'],
  ] as const) {
    assert.equal((await queryRecording(t, strict, { metadata })).redirection, redirection);
  }
});

test('server_info needs only a version', async (t) => {
  const { version, istioVersion, ports } = await queryRecording(
    t,
    readRecording('sidecar-unix.json'),
    {
      serverInfo: { node: { metadata: { ISTIO_VERSION: '1.30.0' } } },
    },
  );
  assert.deepEqual([version, istioVersion], [null, '1.30.0']);
  assert.equal(ports.get(2181)?.delivery.kind, 'unix');
  const port = await startFakeAdmin(t, { serverInfo: { node: {} }, clusters: {}, listeners: {} });
  const options = { watchedPorts: PORTS, timeoutMs: 4000, maxBytes: 1_048_576, port };
  assert.equal((await queryEnvoy(options)).kind, 'failed');
});

/** Realistic names of the other services in a large mesh. */
function createLargeMesh(services: number): readonly string[] {
  return Array.from(
    { length: services },
    (_, at) => `outbound|2888||zk-${at}.ns.svc.cluster.local`,
  );
}

test('the filters exclude the clusters and listeners of thousands of other services', async (t) => {
  const recording = readRecording('sidecar-capture-none.json');
  const clusters = createLargeMesh(10_000).map((name) => ({ cluster: { name, type: 'EDS' } }));
  const listeners = createLargeMesh(5_000).map((_, at) => ({
    name: `10.${at >> 8}.${at & 255}.7_2888`,
    active_state: { listener: { traffic_direction: 'OUTBOUND', filter_chains: [{}] } },
  }));
  const host = { address: { socket_address: { address: '10.96.0.12', port_value: 3888 } } };
  const failed = { ...host, stats: [{ name: 'cx_connect_fail', value: '4' }] };
  const statuses = [
    ...createLargeMesh(5_000).map((name) => ({
      name: name.replace('2888', '8080'),
      host_statuses: [host],
    })),
    { name: 'outbound|3888||zk-headless.lab.svc.cluster.local', host_statuses: [failed] },
  ];
  const answer = await queryRecording(t, recording, {
    serverInfo: {
      ...recording.server_info,
      node: {
        ...recording.server_info.node,
        id: 'sidecar~10.96.0.11~zk-0.lab~lab.svc.cluster.local',
      },
    },
    clusters: { configs: [...clusters, ...recording.clusters_answer.configs] },
    listeners: { configs: [...listeners, ...recording.listeners_answer_all_inbound.configs] },
    statuses: { cluster_statuses: statuses },
  });
  // Without the members' addresses, only the outbound listeners cannot be filtered.
  assert.deepEqual(answer.tooLong, ['all-listeners']);
  assert.equal(answer.missing.length, 1);
  assert.deepEqual(listDeliveryKinds(answer), [captured, 'loopback disable', 'catch-all strict']);
  assert.deepEqual(answer.connectFailures, [{ address: '10.96.0.12', port: 3888, failures: 4 }]);
});

test('the filter matches a listener on an IPv6 address', async (t) => {
  const recording = readRecording('sidecar-capture-none.json');
  const text = JSON.stringify(recording.listeners_answer_all_inbound).replaceAll(
    '10.96.0.11',
    'fd00::11',
  );
  const answer = await queryRecording(t, recording, {
    metadata: { INSTANCE_IPS: '10.96.0.11,fd00::11' },
    listeners: JSON.parse(text),
  });
  assert.deepEqual(listDeliveryKinds(answer), [captured, 'loopback disable', 'catch-all strict']);
});

test('the result names the Sidecar resource that configured the forwarding', async (t) => {
  const answer = await queryRecording(t, readRecording('interception-none.json'));
  assert.deepEqual(answer.ports.get(2888)?.sidecar, { namespace: 'lab', name: 'zk' });
});

test('the ports of a pod without a Service use the catch-all cluster', async (t) => {
  const catchAll = 'catch-all strict';
  const answer = await queryRecording(t, strict, {
    clusters: { configs: [] },
    metadata: { ANNOTATIONS: {} },
  });
  // The chains match specific ports, as they would with a Service, but the mTLS mode is the same.
  assert.deepEqual(listDeliveryKinds(answer), [catchAll, catchAll, catchAll]);
  assert.deepEqual(answer.missing, []);
  assert.deepEqual(answer.connectFailures, []);
});
