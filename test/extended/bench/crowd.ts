/** Opens tens of thousands of idle client connections, which several processes must hold. */
import { buildTestProgramCommand, type Program, startProgram } from '../../support/programs.ts';
import type { Namespace } from './network.ts';

/** The user, the source address and the inbound port of Istio's proxy. */
export const PROXY = { uid: 1_337, sourceAddress: '127.0.0.6', port: 15_006 };

/** Gives a namespace the addresses of the clients and of the peers. */
export const ROUTE_TO_OUTSIDE = 'ip route add local 10.200.0.0/15 dev lo'.split(' ');
export const PEER_ADDRESSES = ['10.201.0.2', '10.201.0.3'];

export function getClientAddress(index: number): string {
  return `10.200.${Math.floor(index / 250)}.${1 + (index % 250)}`;
}

/** A process is usually limited to 20,000 descriptors. */
const SOCKETS_PER_HOLDER = 18_000;

interface ConnectionEnd extends Pick<Namespace, 'inside'> {
  readonly isProxy?: boolean;
}

/** Connects `count` clients to a port on which nothing listens yet, and returns the holders. */
export async function connectCrowd(
  count: number,
  client: ConnectionEnd,
  server: ConnectionEnd & { readonly address: string; readonly port: number },
): Promise<Program[]> {
  const holders: Program[] = [];
  for (let first = 0; first < count; first += SOCKETS_PER_HOLDER) {
    const args = [server.address, server.port, first, Math.min(SOCKETS_PER_HOLDER, count - first)];
    const start = ({ inside, isProxy }: ConnectionEnd, role: string): Program => {
      const end = isProxy ? `proxy-${role}` : role;
      return startProgram(
        inside(buildTestProgramCommand('extended/bench/holder.ts', end, ...args.map(String))),
      );
    };
    const accepting = start(server, 'server');
    await accepting.nextLine();
    const dialing = start(client, 'client');
    await Promise.all([accepting.nextLine(), dialing.nextLine()]);
    holders.push(accepting, dialing);
  }
  return holders;
}
