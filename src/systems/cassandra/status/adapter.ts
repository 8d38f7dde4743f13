import ipaddr from 'ipaddr.js';
import { createServerStatus, type ServerStatus } from '../../../common/model/server-status.ts';
import type { ServerResponse, ServerStatusAdapter } from '../../shared/status/adapter.ts';
import {
  convertErrorToServerStatus,
  isSameServerTarget,
  type ServerTarget,
} from '../../shared/status/connection.ts';
import {
  deriveNodeStatus,
  type GossipEntry,
  type GossipHistory,
  recordGossipReading,
} from './gossip.ts';
import { deriveRedundancy, KEYSPACES_QUERY } from './keyspaces.ts';
import { createInvalidResponseError, encodeQuery, type Row } from './protocol.ts';
import { openSession, RejectedRequest, type Session } from './session.ts';

const ADDRESS_QUERY = encodeQuery("SELECT broadcast_address FROM system.local WHERE key = 'local'");
const GOSSIP_QUERY = encodeQuery(
  'SELECT address, status_with_port, status, host_id, generation, heartbeat FROM system_views.gossip_info',
);
/** Every role may read this table, as it may read `system.local`. */
const SAVED_PEERS_QUERY = encodeQuery('SELECT peer, host_id FROM system.peers');

/** Replication factors rarely change, so they are read less often than the gossip table. */
const KEYSPACES_INTERVAL_MS = 30_000;

const LOGIN_PENDING = createServerStatus('unknown', {
  reason: 'the server is still checking the login',
});

/** Creates an adapter that reads a Cassandra node's gossip table over one persistent connection. */
export function createCassandraAdapter(clock: () => number): ServerStatusAdapter {
  let session: Session | null = null;
  let ownAddress: string | null = null;
  let history: GossipHistory | null = null;
  /** The latest result, if it was that the server rejects the current credentials. */
  let rejection: ServerStatus | null = null;
  let redundancy: ServerStatus['redundancy'];
  let keyspacesDueMs = Number.NEGATIVE_INFINITY;

  /** A failure leaves the redundancy unknown, and does not affect the rest of the status. */
  async function addRedundancy(open: Session, status: ServerStatus): Promise<ServerStatus> {
    if (status.state !== 'serving') return status;
    if (status.ringPeers?.length === 0) return { ...status, redundancy: 'unreplicated' };
    if (clock() >= keyspacesDueMs) {
      keyspacesDueMs = clock() + KEYSPACES_INTERVAL_MS;
      redundancy = await open.select(KEYSPACES_QUERY).then(deriveRedundancy, () => undefined);
    }
    return redundancy === undefined ? status : { ...status, redundancy };
  }

  async function readStatus(target: ServerTarget): Promise<ServerResponse> {
    if (session !== null && !isSameServerTarget(session.target, target)) {
      session.close();
      session = null;
      rejection = null;
    }
    if (session === null || session.hasEnded()) {
      session = await openSession(target);
      ownAddress = null;
    }
    // A rejection stands during the next slow login, so that the status does not alternate.
    if (!(await session.waitForLogin()))
      return { status: rejection ?? LOGIN_PENDING, srvr: null, isProvisional: true };
    rejection = null;
    ownAddress ??= parseAddress((await session.select(ADDRESS_QUERY))[0]?.[0]);
    history = recordGossipReading(history, await readGossipTable(session, ownAddress), clock());
    const { status, isProvisional } = deriveNodeStatus(history);
    return { status: await addRedundancy(session, status), isProvisional, srvr: null };
  }

  return {
    query: (target) =>
      readStatus(target).catch((error: unknown) => {
        const isRejected = error instanceof RejectedRequest;
        const status = isRejected ? error.status : convertErrorToServerStatus(error);
        rejection = status.state === 'unauthorized' ? status : null;
        // The next query logs in again, in case the credentials have changed.
        if (rejection !== null) session?.close();
        return { status, srvr: null };
      }),
    close: () => session?.close(),
  };
}

async function readGossipTable(session: Session, ownAddress: string): Promise<GossipEntry[]> {
  const rows = await session.select(GOSSIP_QUERY);
  const entries = rows.map((row) => parseGossipEntry(row, ownAddress));
  if (!entries.some(({ isSelf }) => isSelf))
    throw new RejectedRequest('unknown', 'the gossip table does not list the node itself');
  if (entries.every(({ isSelf, isRingMember }) => isSelf || isRingMember)) return entries;
  // A restarting member announces no status until it has joined again, and a node without data never
  // does. The server saves a host ID only for a member.
  const saved = (await session.select(SAVED_PEERS_QUERY))
    .filter(([, hostId]) => hostId !== undefined && hostId.length > 0)
    .map(([address]) => parseAddress(address));
  return entries.map((entry) =>
    saved.includes(entry.address) ? { ...entry, isRingMember: true } : entry,
  );
}

function parseGossipEntry(row: Row, ownAddress: string): GossipEntry {
  const [host, statusWithPort, legacyStatus, hostId, generation, heartbeat] = row;
  if (generation?.length !== 4 || heartbeat?.length !== 4) throw createInvalidResponseError();
  const address = parseAddress(host);
  // Releases before 4.0 announce only the legacy status.
  const status = parseStatus(statusWithPort) || parseStatus(legacyStatus);
  return {
    address,
    isSelf: address === ownAddress,
    hostId: hostId?.toString() ?? '',
    status,
    // The generation is 0 for a member that is known only from before the local restart.
    isRingMember: status !== '' || generation.readInt32BE() === 0,
    generation: generation.readInt32BE(),
    heartbeat: heartbeat.readInt32BE(),
  };
}

/** A token or a flag follows the status after a comma. */
function parseStatus(bytes: Buffer | undefined): string {
  return bytes?.toString().split(',', 1)[0] ?? '';
}

function parseAddress(bytes: Buffer | undefined): string {
  if (bytes?.length !== 4 && bytes?.length !== 16) throw createInvalidResponseError();
  return ipaddr.fromByteArray([...bytes]).toString();
}
