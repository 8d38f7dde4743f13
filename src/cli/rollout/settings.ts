import type { RolloutRisk } from '../../common/problems/rollout-risks.ts';
import type { DetectionOverrides } from '../diagnose/request.ts';

/** The parsed command line of `rollout`. */
export interface RolloutSettings {
  /** The name of the StatefulSet. */
  readonly name: string;
  readonly restart: boolean;
  /** True if the rollout moves the role of a primary data server before it evicts that server. */
  readonly failover: boolean;
  /** The pods to which the rollout is limited. `null` means that any pod may be replaced. */
  readonly only: readonly string[] | null;
  /**
   * The pod that is about to be removed by a scale-down. The rollout does not replace this pod, so it
   * keeps running with the old member configuration.
   */
  readonly departing: string | null;
  /** The pods that the rollout neither replaces nor waits for. */
  readonly skip: readonly string[];
  readonly acceptedRisks: readonly RolloutRisk[];
  /** The pod about which `--may-stop` asks. The command then replaces no pod. */
  readonly mayStop: string | null;
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly timeoutMs: number;
  /** Flags that are passed to every kubectl call. */
  readonly flags: readonly string[];
  readonly overrides: DetectionOverrides;
  readonly debugImage: string | null;
}
