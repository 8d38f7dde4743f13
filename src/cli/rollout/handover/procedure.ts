/** Describes how a system moves the role of a primary data server to a replica. */
import type { ServerTarget } from '../../../collectors/server/connection.ts';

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
