import type { QueryResults } from '../../common/model/evidence.ts';
import { createServerStatus, recordServerStatus } from '../../common/model/server-status.ts';

/** The ages at which results expire if no poll has replaced them. */
const MAX_AGE_MS = {
  /** A readable status is refreshed every two seconds. */
  server: 10_000,
  /** One poll takes 13 s if the requests to the largest possible number of peers all time out. */
  peers: 15_000,
  /** The proxy's configuration is refreshed every 15 s. */
  envoy: 60_000,
};

/**
 * Removes the responses that are too old to describe the present, whatever has stopped their refresh.
 * Returns the same object if nothing has expired.
 */
export function expireQueryResults(results: QueryResults, nowMs: number): QueryResults {
  const { server, envoy, peers } = results;
  let current = results;
  // A failed status request does not expire, because it decides nothing and is repeated only rarely.
  const hasFailed = server?.status.state === 'unknown' || server?.status.state === 'unauthorized';
  if (server !== null && !hasFailed && nowMs - server.atMs > MAX_AGE_MS.server) {
    const status = createServerStatus('unknown', {
      reason: `no status request has completed for more than ${MAX_AGE_MS.server / 1000} s`,
      // The member list is kept, because an outage of the server does not change the membership.
      members: server.status.members,
    });
    current = { ...current, server: recordServerStatus(server, status, nowMs), srvr: null };
  }
  if (peers !== null && peers.answer.answers.size > 0 && nowMs - peers.atMs > MAX_AGE_MS.peers) {
    // The time and the history are kept, so that the expiry does not count as a completed poll.
    current = { ...current, peers: { ...peers, answer: { ...peers.answer, answers: new Map() } } };
  }
  if (envoy !== null && nowMs - envoy.atMs > MAX_AGE_MS.envoy)
    current = { ...current, envoy: null };
  return current;
}
