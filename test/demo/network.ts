import { once } from 'node:events';
import { createServer } from 'node:net';
import type { Ports } from './member.ts';

/** The addresses and ports on which the stand-in members can listen. */
export interface DemoNetwork {
  readonly addresses: readonly string[];
  readonly ports: Ports;
}

const DEFAULT_ADDRESSES = ['127.0.0.11', '127.0.0.12', '127.0.0.13'];
const MAX_ATTEMPTS = 20;

/**
 * Finds three loopback addresses on which the ports are free, preferring the default addresses. If a
 * wildcard listener holds one of the ports, `replace` selects other ports and `refuse` throws.
 */
export async function findDemoNetwork(
  ports: Ports,
  whenTaken: 'replace' | 'refuse',
): Promise<DemoNetwork> {
  const usual = { addresses: DEFAULT_ADDRESSES, ports };
  if (await isFree(usual)) return usual;
  for (let tried = 0; tried < MAX_ATTEMPTS; tried += 1) {
    const network = { addresses: pickRandomAddresses(), ports };
    if (await isFree(network)) return network;
  }
  for (let tried = 0; whenTaken === 'replace' && tried < MAX_ATTEMPTS; tried += 1) {
    const network = { addresses: pickRandomAddresses(), ports: pickRandomPorts() };
    if (await isFree(network)) return network;
  }
  const { client, quorum, election } = ports;
  throw new Error(
    `ports ${client}, ${quorum} and ${election} are not free on any loopback address tried: ` +
      'free them, or give others with --ports client=…,quorum=…,election=…',
  );
}

/** Returns a port that is free on all the addresses, preferring `wanted`. */
export async function findPort(wanted: number, addresses: readonly string[]): Promise<number> {
  for (let tried = 0; tried < MAX_ATTEMPTS; tried += 1) {
    const port = tried === 0 ? wanted : pickInteger(10_000, 32_000);
    if (await isFreeOn(port, addresses)) return port;
  }
  return wanted;
}

/**
 * Gives each member its own client port, as in an ensemble on one host. The members share a socket
 * table, in which a sidecar counts clients by their port alone.
 */
export async function findClientPorts(
  { addresses, ports }: DemoNetwork,
  reserved: readonly number[],
): Promise<number[]> {
  const taken = [ports.quorum, ports.election, ...reserved];
  const found = [ports.client];
  for (let step = 1; found.length < addresses.length; step += 1) {
    if (step > MAX_ATTEMPTS)
      throw new Error(
        `the ports after ${ports.client} are not free: choose another client port with --ports`,
      );
    const port = ports.client + step;
    if (!taken.includes(port) && (await isFreeOn(port, addresses))) found.push(port);
  }
  return found;
}

async function isFree({ addresses, ports }: DemoNetwork): Promise<boolean> {
  for (const port of [ports.client, ports.quorum, ports.election]) {
    if (!(await isFreeOn(port, addresses))) return false;
  }
  return true;
}

async function isFreeOn(port: number, addresses: readonly string[]): Promise<boolean> {
  for (const address of addresses) {
    const server = createServer();
    try {
      server.listen(port, address);
      await once(server, 'listening');
    } catch {
      return false;
    } finally {
      server.close();
    }
  }
  return true;
}

/** Picks three consecutive addresses in 127.0.0.0/8, all of which is loopback on Linux. */
function pickRandomAddresses(): string[] {
  const net = `127.${pickInteger(1, 250)}.${pickInteger(1, 250)}`;
  const first = pickInteger(1, 250);
  return [0, 1, 2].map((step) => `${net}.${first + step}`);
}

/** Picks three ports below the kernel's default ephemeral range, which starts at 32768. */
export function pickRandomPorts(): Ports {
  const first = pickInteger(10_000, 32_000);
  return { client: first, quorum: first + 1, election: first + 2 };
}

function pickInteger(low: number, high: number): number {
  return low + Math.floor(Math.random() * (high - low + 1));
}
