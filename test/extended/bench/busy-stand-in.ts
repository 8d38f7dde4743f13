/**
 * `busy-stand-in.ts ROLE [ADDRESS]` plays one part of the pods in busy-pods.ts, and prints a line when it
 * listens. ROLE is `zookeeper`, `hazelcast`, `proxy` or `peers`.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { createFakeAdmin } from '../../agent/evidence/mesh/fake-admin.ts';
import { readEnvoyFixture } from '../../agent/evidence/mesh/fixture.ts';
import { createClientHandler, readClockMs } from '../../demo/client-port.ts';
import { createMember } from '../../demo/member.ts';
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import { HAZELCAST_PORT } from './busy-pods.ts';
import { getClientAddress, PEER_ADDRESSES, PROXY } from './crowd.ts';
import { CLIENT_INTERVAL_MS } from './groups.ts';

const HAZELCAST_HEARTBEAT_MS = 5_000;
/** The outbound and health ports by which the sidecar recognizes Istio's proxy. */
const OTHER_PROXY_PORTS = [15_001, 15_021];
const ADMIN_PORT = 15_000;
/** The source ports of the proxy's live connections lie below those of the idle clients. */
const PROXY_SOURCE_PORTS = { first: 5_000, count: 9_000 };

const [role, address = ''] = process.argv.slice(2);
const ignore = (): void => {};

if (role === 'zookeeper') await playZooKeeper();
else if (role === 'hazelcast') await playHazelcast();
else if (role === 'proxy') await playProxy();
else for (const peer of PEER_ADDRESSES) await listen(peer, HAZELCAST_PORT, sendHeartbeats);
console.log('listening');

// The peers read the pods' client endpoints from the first line. A second line starts the short sessions.
let endpoints: URL[] | null = null;
for await (const line of createInterface({ input: process.stdin })) {
  if (endpoints === null) {
    endpoints = line.split(' ').map((endpoint) => new URL(`tcp://${endpoint}`));
    await Promise.all(endpoints.map(follow));
    console.log('connected');
  } else endpoints.forEach(repeatShortSessions);
}
process.exit(0);

async function listen(host: string, port: number, serve: (socket: Socket) => void): Promise<void> {
  const server = createServer((socket) => serve(socket.on('error', ignore)));
  await once(server.listen(port, host), 'listening');
}

async function playZooKeeper(): Promise<void> {
  const settings = {
    addresses: [address, ...PEER_ADDRESSES],
    ports: ZOOKEEPER_PORTS,
    startMs: readClockMs(),
  };
  const leader = createMember(1, address, ZOOKEEPER_PORTS, createClientHandler(settings));
  await leader.start();
  await leader.lead();
}

async function playHazelcast(): Promise<void> {
  await listen('::', HAZELCAST_PORT, (client) => client.resume());
  for (const peer of PEER_ADDRESSES)
    sendHeartbeats(connect(HAZELCAST_PORT, peer).on('error', ignore));
}

function sendHeartbeats(socket: Socket): void {
  const timer = setInterval(() => socket.write('heartbeat'), HAZELCAST_HEARTBEAT_MS);
  socket.resume().on('close', () => clearInterval(timer));
}

/**
 * Node.js cannot read the original port of a redirected connection. The peers therefore dial the proxy's
 * port themselves, first for the election port and then for the quorum port.
 */
async function playProxy(): Promise<void> {
  // In this recording, the proxy delivers all three ports to the pod's address.
  const recorded = JSON.parse(readEnvoyFixture('istiod/sidecar-tls-simple'));
  process.setuid?.(PROXY.uid);
  createFakeAdmin({
    serverInfo: recorded.server_info,
    clusters: recorded.clusters_answer,
    listeners: recorded.listeners_answer_all_inbound,
  }).listen(ADMIN_PORT, '127.0.0.1');
  const { election, quorum, client } = ZOOKEEPER_PORTS;
  const nextPorts = new Map(PEER_ADDRESSES.map((peer) => [peer, [election, quorum]]));
  let dialed = 0;
  for (const port of OTHER_PROXY_PORTS) await listen('0.0.0.0', port, ignore);
  await listen('0.0.0.0', PROXY.port, (inbound) => {
    const outbound = connect({
      host: address,
      port: nextPorts.get(inbound.remoteAddress ?? '')?.shift() ?? client,
      localAddress: PROXY.sourceAddress,
      localPort: PROXY_SOURCE_PORTS.first + (dialed++ % PROXY_SOURCE_PORTS.count),
    });
    inbound.pipe(outbound.on('error', () => inbound.destroy())).pipe(inbound);
    inbound.on('error', () => outbound.destroy());
  });
}

/** Connects both peers to a ZooKeeper leader. A Hazelcast member dials its peers itself. */
async function follow({ hostname, port }: URL): Promise<void> {
  if (Number(port) === HAZELCAST_PORT) return;
  const proxied = { ...ZOOKEEPER_PORTS, election: PROXY.port, quorum: PROXY.port };
  for (const [index, peer] of PEER_ADDRESSES.entries()) {
    const follower = createMember(
      2 + index,
      peer,
      Number(port) === PROXY.port ? proxied : ZOOKEEPER_PORTS,
    );
    await follower.dialElection({ address: hostname });
    await follower.follow({ address: hostname });
  }
}

/** Each session comes from another client, sends one request, and ends. */
function repeatShortSessions({ hostname, port }: URL): void {
  let sessions = 0;
  setInterval(() => {
    const localAddress = getClientAddress(sessions++ % 1_000);
    connect({ host: hostname, port: Number(port), localAddress })
      .on('error', ignore)
      .resume()
      .end('srvr');
  }, CLIENT_INTERVAL_MS);
}
