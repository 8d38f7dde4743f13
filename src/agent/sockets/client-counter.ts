import type { Address } from '../../common/model/socket.ts';
import type { SocketTableEntry } from './table.ts';

/**
 * A client's IP address is recorded only once the client has this many connections to one port.
 * Skipping the other addresses saves CPU in a pod with thousands of clients.
 */
const MIN_BUSY_CONNECTIONS = 8;
/**
 * The maximum number of client addresses that one scan tracks for each port. Further addresses are
 * ignored to limit memory use.
 */
const MAX_CLIENTS_PER_PORT = 4_096;

interface Client {
  /**
   * The client's IP address, or an empty string until the client has `MIN_BUSY_CONNECTIONS`
   * connections.
   */
  address: Address;
  connections: number;
}

/**
 * Creates a function that counts inbound connections by port and client address. The function
 * returns the client's address and count once the client has at least `MIN_BUSY_CONNECTIONS`
 * connections, and `null` before that.
 */
export function createPerClientConnectionCounter(): (
  row: SocketTableEntry,
) => Readonly<Client> | null {
  const clientsByPort = new Map<number, Map<number, Client>>();
  return (row) => {
    let clients = clientsByPort.get(row.localPort);
    if (clients === undefined) {
      clients = new Map();
      clientsByPort.set(row.localPort, clients);
    }
    const hash = row.remoteHash();
    const client = clients.get(hash);
    if (client === undefined) {
      if (clients.size < MAX_CLIENTS_PER_PORT) clients.set(hash, { address: '', connections: 1 });
      return null;
    }
    client.connections += 1;
    if (client.connections < MIN_BUSY_CONNECTIONS) return null;
    if (client.address === '') {
      const socket = row.socket();
      if (typeof socket === 'string') return null;
      client.address = socket.remote.address;
    }
    return client;
  };
}
