import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createProcNetTcpParser } from '../../../../src/agent/sockets/proc.ts';
import { findPartitionedGroups } from '../../../../src/cli/diagnose/analyze/causes/network-causes.ts';
import {
  analyzeNetworkPaths,
  type NetworkPathEndpoint,
} from '../../../../src/cli/diagnose/analyze/paths.ts';
import type { Socket, TcpState } from '../../../../src/common/model/socket.ts';

const EMPTY = createProcNetTcpParser({
  watched: { counted: [], peer: [], capture: [], markers: [] },
  rowCap: 1,
}).table();

type SocketFields = Partial<Socket> & { readonly from: string; readonly to: string };

function createSocket({ from, to, ...more }: SocketFields): Socket {
  const endpoint = (text: string) => {
    const [address = '', port = '0'] = text.split(':');
    return { address, port: Number(port) };
  };
  return {
    local: endpoint(from),
    remote: endpoint(to),
    state: 'established',
    txQueueBytes: 0,
    rxQueueBytes: 0,
    timer: 'none',
    retransmits: 0,
    unansweredProbes: 0,
    owner: { kind: 'uid', uid: 1000 },
    accepted: true,
    ...more,
  };
}

interface EndpointOptions {
  readonly first: readonly SocketFields[];
  readonly second: readonly SocketFields[];
  readonly duplicates?: readonly [number, number];
  readonly mesh?: NetworkPathEndpoint['mesh'];
  readonly apartMs?: number;
}

function createEndpoint(
  name: string,
  address: string,
  options: EndpointOptions,
): NetworkPathEndpoint {
  const [before, now] = options.duplicates ?? [0, 0];
  const apartMs = options.apartMs ?? 2_000;
  const read = (rows: readonly SocketFields[], startMs: number, duplicates: number) => ({
    startMs,
    endMs: startMs,
    duplicates,
    table: { ...EMPTY, connections: rows.map(createSocket) },
  });
  return {
    name,
    addresses: [address],
    mesh: options.mesh ?? 'none',
    hostNetwork: false,
    reads: [read(options.first, 0, before), read(options.second, apartMs, now)],
  };
}

const A = '10.0.0.1';
const B = '10.0.0.2';
const aToB: SocketFields = { from: `${A}:40000`, to: `${B}:2888` };
const bToA: SocketFields = { from: `${B}:2888`, to: `${A}:40000` };
const withRetransmissions = (one: SocketFields): SocketFields => ({
  ...one,
  txQueueBytes: 50,
  timer: 'retransmit',
  retransmits: 5,
});
const withState = (one: SocketFields, name: TcpState): SocketFields => ({ ...one, state: name });

function analyzePath(a: EndpointOptions, b: EndpointOptions) {
  const [path] = analyzeNetworkPaths([createEndpoint('a', A, a), createEndpoint('b', B, b)]);
  assert.ok(path);
  return path;
}

test('a path is connected if both ends have a healthy connection', () => {
  const path = analyzePath({ first: [aToB], second: [aToB] }, { first: [bToA], second: [bToA] });
  assert.equal(path.kind, 'connected');
  assert.equal(
    analyzePath({ first: [], second: [] }, { first: [], second: [] }).kind,
    'not-connected',
  );
});

test('a connection is half-open only if one end lacks it in two reads that are 2 s apart', () => {
  const none = { first: [], second: [] };
  const established = { first: [aToB], second: [aToB] };
  const path = analyzePath(established, none);
  assert.equal(path.kind, 'half-open');
  assert.deepEqual(path.evidence, [
    'a: ESTABLISHED 10.0.0.1:40000 10.0.0.2:2888 uid=1000 recv-q=0 send-q=0',
    'b: has no such connection',
  ]);
  // None of the following cases is enough evidence for a half-open connection.
  assert.notEqual(analyzePath({ first: [], second: [aToB] }, none).kind, 'half-open');
  assert.notEqual(analyzePath(established, { first: [bToA], second: [] }).kind, 'half-open');
  assert.notEqual(analyzePath(established, { first: [], second: [bToA] }).kind, 'half-open');
  assert.equal(analyzePath({ ...established, apartMs: 1_999 }, none).kind, 'unknown');
  assert.equal(analyzePath(established, { ...none, apartMs: 1_000 }).kind, 'unknown');
  assert.equal(analyzePath({ ...established, mesh: 'istio-sidecar' }, none).kind, 'unknown');
  assert.equal(analyzePath(established, { ...none, mesh: 'unknown' }).kind, 'unknown');
});

test('the two ends are not compared if NAT is in use', () => {
  const throughNode: SocketFields = { from: `${B}:2888`, to: '192.168.0.9:31000' };
  const path = analyzePath(
    { first: [aToB], second: [aToB] },
    { first: [throughNode], second: [throughNode] },
  );
  assert.equal(path.kind, 'unknown');
  assert.match(path.reason, /b has a connection with 192\.168\.0\.9/);
});

test('unacknowledged data shows packet loss in its direction', () => {
  const path = analyzePath(
    { first: [aToB], second: [withRetransmissions(aToB)] },
    { first: [bToA], second: [bToA] },
  );
  assert.equal(path.kind, 'one-way');
  assert.deepEqual(path.lost, { from: 'a', to: 'b' });
  assert.equal(path.otherArrives, false);
});

test('retransmissions at both ends show loss in both directions, unless one end receives duplicates', () => {
  const lossy = { first: [withRetransmissions(aToB)], second: [withRetransmissions(aToB)] };
  const lossyPeer = { first: [withRetransmissions(bToA)], second: [withRetransmissions(bToA)] };
  assert.equal(analyzePath(lossy, lossyPeer).kind, 'cut');
  const path = analyzePath({ ...lossy, duplicates: [3, 7] }, lossyPeer);
  assert.equal(path.kind, 'one-way');
  assert.deepEqual(path.lost, { from: 'a', to: 'b' });
  assert.equal(path.otherArrives, true);
});

test('a received SYN with a lost SYN-ACK proves one-way loss', () => {
  const synSent = withState({ from: `${B}:50000`, to: `${A}:3888` }, 'syn_sent');
  const synReceived = withState({ from: `${A}:3888`, to: `${B}:50000` }, 'syn_recv');
  const path = analyzePath(
    { first: [], second: [synReceived] },
    { first: [synSent], second: [synSent] },
  );
  assert.equal(path.kind, 'one-way');
  assert.deepEqual(path.lost, { from: 'a', to: 'b' });
  assert.equal(path.otherArrives, true);
});

test('a connection attempt in only one read does not count as unanswered', () => {
  const synSent = withState({ from: `${A}:50000`, to: `${B}:3888` }, 'syn_sent');
  const none = { first: [], second: [] };
  assert.equal(analyzePath({ first: [], second: [synSent] }, none).kind, 'not-connected');
  const path = analyzePath({ first: [synSent], second: [synSent] }, none);
  assert.equal(path.kind, 'one-way');
  assert.deepEqual(path.lost, { from: 'a', to: 'b' });
});

test('a single successful retransmission is not packet loss', () => {
  const once: SocketFields = { ...aToB, txQueueBytes: 50, timer: 'retransmit', retransmits: 1 };
  const path = analyzePath({ first: [aToB], second: [once] }, { first: [bToA], second: [bToA] });
  assert.equal(path.kind, 'connected');
});

test('lossy paths separate groups, and connected or unknown paths join them', () => {
  const path = (a: string, b: string, kind: 'connected' | 'cut' | 'unknown' | 'not-connected') => ({
    between: [a, b] as const,
    kind,
    lost: null,
    otherArrives: false,
    reason: '',
    evidence: [],
  });
  const partitioned = findPartitionedGroups(
    ['a', 'b', 'c'],
    [path('a', 'b', 'connected'), path('a', 'c', 'cut'), path('b', 'c', 'not-connected')],
  );
  assert.deepEqual(
    partitioned.map(({ members, others }) => ({ members, others })),
    [{ members: ['c'], others: ['a', 'b'] }],
  );
  assert.deepEqual(findPartitionedGroups(['a', 'b'], [path('a', 'b', 'not-connected')]), []);
  const joined = [path('a', 'b', 'connected'), path('a', 'c', 'cut'), path('b', 'c', 'unknown')];
  assert.deepEqual(findPartitionedGroups(['a', 'b', 'c'], joined), []);
});
