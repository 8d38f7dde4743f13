/** Describes how a system moves the role of a primary data server to a replica. */

import type { RiskAcceptance, RolloutRisk } from '../../common/problems/rollout-risks.ts';
import type { ServerTarget } from './status/connection.ts';

/** The `partner` of a handover is the server that carries it out: the replica itself, or a voter. */
export type HandoverSide = 'primary' | 'partner';
export type HandoverPorts = Readonly<Record<HandoverSide, number>>;

/** The names of the pods on which a handover depends. */
export interface HandoverPods extends Readonly<Record<HandoverSide, string>> {
  readonly replicas: readonly string[];
  readonly voters: readonly string[];
}

export interface HandoverDependencies extends RiskAcceptance {
  readonly ports: HandoverPorts;
  /** Opens a new path to a server. Rejects if that is impossible. */
  readonly openTarget: (pod: string, port: number) => Promise<ServerTarget>;
  /** An interruption keeps a handover from starting, but does not end one that has started. */
  readonly isInterrupted: () => boolean;
  readonly clock: () => number;
  readonly delay: (ms: number) => Promise<unknown>;
}

/** A precondition that is not met. */
export interface HandoverObstacle {
  /**
   * - `servers`: the state of the servers rules out a failover by any means.
   * - `procedure`: the steps of `--failover` and of the printed command would be unsafe.
   * - `login`: the login of this command is insufficient. The printed command has its own login.
   * - `temporary`: waiting can remove the obstacle.
   * - `unchecked`: the check needs an optional permission, so the plan only names the gap.
   */
  readonly kind: 'servers' | 'procedure' | 'login' | 'temporary' | 'unchecked';
  /** A clause that states the cause, and the remedy if there is one. */
  readonly reason: string;
  readonly risk?: RolloutRisk;
}

export interface HandoverFailure {
  readonly kind: 'failed';
  readonly reason: string;
  /** True if a later attempt is safe and may succeed. */
  readonly isTemporary: boolean;
}

/** A handover that is postponed or refused has not changed any server. */
export type HandoverOutcome =
  | { readonly kind: 'moved' }
  | { readonly kind: 'postponed'; readonly reason: string }
  | { readonly kind: 'refused'; readonly obstacle: HandoverObstacle }
  | HandoverFailure;

/** Describes the container in which a person would run the handover. */
export interface HandoverScriptInput extends RiskAcceptance {
  readonly ports: HandoverPorts;
  readonly image: string;
  readonly variableNames: readonly string[];
  readonly client: ServerTarget['client'];
  readonly group: string | undefined;
  readonly partnerHost: string;
}

export interface HandoverProcedure {
  readonly ports: HandoverPorts;
  /** Checks the preconditions of each handover, and changes nothing. */
  check(
    handovers: readonly HandoverPods[],
    dependencies: HandoverDependencies,
  ): Promise<HandoverObstacle[]>;
  /** Checks the preconditions again, and moves the role if they are met. */
  run(pods: HandoverPods, dependencies: HandoverDependencies): Promise<HandoverOutcome>;
  /** The pod in which the script must run. */
  readonly scriptPod: HandoverSide;
  /** Returns the lines of a shell script with the same checks and steps as `run`. */
  formatScript(input: HandoverScriptInput): string[];
}

export function isLasting({ kind }: HandoverObstacle): boolean {
  return kind !== 'temporary' && kind !== 'unchecked';
}
