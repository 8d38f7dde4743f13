import type { SrvrResponse } from '../../../common/model/evidence.ts';
import type { ServerMember, ServerStatus } from '../../../common/model/server-status.ts';
import { MAX_SERVER_MEMBERS } from '../../../common/model/vocabulary.ts';
import type { ServerTarget } from './connection.ts';

export type ConnectionRefusal = NonNullable<ServerStatus['connectionRefusal']>;

export interface ServerResponse {
  readonly status: ServerStatus;
  /**
   * The full response to the `srvr` status command, with statistics such as latency for the report
   * and the metrics. Null if the server uses another status protocol.
   */
  readonly srvr: SrvrResponse | null;
  /** True if the status rests on a comparison of readings, and needs another one to be complete. */
  readonly isProvisional?: boolean;
  /** True if the request was repeated, and the server had answered the previous one with its status. */
  readonly hadAnswered?: boolean;
  /** True if the query sent two requests one after the other, and both timed out. */
  readonly hasTimedOutTwice?: boolean;
}

/** Queries a server's status in one protocol. An adapter can keep a connection and cached responses between queries. */
export interface ServerStatusAdapter {
  /**
   * Requests the server's status. A failed request resolves to a status such as `unresponsive`
   * instead of rejecting. Calls must not overlap.
   */
  query(target: ServerTarget): Promise<ServerResponse>;
  /**
   * Opens a connection of its own, and resolves to null unless the server fails to
   * serve that connection. `latest` is the result of the latest query. Never rejects.
   */
  testNewConnection?(
    target: ServerTarget,
    latest: ServerResponse,
  ): Promise<ConnectionRefusal | null>;
  /** Marks cached responses as outdated, because the membership may have changed. */
  invalidate?(): void;
  /**
   * Makes a follower send data to its leader, in the background. TCP then shows whether a silent leader is paused or
   * unreachable, because the kernel of a paused one still acknowledges the data.
   */
  contactLeader?(): void;
  close?(): void;
}

/**
 * Returns the member list that a server reported, or null if the list is too long or has no voter.
 * With null, quorum-probe uses the members from its own configuration.
 */
export function validateReportedMemberList(
  members: readonly ServerMember[],
): readonly ServerMember[] | null {
  return members.length <= MAX_SERVER_MEMBERS && members.some(({ voter }) => voter)
    ? members
    : null;
}
