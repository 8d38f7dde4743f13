import type { Address } from '../model/socket.ts';
import type { TableRow } from './table.ts';

/** The address of a client with fewer connections is never parsed, which keeps large scans cheap. */
const MIN_BUSY_CONNECTIONS = 8;
/** Bounds the memory of one scan. Further addresses on the same port are not counted. */
const MAX_CLIENTS_PER_PORT = 4_096;

interface Client {
  /** Empty until the client is busy. */
  address: Address;
  connections: number;
}

/** Returns a function that counts an inbound connection, and returns its client if that client is busy. */
export function createClientCounter(): (row: TableRow) => Readonly<Client> | null {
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
