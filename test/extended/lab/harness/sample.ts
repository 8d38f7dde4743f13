import type { Report } from '../../../../src/common/model/report.ts';

/**
 * The result of `srvr`: the server's mode, `not-serving` (running without a quorum), `refused` (no
 * connection) or `timeout` (no response within a second).
 */
export const MODES = [
  'leader',
  'follower',
  'observer',
  'standalone',
  'read-only',
  'not-serving',
  'refused',
  'timeout',
] as const;
export type Mode = (typeof MODES)[number];

/** One response, with its arrival time in epoch milliseconds. */
export type Sample =
  /**
   * The status and body of `/readyz`. If the request failed, the status is 0 and the text is the
   * error.
   */
  | {
      readonly kind: 'readyz';
      readonly pod: number;
      readonly at: number;
      readonly status: number;
      readonly text: string;
    }
  /** `second` is the report of the second agent of `--both-sources`. */
  | {
      readonly kind: 'report' | 'second';
      readonly pod: number;
      readonly at: number;
      readonly report: Report;
    }
  /** Values by series name and labels. Only active findings are included. */
  | {
      readonly kind: 'metrics';
      readonly pod: number;
      readonly at: number;
      readonly series: Readonly<Record<string, number>>;
    }
  | { readonly kind: 'srvr'; readonly pod: number; readonly at: number; readonly mode: Mode };

/** The poller's targets, which it receives as one JSON argument. */
export interface Targets {
  readonly agentPort: number;
  /** The port of the second agent, or null if there is none. */
  readonly secondPort: number | null;
  /** The port for `srvr`, or null if the servers are not ZooKeeper. */
  readonly clientPort: number | null;
  readonly addresses: readonly string[];
}

export function isServing(mode: Mode): boolean {
  return ['leader', 'follower', 'observer', 'standalone'].includes(mode);
}
