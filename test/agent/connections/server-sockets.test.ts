import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import {
  extractServerSockets,
  type ServerSocketOptions,
} from '../../../src/agent/connections/server-sockets.ts';
import { createProcNetTcpParser } from '../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../src/agent/sockets/table.ts';
import type { Link, ServerSockets } from '../../../src/common/model/link.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import {
  APP,
  buildTable,
  istioSidecar,
  listens,
  member,
  orphan,
  PEERS,
  POD,
  PROXY,
  row,
  unanswered,
  withoutUids,
} from './rows.ts';
import { withTcpInfo } from './tcp-info.ts';

const [PEER, OTHER] = PEERS;

function extractSockets(
  table: SocketTable | readonly Socket[],
  options: Partial<ServerSocketOptions> = {},
): ServerSockets {
  const whole = 'listeners' in table ? table : buildTable(table);
  return extractServerSockets(whole, {
    profile: zookeeper,
    podAddresses: [POD],
    mesh: 'auto',
    wasPassthrough: false,
    memberAddresses: null,
    owner: { given: [], learned: [], trusted: [] },
    ...options,
  });
}

/** Formats each link as a line with its direction, port, peer, state and path. */
function formatLinks({ links }: { readonly links: readonly Link[] }): string[] {
  return links.map(
    ({ direction, port, peer, state, path }) => `${direction} ${port} ${peer} ${state} ${path}`,
  );
}

function captured({ capturedPeers }: ServerSockets): string[] {
  return capturedPeers.map(({ address }) => address);
}

/** Loads a socket table that was recorded in pod A (10.96.8.10) or pod B (10.96.8.11). */
function capture(name: string): SocketTable {
  const scanner = createProcNetTcpParser({
    watched: groupPortsByPurpose(zookeeper, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS),
    rowCap: 4096,
    littleEndian: true,
  });
  scanner.push(readFileSync(new URL(`../../fixtures/rows/${name}.tcp`, import.meta.url)));
  scanner.end();
  return scanner.table();
}

const POD_A = { podAddresses: ['10.96.8.10'] };
const POD_B = { podAddresses: ['10.96.8.11'] };

test('recorded with REDIRECT: the connecting pod has one link with the state of the upstream socket', () => {
  const result = extractSockets(capture('passthrough_ok.podA'), POD_A);
  assert.deepEqual(formatLinks(result), ['outbound 3888 10.96.8.11 up through-proxy']);
  assert.equal(result.mesh.proxyOwner.kind === 'uid' && result.mesh.proxyOwner.uid, 1337);
});

test('recorded with REDIRECT: the accepting pod has one link, and only the proxy port shows its source', () => {
  const result = extractSockets(capture('passthrough_ok.podB'), POD_B);
  assert.deepEqual(formatLinks(result), ['inbound 3888 null up through-proxy']);
  assert.equal(result.mesh.inbound, 'passthrough');
  assert.deepEqual(captured(result), ['10.96.8.10']);
  assert.equal(result.links[0]?.unreadBytes, 5);
});

test('recorded with dropped packets: the link is connecting although the server socket is established', () => {
  const [link] = extractSockets(capture('passthrough_peer_blackholed.podA'), POD_A).links;
  assert.equal(link?.state, 'connecting');
  assert.equal(link?.peer, '10.96.8.11');
  assert.deepEqual(
    link?.rows.map(({ state }) => state),
    ['established', 'syn_sent'],
  );
});

test('recorded with forwarding to loopback: the connecting pod has a closing link and the accepting pod has none', () => {
  const [link] = extractSockets(capture('legacy_localhost.podA'), POD_A).links;
  assert.deepEqual([link?.peer, link?.state], ['10.96.8.11', 'closing']);
  assert.deepEqual(formatLinks(extractSockets(capture('legacy_localhost.podB'), POD_B)), []);
});

test('recorded with TPROXY: two sockets on the election port form one link with a known peer', () => {
  const result = extractSockets(capture('tproxy.podB'), POD_B);
  assert.deepEqual(formatLinks(result), ['inbound 3888 10.96.8.10 up through-proxy']);
  assert.equal(result.mesh.inbound, 'original-source');
  assert.deepEqual(formatLinks(extractSockets(capture('tproxy.podA'), POD_A)), [
    'outbound 3888 10.96.8.11 up direct',
  ]);
});

for (const name of ['passthrough_ok.podA', 'passthrough_ok.podB', 'tproxy.podB']) {
  test(`the recording ${name} gives the same links without uids`, () => {
    const pod = name.endsWith('A') ? POD_A : POD_B;
    const table = capture(name);
    assert.deepEqual(
      formatLinks(extractSockets(withoutUids(table), pod)),
      formatLinks(extractSockets(table, pod)),
    );
  });
}

test('without a mesh, each inbound or outbound socket is a link', () => {
  const result = extractSockets([
    ...member(POD, 'leader'),
    row(`${POD}:2888`, `${PEER}:40000`),
    row(`${POD}:40001`, `${OTHER}:3888`),
    row(`${POD}:3888`, `${PEER}:40002`),
  ]);
  assert.deepEqual(formatLinks(result), [
    `inbound 2888 ${PEER} up direct`,
    `inbound 3888 ${PEER} up direct`,
    `outbound 3888 ${OTHER} up direct`,
  ]);
  assert.equal(result.mesh.kind, 'none');
});

test('without a mesh, the socket state determines the link state', () => {
  const to = (port: number, changes: Partial<Socket>): Socket =>
    row(`${POD}:${port}`, `${PEER}:3888`, APP, changes);
  const result = extractSockets([
    to(1, { state: 'syn_sent', txQueueBytes: 1, timer: 'retransmit', retransmits: 4 }),
    unanswered(to(2, {}), 2),
    unanswered(to(3, {}), 3),
    to(4, { txQueueBytes: 9, timer: 'window-probe' }),
    to(5, { state: 'close_wait' }),
    orphan(row(`${POD}:3888`, `${PEER}:6`), 'established'),
    orphan(row(`${POD}:3888`, `${PEER}:7`), 'syn_recv'),
  ]);
  const states = result.links.map(({ state, stall }) => `${state} ${stall}`);
  assert.deepEqual(states, [
    'connecting null',
    'connecting null',
    'connecting null',
    'up null',
    'stalled retransmission',
    'stalled zero-window',
    'closing null',
  ]);
});

test('orphaned sockets are not links', () => {
  const gone = (['fin_wait1', 'fin_wait2', 'last_ack', 'closing', 'close_wait'] as const).map(
    (state, at) => orphan(row(`${POD}:${at + 1}`, `${PEER}:2888`), state),
  );
  assert.deepEqual(extractSockets(gone).links, []);
});

test('sockets of another pod in the same network namespace are ignored', () => {
  const result = extractSockets(
    [
      listens('127.0.0.11:3888'),
      listens('127.0.0.12:3888'),
      row('127.0.0.12:2888', '127.0.0.13:5'),
      row('127.0.0.11:6', '127.0.0.12:3888'),
      row('127.0.0.12:3888', '127.0.0.11:6'),
    ],
    { podAddresses: ['127.0.0.11'] },
  );
  assert.deepEqual(formatLinks(result), ['outbound 3888 127.0.0.12 up direct']);
  assert.deepEqual(result.listeners[0]?.addresses, ['127.0.0.11']);
});

const SIDECAR = [...istioSidecar(), ...member(POD, 'leader')];

/**
 * Creates the three sockets of an outbound link behind Istio: server, capture port and upstream.
 */
function createOutboundSockets(
  peer: string,
  port: number,
  at: number,
  beyond: Partial<Socket> = {},
): Socket[] {
  return [
    row(`${POD}:${at}`, `${peer}:${port}`, APP),
    row('127.0.0.1:15001', `${POD}:${at}`, PROXY),
    row(`${POD}:${at + 1}`, `${peer}:${port}`, PROXY, beyond),
  ];
}

/** Creates the three sockets of an inbound link behind Istio: capture port, delivery and server. */
function accepted(peer: string, port: number, at: number): Socket[] {
  return [
    row(`${POD}:15006`, `${peer}:${at}`, PROXY),
    row(`127.0.0.6:${at}`, `${POD}:${port}`, PROXY),
    row(`${POD}:${port}`, `127.0.0.6:${at}`, APP),
  ];
}

test('an outbound link behind a sidecar has the state of the upstream socket', () => {
  const states: readonly (readonly [Partial<Socket>, string])[] = [
    [{}, 'up'],
    [{ state: 'syn_sent' }, 'connecting'],
    [{ txQueueBytes: 7, timer: 'retransmit', retransmits: 3 }, 'stalled'],
    [{ txQueueBytes: 7, timer: 'window-probe' }, 'stalled'],
    [{ state: 'close_wait' }, 'closing'],
  ];
  for (const [beyond, state] of states) {
    const result = extractSockets([
      ...SIDECAR,
      ...createOutboundSockets(PEER, 2888, 40_000, beyond),
    ]);
    assert.deepEqual(formatLinks(result), [`outbound 2888 ${PEER} ${state} through-proxy`]);
    assert.equal(result.links[0]?.unackedBytes, beyond.txQueueBytes ?? 0);
  }
});

test('unacknowledged bytes are read from the upstream socket', () => {
  const rows = [...SIDECAR, ...createOutboundSockets(PEER, 2888, 40_000)];
  const sending = rows.map((one) =>
    one.local.port === 40_000 ? { ...one, state: 'close_wait' as const, rxQueueBytes: 3 } : one,
  );
  const [link] = extractSockets(sending).links;
  assert.equal(link?.state, 'closing');
  assert.equal(link?.unreadBytes, 2);
});

test('several links to one peer each get an upstream socket, the healthiest first', () => {
  const result = extractSockets([
    ...SIDECAR,
    ...createOutboundSockets(PEER, 3888, 40_000, { state: 'syn_sent' }),
    ...createOutboundSockets(PEER, 3888, 40_010),
    ...createOutboundSockets(OTHER, 3888, 40_020),
  ]);
  assert.deepEqual(formatLinks(result), [
    `outbound 3888 ${PEER} up through-proxy`,
    `outbound 3888 ${PEER} connecting through-proxy`,
    `outbound 3888 ${OTHER} up through-proxy`,
  ]);
});

test('an upstream socket that outlives its connection does not stand for the new one', () => {
  const stale = row(`${POD}:42832`, `${PEER}:2888`, PROXY);
  const current = createOutboundSockets(PEER, 2888, 43_502);
  for (const rows of [
    [stale, ...current],
    [...current, stale],
  ]) {
    const table = withTcpInfo(buildTable([...SIDECAR, ...rows]), ({ local }) => ({
      lastHeardMs: local.port === stale.local.port ? 11_216 : 212,
    }));
    const { links } = extractSockets(table);
    assert.deepEqual(
      links.map((link) => link.rows.map(({ local }) => local.port)),
      [[43_502, 43_503]],
    );
  }
});

test('a socket to a ClusterIP is merged with the proxy socket to the backing pod', () => {
  const [own, capture, beyond] = createOutboundSockets('10.255.0.1', 2888, 40_000);
  assert.ok(own && capture && beyond);
  const behind = { ...beyond, remote: { address: PEER, port: 2888 } };
  assert.deepEqual(formatLinks(extractSockets([...SIDECAR, own, capture, behind])), [
    `outbound 2888 ${PEER} up through-proxy`,
  ]);
});

test('a link that leaves through a tunnel to the same peer has the state of the tunnel', () => {
  const [own, capture] = createOutboundSockets(PEER, 2888, 40_000);
  assert.ok(own && capture);
  for (const [state, expected] of [
    ['established', 'up'],
    ['syn_sent', 'connecting'],
  ] as const) {
    const tunnel = row(`${POD}:50000`, `${PEER}:15008`, PROXY, { state });
    assert.deepEqual(formatLinks(extractSockets([...SIDECAR, own, capture, tunnel])), [
      `outbound 2888 ${PEER} ${expected} through-proxy`,
    ]);
  }
});

test('a redirected link without an upstream socket is up but unattributed', () => {
  const [own, capture] = createOutboundSockets(PEER, 2888, 40_000);
  assert.ok(own && capture);
  assert.deepEqual(formatLinks(extractSockets([...SIDECAR, own, capture])), [
    `outbound 2888 ${PEER} up unattributed`,
  ]);
});

test('a port that is not intercepted has direct links beside the proxy', () => {
  const result = extractSockets([
    ...SIDECAR,
    row(`${POD}:40000`, `${PEER}:2888`),
    row(`${POD}:3888`, `${PEER}:40001`),
  ]);
  assert.deepEqual(formatLinks(result), [
    `outbound 2888 ${PEER} up direct`,
    `inbound 3888 ${PEER} up direct`,
  ]);
});

test('inbound links behind a mesh proxy are counted by port, and their peers are listed separately', () => {
  const result = extractSockets([
    ...SIDECAR,
    ...accepted(PEER, 2888, 40_000),
    ...accepted(OTHER, 2888, 40_001),
    ...accepted(PEER, 3888, 40_002),
    ...accepted('10.96.9.9', 2181, 40_003),
  ]);
  assert.deepEqual(formatLinks(result), [
    'inbound 2888 null up through-proxy',
    'inbound 2888 null up through-proxy',
    'inbound 3888 null up through-proxy',
  ]);
  assert.deepEqual(captured(result), [PEER, OTHER, '10.96.9.9']);
  assert.equal(result.clientLinks.get(2181), 1);
});

test('the same sockets give the same links without uids', () => {
  const rows = [
    ...SIDECAR,
    ...createOutboundSockets(PEER, 3888, 41_000, { state: 'syn_sent' }),
    ...createOutboundSockets(OTHER, 3888, 41_010),
    ...accepted(PEER, 2888, 40_000),
  ];
  const table = buildTable(rows);
  assert.deepEqual(
    formatLinks(extractSockets(withoutUids(table))),
    formatLinks(extractSockets(table)),
  );
});

test('OpenShift: the owner of the capture port is the proxy', () => {
  const [app, proxy] = [1_000_650_000, 1_000_659_999];
  const result = extractSockets([
    ...istioSidecar(proxy),
    ...member(POD, 'other', app),
    row(`${POD}:40000`, `${PEER}:2888`, app),
    row('127.0.0.1:15001', `${POD}:40000`, proxy),
    row(`${POD}:40001`, `${PEER}:2888`, proxy, { state: 'syn_sent' }),
  ]);
  assert.deepEqual(formatLinks(result), [`outbound 2888 ${PEER} connecting through-proxy`]);
});

/** TPROXY: the proxy accepts on the application's port and dials it with the peer's own address. */
function createTproxySockets(
  peer: string,
  port: number,
  at: number,
  proxy: number,
  app: number,
): Socket[] {
  return [
    row(`${POD}:${port}`, `${peer}:${at}`, proxy),
    row(`${peer}:${at + 1}`, `${POD}:${port}`, proxy),
    row(`${POD}:${port}`, `${peer}:${at + 1}`, app),
  ];
}

for (const [who, app] of [
  ['different users', APP],
  ['the same user, root', 0],
] as const) {
  test(`TPROXY gives one link per peer and reveals stalls if the proxy and the server run as ${who}`, () => {
    const [outer, ...inner] = createTproxySockets(OTHER, 2888, 40_010, 0, app);
    assert.ok(outer);
    const result = extractSockets([
      ...istioSidecar(0),
      ...member(POD, 'leader', app),
      ...createTproxySockets(PEER, 2888, 40_000, 0, app),
      unanswered(outer, 4),
      ...inner,
    ]);
    assert.equal(result.mesh.kind, 'istio-sidecar');
    assert.equal(result.mesh.inbound, 'original-source');
    assert.deepEqual(formatLinks(result), [
      `inbound 2888 ${PEER} up through-proxy`,
      `inbound 2888 ${OTHER} stalled through-proxy`,
    ]);
  });
}

const ZTUNNEL = ['*:15001', '*:15006', '*:15008', '127.0.0.1:15053'].map((at) => listens(at, 0));

test('Istio ambient: peers keep their addresses, and outbound links use the shared tunnel', () => {
  const result = extractSockets([
    ...ZTUNNEL,
    ...member(POD, 'leader'),
    row(`${PEER}:45000`, `${POD}:2888`, 0),
    row(`${POD}:2888`, `${PEER}:45000`),
    row(`${POD}:15008`, `${PEER}:45001`, 0),
    row(`${POD}:40000`, `${OTHER}:3888`),
    row('127.0.0.1:15001', `${POD}:40000`, 0),
    row(`${POD}:40001`, `${OTHER}:15008`, 0),
  ]);
  assert.equal(result.mesh.kind, 'istio-ambient');
  assert.equal(result.mesh.inbound, 'original-source');
  assert.deepEqual(formatLinks(result), [
    `inbound 2888 ${PEER} up through-proxy`,
    `outbound 3888 ${OTHER} up through-proxy`,
  ]);
});

test('Linkerd: the proxy dials from the pod address, so the peer behind each link is hidden', () => {
  const proxy = 2102;
  const rows = [
    ...['*:4143', '127.0.0.1:4140', '*:4190', '*:4191'].map((at) => listens(at, proxy)),
    ...member(POD, 'leader'),
    row(`${POD}:4143`, `${PEER}:40000`, proxy),
    row(`${POD}:45000`, `${POD}:2888`, proxy),
    row(`${POD}:2888`, `${POD}:45000`),
    row(`${POD}:41000`, `${OTHER}:3888`),
    row('127.0.0.1:4140', `${POD}:41000`, proxy),
    row(`${POD}:41001`, `${OTHER}:4143`, proxy),
  ];
  const table = buildTable(rows);
  for (const shown of [table, withoutUids(table)]) {
    const result = extractSockets(shown);
    assert.equal(result.mesh.kind, 'linkerd');
    assert.deepEqual(captured(result), [PEER]);
    assert.deepEqual(formatLinks(result), [
      'inbound 2888 null up through-proxy',
      `outbound 3888 ${OTHER} up through-proxy`,
    ]);
  }
});

test('Kuma: the proxy forwards from 127.0.0.6, and its admin port distinguishes it from Istio', () => {
  const result = extractSockets([
    ...['*:15001', '*:15006', '127.0.0.1:9901'].map((at) => listens(at, 5678)),
    ...member(POD, 'leader'),
    row(`${POD}:15006`, `${PEER}:40000`, 5678),
    row('127.0.0.6:40000', `${POD}:2888`, 5678),
    row(`${POD}:2888`, '127.0.0.6:40000'),
  ]);
  assert.deepEqual([result.mesh.kind, result.mesh.inbound], ['kuma', 'passthrough']);
  assert.deepEqual(formatLinks(result), ['inbound 2888 null up through-proxy']);
});

test('Consul: the proxy accepts peers on port 20000 and forwards from loopback', () => {
  const result = extractSockets([
    ...['*:20000', '127.0.0.1:15001'].map((at) => listens(at, 5995)),
    listens('*:2181'),
    listens('*:3888'),
    listens('*:2888'),
    row(`${POD}:20000`, `${PEER}:40000`, 5995),
    row('127.0.0.1:45000', '127.0.0.1:2888', 5995),
    row('127.0.0.1:2888', '127.0.0.1:45000'),
  ]);
  assert.deepEqual([result.mesh.kind, result.mesh.inbound], ['consul', 'loopback']);
  assert.deepEqual(formatLinks(result), ['inbound 2888 null up through-proxy']);
  assert.deepEqual(captured(result), [PEER]);
});

test('Istio before 1.10 forwards from loopback to a wildcard listener', () => {
  const rows = [
    ...istioSidecar(),
    listens('*:3888'),
    row(`${POD}:15006`, `${PEER}:40000`, PROXY),
    row('127.0.0.1:45104', '127.0.0.1:3888', PROXY),
    row('127.0.0.1:3888', '127.0.0.1:45104'),
  ];
  const table = buildTable(rows);
  for (const shown of [table, withoutUids(table)]) {
    const result = extractSockets(shown);
    assert.equal(result.mesh.inbound, 'loopback');
    assert.deepEqual(formatLinks(result), ['inbound 3888 null up through-proxy']);
  }
});

test('the mesh proxy of an IPv6 pod forwards from ::6', () => {
  const pod = 'fd00:10::a';
  const result = extractSockets(
    [
      ...istioSidecar(),
      ...member(pod, 'leader'),
      row(`[${pod}]:15006`, '[fd00:10::b]:40000', PROXY),
      row('[::6]:40000', `[${pod}]:2888`, PROXY),
      row(`[${pod}]:2888`, '[::6]:40000'),
      row(`[${pod}]:41000`, '[fd00:10::c]:3888'),
      row('[::1]:15001', `[${pod}]:41000`, PROXY),
      row(`[${pod}]:41001`, '[fd00:10::c]:3888', PROXY, { state: 'syn_sent' }),
    ],
    { podAddresses: [pod] },
  );
  assert.equal(result.mesh.inbound, 'passthrough');
  assert.deepEqual(captured(result), ['fd00:10::b']);
  assert.deepEqual(formatLinks(result), [
    'inbound 2888 null up through-proxy',
    'outbound 3888 fd00:10::c connecting through-proxy',
  ]);
});

test('a configured mesh overrides detection, and "none" merges no sockets', () => {
  const rows = [...SIDECAR, ...createOutboundSockets(PEER, 2888, 40_000)];
  assert.equal(extractSockets(rows, { mesh: 'kuma' }).mesh.kind, 'kuma');
  const plain = extractSockets(rows, { mesh: 'none' });
  // If mesh handling is disabled, the proxy is treated like any other process in the pod.
  assert.equal(plain.links.length, 1);
  assert.ok(plain.foreign.length > 0);
  assert.deepEqual(plain.capturedPeers, []);
});

const FINGERPRINTS: readonly (readonly [kind: string, ports: readonly number[]])[] = [
  ['none', [2181, 3888]],
  ['none', [15_020, 15_021]],
  ['istio-sidecar', [15_001, 15_006, 15_000, 15_020, 15_021, 15_090]],
  ['istio-sidecar', [15_001, 15_006, 15_008, 15_020]],
  ['istio-ambient', [15_001, 15_006, 15_008, 15_053]],
  ['linkerd', [4140, 4143, 4190, 4191]],
  ['kuma', [15_001, 15_006, 9901]],
  ['consul', [15_001, 20_000]],
  ['unknown', [15_001, 15_006]],
  ['unknown', [15_008]],
];

for (const [kind, ports] of FINGERPRINTS) {
  test(`listeners on ${ports.join(', ')} identify the mesh as ${kind}`, () => {
    const rows = ports.map((port) => listens(`*:${port}`, PROXY));
    assert.equal(extractSockets(rows).mesh.kind, kind);
  });
}

test('pod addresses are inferred from the listeners, or else from the most frequent local address', () => {
  const untold = { podAddresses: null };
  assert.deepEqual(extractSockets(member(POD, 'other'), untold).podAddresses, [POD]);
  const guessed = extractSockets(
    [
      listens('*:3888'),
      row(`${POD}:1`, `${PEER}:3888`),
      row(`${POD}:2`, `${OTHER}:3888`),
      row('10.1.1.1:3', `${OTHER}:3888`),
      row('127.0.0.1:4', '127.0.0.1:3888'),
    ],
    untold,
  );
  assert.deepEqual(guessed.podAddresses, [POD]);
  assert.deepEqual(extractSockets([listens('*:3888')], untold).podAddresses, []);
});

test('several listeners on a port have the widest bind scope and the sum of their queues', () => {
  const reach = (...at: readonly string[]): string | undefined =>
    extractSockets(at.map((local) => listens(local, APP, 2))).listeners[0]?.reach;
  assert.equal(reach('127.0.0.1:3888'), 'loopback');
  assert.equal(reach('127.0.0.1:3888', `${POD}:3888`), 'pod');
  assert.equal(reach('127.0.0.1:3888', '*:3888'), 'wildcard');
  const [both] = extractSockets([
    listens('127.0.0.1:3888', APP, 2),
    listens('*:3888', APP, 3),
  ]).listeners;
  assert.equal(both?.acceptQueue, 5);
});

test('an inbound connection is never outbound, whatever its source port', () => {
  for (const dialled of [2888, 3888]) {
    const rows = [...member(POD, 'other'), row(`${POD}:3888`, `192.0.2.1:${dialled}`)];
    const { links } = extractSockets(rows);
    assert.deepEqual(
      links.map(({ direction, port }) => [direction, port]),
      [['inbound', 3888]],
    );
  }
});

test("the sidecars' test connections are neither links nor foreign sockets", () => {
  const table = buildTable([
    ...member(POD, 'other'),
    row(`${POD}:40000`, `${PEER}:3888`),
    row(`${POD}:40001`, `${OTHER}:3888`),
    row(`${POD}:40002`, `${OTHER}:3888`, 65532),
    row(`${POD}:3888`, `${OTHER}:40003`),
  ]);
  const sockets = extractSockets(
    withTcpInfo(table, ({ local, remote }) => {
      if (remote.address === PEER) return {};
      return local.port === 3888
        ? { sentBytes: 0, receivedBytes: 7 }
        : { sentBytes: 7, receivedBytes: 0 };
    }),
  );
  assert.deepEqual(formatLinks(sockets), [`outbound 3888 ${PEER} up direct`]);
  assert.deepEqual(sockets.foreign, []);
});
