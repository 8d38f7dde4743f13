import assert from 'node:assert/strict';
import { ADMIN_TIMEOUT_MS, type MemberClient, useConnection } from '../../harness/client.ts';
import { type Place, waitUntil } from '../../harness/system.ts';
import {
  CLIENT_PORT,
  CONSISTENCY,
  CqlError,
  sendQuery,
  startSession,
  THREE_REPLICAS,
} from './protocol.ts';

const SCHEMA = [
  `CREATE KEYSPACE IF NOT EXISTS k ${THREE_REPLICAS}`,
  'CREATE TABLE IF NOT EXISTS k.t (a int PRIMARY KEY)',
];

export function createClient(member: Place): MemberClient {
  return {
    write: () => execute(member, 'INSERT INTO k.t (a) VALUES (1)', CONSISTENCY.quorum),
    // This stands in for the charts' check that `nodetool status` lists the node itself as up.
    checks: { chart: () => isUp(member) },
  };
}

export function isUp(member: Place): Promise<boolean> {
  return execute(member, 'SELECT bootstrapped FROM system.local', CONSISTENCY.one);
}

export async function createSchema(members: readonly Place[]): Promise<void> {
  for (const member of members) await waitUntil('the node is up', () => isUp(member));
  const [first] = members;
  assert.ok(first);
  for (const statement of SCHEMA)
    await waitUntil(statement, () => execute(first, statement, CONSISTENCY.one, ADMIN_TIMEOUT_MS));
}

/** Returns false if the server rejects the statement, and throws if the connection fails. */
export function execute(
  member: Place,
  statement: string,
  consistency: number,
  timeoutMs?: number,
): Promise<boolean> {
  return useConnection(
    member,
    CLIENT_PORT,
    async (connection) => {
      await startSession(connection);
      await sendQuery(connection, statement, consistency);
      return true;
    },
    timeoutMs,
  ).catch((error: unknown) => (error instanceof CqlError ? false : Promise.reject(error)));
}
