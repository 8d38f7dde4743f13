/** The boundary between the simulation and the code under test. `drivers/` implements it. */
import type { ServerReplies } from './render/server-replies.ts';
import type { SocketRow } from './render/sockets.ts';
import type { SystemName } from './world/systems.ts';

export interface Product {
  startSidecar(environment: SidecarEnvironment): Sidecar;
  runRollout(args: readonly string[], environment: RolloutEnvironment): Promise<RolloutExit>;
}

export type PortState = 'open' | 'closed' | 'refused' | 'silent';

export type PeerReply =
  | { readonly kind: 'body'; readonly text: string }
  | { readonly kind: 'timeout' | 'refused' | 'reset' | 'no-route' | 'unauthorized' };

export interface DnsRecord {
  readonly host: string;
  /** The last address that the name had. */
  readonly address: string;
  /** When the name stopped resolving, or null if it resolves. */
  readonly missingSinceMs: number | null;
}

/** The configuration of one sidecar, and everything that it can observe. */
export interface SidecarEnvironment {
  readonly system: SystemName;
  readonly podName: string;
  readonly address: string;
  readonly members: readonly { readonly host: string; readonly isObserver: boolean }[];
  /** The content of `--members-file`, which replaces `members`. */
  readonly membersFile: string | null;
  readonly queries: { readonly server: boolean; readonly peers: boolean };
  readonly hasNetlink: boolean;
  /** The value of `--leader-serves`, or null if it is not set. */
  readonly leaderServes: boolean | null;
  readonly readClockMs: () => number;
  readonly listSockets: () => readonly SocketRow[];
  readonly listDnsRecords: () => readonly DnsRecord[];
  readonly describeServer: () => ServerReplies;
  readonly requestPeerView: (address: string) => PeerReply;
  readonly probePort: (address: string, port: 'client' | 'election') => PortState;
}

export interface StopAnswer {
  readonly isApproved: boolean;
  /** True if the sidecar calls the stop safe, as opposed to letting go of it. */
  readonly isSafe: boolean;
  readonly reason: string;
}

export interface Sidecar {
  /** Does one second of work: it queries the server and the peers, scans, and runs its timers. */
  poll(): Promise<void>;
  readPeerView(): string;
  /** Requests `/stop-allowed` without `wait`, which announces nothing. */
  decide(): Promise<StopAnswer>;
  /** Makes the same request with `format=json`, and also returns the body of the response. */
  decideAsJson(): Promise<StopAnswer & { readonly body: string }>;
  /** Requests `/stop-allowed?wait=`, as the preStop hook does. */
  hold(waitMs: number, onAnswer: (answer: StopAnswer) => void): void;
}

/** What a kubectl process prints. It has failed if `stderr` is not null. */
export interface KubectlOutput {
  readonly stdout: string;
  readonly stderr: string | null;
}

export interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

/** The HTTP port of a sidecar. */
export interface SidecarEndpoint {
  readonly protocol: 'sidecar';
  /** Resolves to null if the sidecar closes the connection without a response. */
  readonly respond: (target: string) => Promise<HttpResponse | null>;
}

export interface PortForwardTarget {
  readonly describeServer: () => ServerReplies | SidecarEndpoint;
  readonly close: () => void;
}

/**
 * The error of a request to the kubelet of a lost node. The simulation returns it at once, and the
 * driver lets the time pass, because the product decides how long it waits.
 */
export const KUBELET_TIMEOUT = 'Error from server: error dialing backend: i/o timeout';

export interface RolloutEnvironment {
  readonly readClockMs: () => number;
  /** The command's own timers, which may fire late while nothing happens. */
  readonly sleep: (ms: number) => Promise<void>;
  readonly sleepExactly: (ms: number) => Promise<void>;
  readonly runKubectl: (args: readonly string[], input: string) => Promise<KubectlOutput>;
  /** Resolves to kubectl's error message if the port cannot be forwarded. */
  readonly forwardPort: (pod: string, port: number) => Promise<PortForwardTarget | string>;
  readonly print: (line: string) => void;
}

export interface RolloutExit {
  readonly code: 0 | 1 | 2;
  readonly message: string;
}

/** The wall-clock time at which the simulated clock reads zero. */
export const EPOCH_MS = Date.UTC(2026, 0, 1);
