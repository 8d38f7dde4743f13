import type { StatusQueryTarget } from '../../common/model/settings.ts';
import type { EnvOverrides, SidecarOptions } from './sidecar-plan.ts';

/** The parsed command line of `inject`. */
export interface InjectSettings {
  /** A path, or `-` for standard input. */
  readonly file: string;
  /**
   * The names of the StatefulSets to change. An empty list selects every StatefulSet that runs a
   * clustered service that quorum-probe supports.
   */
  readonly statefulSets: readonly string[];
  /** Whether Helm runs the command as a post-renderer. */
  readonly isHelm: boolean;
  /** Whether the output may start a rolling update that nothing checks (`--rolling-update`). */
  readonly allowsRollingUpdate: boolean;
  readonly action: InjectAction;
}

type InjectAction = { readonly kind: 'remove'; readonly onDelete: boolean } | AddSidecarOptions;

export interface AddSidecarOptions extends SidecarOptions {
  readonly kind: 'add';
  /**
   * The name of the clustered service that the sidecar monitors (`--profile`), or `null` to detect
   * the service from the manifest.
   */
  readonly profile: string | null;
  /**
   * True for `--profile auto`. A StatefulSet that matches several supported systems then causes an
   * error instead of being skipped.
   */
  readonly auto: boolean;
  /**
   * The sources that the sidecar queries (`--ask`), such as the local server or the other sidecars.
   * `null` selects the default.
   */
  readonly ask: readonly StatusQueryTarget[] | null;
  /** The values of `--ports`, `--members` and `--observers`. */
  readonly overrides: EnvOverrides;
  /** Whether to print an admission policy instead of changing StatefulSets. */
  readonly policy: boolean;
  /** The namespace of a policy's target if its manifest has none (`--namespace`). */
  readonly namespace: string | null;
  /** The namespace that NetworkPolicies must admit to the sidecar's port (`--prometheus-namespace`). */
  readonly prometheusNamespace?: string | undefined;
  readonly onDelete: boolean;
  /** The value of `--run-as-user`, or `null` for the default. */
  readonly runAsUser: number | 'none' | null;
}
