/** Reads from the replication factors whether the users' keyspaces have a second copy. */

import { parseBoundedJson } from '../../../common/io/bounded.ts';
import type { Redundancy } from '../../../common/model/server-status.ts';
import { encodeQuery, type Row } from './protocol.ts';

/** Every role may read the schema, and the node answers from its own copy. */
export const KEYSPACES_QUERY = encodeQuery(
  'SELECT keyspace_name, toJson(replication) FROM system_schema.keyspaces',
);

/** These keyspaces hold no data of the users, and most have one replica by default. */
const SYSTEM_KEYSPACE = /^system(?:_(?:accord|auth|cluster_metadata|distributed|schema|traces))?$/;
const MAX_JSON_VALUES = 256;

/** Returns undefined if the rows are not understood. */
export function deriveRedundancy(rows: readonly Row[]): Redundancy | undefined {
  const factors = rows
    .filter(([name]) => !SYSTEM_KEYSPACE.test(String(name)))
    .map(([, replication]) => countFullReplicas(String(replication)));
  if (rows.length === 0 || factors.includes(0)) return undefined;
  return factors.includes(1) ? 'unreplicated' : 'replicated';
}

/** Adds the factors of all data centers. The factor `3/1` means that one of three replicas is transient. */
function countFullReplicas(json: string): number {
  const parsed = parseBoundedJson(json, MAX_JSON_VALUES);
  const options: unknown[] = parsed.kind === 'json' ? Object.values(parsed.value ?? {}) : [];
  return options.reduce<number>((sum, option) => {
    const [, all = 0, transient = 0] = /^(\d+)(?:\/(\d+))?$/.exec(String(option)) ?? [];
    return sum + Number(all) - Number(transient);
  }, 0);
}
