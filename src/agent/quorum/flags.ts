/** A fact that one scan passes on to the next. Unlike a condition, it has no duration. */
export type Flag =
  /** The running server has answered a status request. */
  | 'server-answered'
  /** The sidecar has seen the server start, and the server has not joined a quorum since. */
  | 'server-starting'
  /** The server's commits have stalled, and it has neither recovered nor restarted. */
  | 'commits-stalled'
  /** The pod has had a data server beside its voter since the sidecar started. */
  | 'had-data-server'
  /** When the server last served, it reached its peers at addresses that no member has. */
  | 'translated-addresses'
  /** A member of a gossip cluster has had a working peer since its server started. */
  | 'had-peer'
  /** Connections on the coordinator's port have closed since the sidecar started. */
  | 'had-heartbeats'
  /** The pod has used Istio's ambient mode, and has not worked without it since. */
  | 'ambient-mode'
  /** When the member last worked, its connections on all peer ports bypassed the pod's mesh proxy. */
  | 'bypasses-mesh'
  /** The headless Service has shown that it publishes unready pods. */
  | 'publishes-unready'
  /** The connections with all peers have stalled at the same time, and no peer has answered since. */
  | 'was-isolated'
  /** The named peer's heartbeats have stopped, and it has had no working connection since. */
  | `was-silent ${string}`;

export function flagIf(isSet: boolean, flag: Flag): Flag[] {
  return isSet ? [flag] : [];
}
