import type { HttpClientConfig } from '../../common/io/client-connection.ts';
import type { LoginKey } from '../../common/model/login-key.ts';
import type { PortOverride, Profile } from '../../common/model/profile.ts';
import type { EvaluationSettings } from '../../common/model/settings.ts';
import type { ServerAccess } from '../kubectl/pod-login.ts';

/** Options that replace the values that `diagnose` would otherwise detect. */
export interface DetectionOverrides {
  readonly profile: Profile | null;
  /**
   * True for `--profile=auto`. If the pod specs do not show which system the pods run, `diagnose`
   * then detects the system from their listening ports.
   */
  readonly auto: boolean;
  readonly ports: PortOverride | null;
  readonly members: readonly string[] | null;
  readonly observers: readonly string[];
  readonly size: number | null;
  readonly mesh: EvaluationSettings['mesh'];
  /** True for `--pod-login`, with which `addPodLogin` sets `serverClient`. */
  readonly podLogin?: boolean;
  readonly loginKeys?: readonly LoginKey[];
  /** What `addPodLogin` found. */
  readonly podAccess?: ServerAccess;
  /** TLS settings and credentials for the status requests to the servers. */
  readonly serverClient?: HttpClientConfig | undefined;
}

/** The pods to inspect. */
export type DiagnoseTarget =
  | { readonly kind: 'statefulset'; readonly name: string }
  | { readonly kind: 'selector'; readonly selector: string }
  | { readonly kind: 'pods'; readonly names: readonly string[] };

/**
 * Formats the selection of pods as on the command line, such as `statefulset/db` or `-l app=db`.
 */
export function formatTarget(target: DiagnoseTarget): string {
  switch (target.kind) {
    case 'statefulset':
      return `statefulset/${target.name}`;
    case 'selector':
      return `-l ${target.selector}`;
    case 'pods':
      return target.names.map((name) => `pod/${name}`).join(' ');
  }
}
