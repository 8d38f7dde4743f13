/** The states of an ensemble of three pods, second by second, on which the paging rules are scored. */
import type { FindingCode } from '../../../src/common/problems/findings.ts';
import type { OutageReason } from '../../../src/common/problems/outage-reasons.ts';

/** What a sidecar sees in one second. */
export interface Member {
  /** This is null if the sidecar cannot tell. */
  readonly inQuorum: boolean | null;
  readonly role?: string;
  readonly findings?: readonly string[];
  readonly blockedBy?: OutageReason;
  readonly isPrimary?: boolean;
  /** The hash of the Sentinels' group whose writes the server accepts. */
  readonly primaryGroup?: number;
  readonly isOnlyVoter?: boolean;
}

/**
 * A pod that is `gone` is no target. It returns with a new address and a new sidecar. A host that is
 * `rebooting` stays a target whose scrapes fail, and returns with its old address and a new sidecar.
 */
export type Pod = Member | 'unreached' | 'rebooting' | 'gone';

export interface State {
  readonly pods: readonly Pod[];
  /** The series of kube-state-metrics, in which `NAMESPACE` stands for the ensemble's namespace. */
  readonly kube?: Readonly<Record<string, number>>;
}

export interface History {
  readonly name: string;
  readonly states: readonly State[];
  /** Without an outage, every page is false. */
  readonly outage?: { readonly startSeconds: number; readonly endSeconds: number };
  /** A split brain counts as missed unless QuorumTwoLeaders fires before the first notification is sent. */
  readonly isSplitBrain?: boolean;
}

export type Phase = readonly [seconds: number, state: State];

export const WARM_UP_SECONDS = 120;
const AFTERMATH_SECONDS = 480;

const withFinding = (member: Member, code: FindingCode): Member => ({
  ...member,
  findings: [code],
});

export const IN: Member = { inQuorum: true };
export const OUT: Member = { inQuorum: false };
export const UNKNOWN: Member = { inQuorum: null };
export const LEADER: Member = { inQuorum: true, role: 'leader', isPrimary: true };
export const PRIMARY: Member = { inQuorum: true, isPrimary: true };
export const STOPPED: Member = { inQuorum: false, role: 'absent' };
export const STANDALONE: Member = { inQuorum: false, role: 'standalone', isPrimary: true };
/** This member has lost peers, and cannot tell whether the rest are a quorum. */
export const UNSURE = withFinding(UNKNOWN, 'peer-missing');
export const STALLED = withFinding(OUT, 'commits-stalled');
export const REJECTING = withFinding(IN, 'server-rejects-work');

export const block = (blockedBy: OutageReason): Member => ({ ...REJECTING, blockedBy });
export const pods = (...list: Pod[]): State => ({ pods: list });

export const HEALTHY = pods(IN, IN, LEADER);
export const LOST = pods(OUT, OUT, OUT);
export const FULL = pods(IN, IN, block('memory-full'));
export const NO_PODS = pods();
export const NO_SCRAPES = pods('unreached', 'unreached', 'unreached');

export function withReplicas(ready: number, state: State, desired = 3): State {
  const labels = '{namespace="NAMESPACE",statefulset="db"}';
  const kube = {
    [`kube_statefulset_replicas${labels}`]: desired,
    [`kube_statefulset_status_replicas_ready${labels}`]: ready,
  };
  return { ...state, kube };
}

function expand(...phases: readonly Phase[]): State[] {
  return phases.flatMap(([seconds, state]) => Array.from({ length: seconds }, () => state));
}

export function repeat(count: number, ...phases: Phase[]): Phase[] {
  return Array.from({ length: count }, () => phases).flat();
}

/** The states that surround a history's phases. */
interface Surroundings {
  readonly before?: State;
  /** The default is the state before. */
  readonly after?: State;
}

export function defineHarmless(
  name: string,
  phases: readonly Phase[],
  { before = HEALTHY, after = before }: Surroundings = {},
): History {
  return { name, states: expand([WARM_UP_SECONDS, before], ...phases, [AFTERMATH_SECONDS, after]) };
}

/** Starts the history later, so that it meets other moments of the evaluations. */
export function delayHistory<Delayed extends History>(history: Delayed, seconds: number): Delayed {
  const { states, outage } = history;
  return {
    ...history,
    states: [...expand([seconds, states[0] ?? NO_PODS]), ...states],
    ...(outage !== undefined && {
      outage: {
        startSeconds: outage.startSeconds + seconds,
        endSeconds: outage.endSeconds + seconds,
      },
    }),
  };
}

/** The outage lasts for all `phases`. The phases in `later` are harmless. */
export function defineOutage(
  name: string,
  phases: readonly Phase[],
  { later = [], ...surroundings }: Surroundings & { readonly later?: readonly Phase[] } = {},
): History {
  const endSeconds = WARM_UP_SECONDS + expand(...phases).length;
  return {
    ...defineHarmless(name, [...phases, ...later], surroundings),
    outage: { startSeconds: WARM_UP_SECONDS, endSeconds },
  };
}
