/** The interface between the accuracy benchmark and the systems that it measures. */
import type { MemberClient } from '../harness/client.ts';
import type { Fabric } from '../harness/fabric.ts';
import type { Member } from '../harness/members.ts';
import type { MeshOptions } from '../harness/mesh.ts';
import type { Requirement } from '../harness/requirements.ts';
import type { Resolver } from '../harness/resolver.ts';
import type { Place, System } from '../harness/system.ts';
import type { StagedFault } from './causes/observation.ts';
import type { Sampler } from './sampler.ts';

/** Each member has two probes: one without any setting, and one with the gate's settings. */
export const PROBES = ['default', 'gated'] as const;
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

/** A system, and how the benchmark samples it. */
export interface EnsembleSpec extends System {
  /** How many members start at first; all by default. `Lab.addMember` starts the others. */
  readonly initialSize?: number;
  readonly mesh?: MeshOptions;
  /** Set this if the ensemble never serves, so that `Lab.start` does not wait for writes. */
  readonly startsBroken?: boolean;
  /** The interval between writes and between `/readyz` requests; 500 ms by default. */
  readonly sampleIntervalMs?: number;
  /** The port of the server's own `/metrics`, which is recorded beside the sidecar's. */
  readonly metricsPort?: number;
  createClient(place: Place): MemberClient;
  /** Extra arguments of the gated probe. `--members` or `--members-file` replaces the default member list. */
  buildProbeArguments?(place: Place): readonly string[];
}

export interface PhaseOptions {
  readonly label?: string;
  readonly seconds: number;
  /** The member that the fault was injected into. */
  readonly victim?: Member;
  /** Finding codes that fit the fault. The victim's first finding is compared with them. */
  readonly causes?: readonly string[] | undefined;
  /** The first findings and the page at the end of the phase are graded against this fault. */
  readonly staged?: StagedFault;
  /** Nothing is written during the phase. One write at its end gives the truth for all of it. */
  readonly idle?: boolean;
  /** The servers keep their quorum but reject work on purpose, so they should stay ready. */
  readonly rejectsWork?: boolean;
}

export interface RecoveryOptions {
  readonly repair?: boolean;
  /** Runs if a member does not work soon after the repair. */
  readonly revive?: () => Promise<unknown>;
}

export interface Lab {
  readonly seed: number;
  /** How many faults a random scenario injects. */
  readonly faultCount: number;
  /** The fabric and its DNS server exist once `start` has been called. */
  readonly fabric: Fabric;
  readonly resolver: Resolver;
  /** The writes and reports of the started members. */
  readonly samplers: readonly Sampler[];
  /** Starts servers, probes and sampling, and waits until every started member commits writes. */
  start(spec: EnsembleSpec): Promise<readonly Member[]>;
  /** Starts the server, probes and sampling of a member beyond `initialSize`. */
  addMember(member: Member): Promise<void>;
  /** Scores all members for the given time. Call it right after injecting a fault. */
  observe(options: PhaseOptions): Promise<void>;
  /** Kills a server. If `/stop-allowed` approved the stop, the lab checks that writes continue. */
  stopMember(member: Member): Promise<void>;
  /** Kills the first working candidate whose stop is approved, and checks that writes continue. */
  stopFirstAllowed(candidates: readonly Member[]): Promise<void>;
  /**
   * Removes all packet filters, and resumes or restarts all servers, unless `repair` is false.
   * Then it waits until all members work. The recovery is scored as a part of the last phase.
   */
  recover(options?: RecoveryOptions): Promise<void>;
  /** Waits until every started member commits writes, and throws if one does not. */
  waitUntilServing(): Promise<void>;
}
