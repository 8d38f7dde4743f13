/** The interface between the accuracy benchmark and the systems that it measures. */
import type { Container } from '../harness/ensemble.ts';
import type { Fabric, Pod } from '../harness/fabric.ts';
import type { MeshOptions } from '../harness/mesh.ts';
import type { RunningProcess } from '../harness/processes.ts';
import type { Requirement } from '../harness/requirements.ts';

/** Each member has two probes: one without `--ask`, and one with the gate's settings. */
export const PROBES = ['passive', 'gated'] as const;
export type ProbeName = (typeof PROBES)[number];

export interface AccuracySystem {
  readonly name: string;
  readonly requirements: readonly Requirement[];
  /** Fills the download cache before the scenarios run, because they have no network access. */
  download?(scenarios: readonly string[]): Promise<unknown>;
  /** Scenarios whose names start with `random` are summarized apart from the named ones. */
  readonly scenarios: Readonly<Record<string, Scenario>>;
}

/**
 * A scenario runs in a process of its own, in the network namespace of the fabric's router. It can
 * connect to every pod's address, and faults between the pods do not affect those connections.
 */
export type Scenario = (lab: Lab) => Promise<void>;

export interface MemberLocation {
  readonly directory: string;
  readonly pod: Pod;
  readonly fabric: Fabric;
}

export interface LabMember extends MemberLocation {
  readonly server: Container;
}

/** A client of one member. A call that throws or times out counts as `false`. */
export interface MemberClient {
  /** The ground truth: whether a write through this member commits. */
  write(): Promise<boolean>;
  /** The system's usual readiness checks by name. They are scored like the probes. */
  readonly checks: Readonly<Record<string, () => Promise<boolean>>>;
  /** Closes the writer's session before an idle phase. */
  disconnect?(): Promise<void>;
}

export interface EnsembleSpec {
  readonly profile: string;
  readonly size: number;
  /** How many members start at first; all by default. `Lab.addMember` starts the others. */
  readonly initialSize?: number;
  /** Indexes of the pods that the probes are told have no vote. */
  readonly observers?: readonly number[];
  readonly mesh?: MeshOptions;
  /** Set this if the ensemble never serves, so that `Lab.start` does not wait for writes. */
  readonly startsBroken?: boolean;
  /** The interval between writes and between `/readyz` requests; 500 ms by default. */
  readonly sampleIntervalMs?: number;
  prepare(location: MemberLocation): Promise<void>;
  start(location: MemberLocation): RunningProcess;
  /** Joins the running servers into one cluster. */
  form?(locations: readonly MemberLocation[]): Promise<void>;
  createClient(location: MemberLocation): MemberClient;
  /** Extra probe arguments. `--members` or `--members-file` replaces the default member list. */
  buildProbeArguments?(location: MemberLocation, probe: ProbeName): readonly string[];
}

export interface PhaseOptions {
  readonly label?: string;
  readonly seconds: number;
  /** The member that the fault was injected into. */
  readonly victim?: LabMember;
  /** Finding codes that fit the fault. The victim's first finding is compared with them. */
  readonly causes?: readonly string[] | undefined;
  /** Nothing is written during the phase. One write at its end gives the truth for all of it. */
  readonly idle?: boolean;
  /** The servers keep their quorum but reject work on purpose, so they should stay ready. */
  readonly rejectsWork?: boolean;
}

export interface Lab {
  readonly seed: number;
  /** How many faults a random scenario injects. */
  readonly faultCount: number;
  /** The fabric exists once `start` has been called. */
  readonly fabric: Fabric;
  /** Starts servers, probes and sampling, and waits until every started member commits writes. */
  start(spec: EnsembleSpec): Promise<readonly LabMember[]>;
  /** Starts the server, probes and sampling of a member beyond `initialSize`. */
  addMember(member: LabMember): Promise<void>;
  /** Scores all members for the given time. Call it right after injecting a fault. */
  observe(options: PhaseOptions): Promise<void>;
  /** Kills a server. If `/stop-allowed` approved the stop, the lab checks that writes continue. */
  stopMember(member: LabMember): Promise<void>;
  /** Kills the first working candidate whose stop is approved, and checks that writes continue. */
  stopFirstAllowed(candidates: readonly LabMember[]): Promise<void>;
  /**
   * Removes all packet filters, and resumes or restarts all servers, unless `repair` is false.
   * Then it waits until all members work. The recovery is scored as a part of the last phase.
   */
  recover(options?: { readonly repair: boolean }): Promise<void>;
  /** Waits until every started member commits writes, and throws if one does not. */
  waitUntilServing(): Promise<void>;
}
