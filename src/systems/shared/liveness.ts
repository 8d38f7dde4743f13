/**
 * The health checks that fail while a running server has no quorum. A liveness probe with such a check
 * restarts every server during an outage. The patterns apply to shell commands, and to an HTTP probe's URL.
 */

export interface QuorumCheck {
  /** Names the check in a message. */
  readonly title: string;
  /** Matches the command or URL. */
  readonly request: RegExp;
  /** Set if the request succeeds without a quorum. The check then needs a test of the response that matches this pattern. */
  readonly test?: RegExp;
  /** Matches a variant of the same line that passes without a quorum. */
  readonly unless?: RegExp;
  /** Completes "appears to", if the check fails on every member for another reason than a lost quorum. */
  readonly flaw?: string;
}

/**
 * A probe that passes during an outage. It is a `tcpSocket` probe of a port that stays open, unless a test
 * runs it on the real server while the quorum is lost. `test/systems/advised-probes.test.ts` enforces that.
 */
export type AdvisedProbe = (
  | { readonly kind: 'tcpSocket'; readonly port: string }
  | { readonly kind: 'httpGet'; readonly path: string }
) & { readonly condition?: string };

export interface LivenessRules {
  readonly checks: readonly QuorumCheck[];
  readonly alternatives: readonly AdvisedProbe[];
}

/** Matches a URL's path, but neither a longer path nor a file name that starts in the same way. */
export function matchPath(path: string): RegExp {
  return RegExp(`(?:${path})/?(?![\\w./-])`);
}

export const TCP_CHECK: AdvisedProbe = { kind: 'tcpSocket', port: 'the client port' };
