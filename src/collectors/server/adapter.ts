import type { SrvrResponse } from '../../model/evidence.ts';
import {
  MAX_SERVER_MEMBERS,
  type ServerMember,
  type ServerStatus,
} from '../../model/server-status.ts';
import type { ServerTarget } from './connection.ts';

export interface ServerResponse {
  readonly status: ServerStatus;
  /**
   * The full response to the `srvr` status command, with statistics such as latency for the report
   * and the metrics. Null if the server uses another status protocol.
   */
  readonly srvr: SrvrResponse | null;
  /** True if the status rests on a comparison of readings, and needs another one to be complete. */
  readonly isProvisional?: boolean;
}

/** Queries a server's status in one protocol. An adapter can keep a connection and cached responses between queries. */
export interface ServerStatusAdapter {
  /**
   * Requests the server's status. A failed request resolves to a status such as `unresponsive`
   * instead of rejecting. Calls must not overlap.
   */
  query(target: ServerTarget): Promise<ServerResponse>;
  /** Marks cached responses as outdated, because the membership may have changed. */
  invalidate?(): void;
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

/** The `partner` of a handover is the server that carries it out: the replica itself, or a voter. */
export type HandoverSide = 'primary' | 'partner';

export interface HandoverDependencies {
  /** Opens a new path to a server. Rejects if that is impossible. */
  readonly openTarget: (side: HandoverSide) => Promise<ServerTarget>;
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
}

export interface HandoverFailure {
  readonly reason: string;
  /** True if nothing has changed, and a later attempt may succeed. */
  readonly isTemporary: boolean;
}

/** Describes the container in which a person would run the handover. */
export interface HandoverScriptInput {
  readonly ports: Readonly<Record<HandoverSide, number>>;
  readonly image: string;
  readonly variableNames: readonly string[];
  readonly client: ServerTarget['client'];
  readonly group: string | undefined;
  readonly partnerHost: string;
}

export interface HandoverProcedure {
  readonly ports: HandoverScriptInput['ports'];
  /** Resolves to null once the role has moved. */
  run(dependencies: HandoverDependencies): Promise<HandoverFailure | null>;
  /** The pod in which the script must run. */
  readonly scriptPod: HandoverSide;
  /** Returns the lines of a shell script with the same steps as `run`. */
  formatScript(input: HandoverScriptInput): string[];
}
