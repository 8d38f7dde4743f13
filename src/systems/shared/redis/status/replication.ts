/** Parses the reply to `INFO replication`. */
import type { Replication, ServerStatus } from '../../../../common/model/server-status.ts';
import { extractHost } from '../../status/hosts.ts';
import { readInfoField } from './resp.ts';

export function describeUnreadReplication({ state, reason }: ServerStatus): Replication {
  return {
    role: 'unknown',
    problem: `cannot be read (${reason})`,
    ...(state === 'unauthorized' && { isDenied: true }),
  };
}

export function parseReplication(info: string): Replication | null {
  if (/^role:master$/m.test(info))
    return {
      role: 'primary',
      problem: countSyncedReplicas(info) > 0 ? null : 'has no synced replica',
    };
  if (!/^role:slave$/m.test(info)) return null;
  // The link is up only after the replica has received and loaded all data (`REPL_STATE_CONNECTED`).
  if (/^master_link_status:up$/m.test(info)) return { role: 'replica', problem: null };
  const isCopying = /^master_sync_in_progress:1$/m.test(info);
  const host = isCopying ? null : extractHost(readInfoField(info, 'master_host'));
  return {
    role: 'replica',
    problem: 'has not synced with its master',
    ...(host !== null && { unreachedPrimary: host }),
  };
}

/**
 * A master lists a replica as online once it has sent the data, but the offset stays 0 until the
 * replica has loaded and acknowledged it.
 */
export function countSyncedReplicas(info: string): number {
  return info.match(/state=online(?!,offset=0\b)/g)?.length ?? 0;
}
