/** Describes the sidecar that `inject` plans for a pod. */

import type { InjectRisk } from '../../agent/config/cli-options.ts';
import type { LoginKey } from '../../common/model/login-key.ts';
import type { StatusQueryTarget } from '../../common/model/settings.ts';
import type { ServerAccess } from '../kubectl/pod-login.ts';
import type { Resources } from './resources.ts';

export type Json =
  string | number | boolean | null | readonly Json[] | { readonly [key: string]: Json };

export type JsonObject = { readonly [key: string]: Json };

/**
 * The environment variables that configure non-default ports and members for the sidecar. Without
 * them, the sidecar assumes that the server uses its standard ports and that the voting members are
 * the StatefulSet's pods.
 */
export const PORT_AND_MEMBER_ENV_NAMES = [
  'QUORUM_PROBE_PORTS',
  'QUORUM_PROBE_MEMBERS',
  'QUORUM_PROBE_OBSERVERS',
  'QUORUM_PROBE_LEADER_SERVES',
] as const;

export type EnvOverrides = Readonly<
  Partial<Record<(typeof PORT_AND_MEMBER_ENV_NAMES)[number], string>>
>;

/**
 * The `inject` options for the sidecar container that apply to every monitored system, such as the
 * image and the Secrets.
 */
export interface SidecarOptions {
  readonly image: string;
  /** The values of `--sidecar-resources`. */
  readonly resourceOverrides?: Resources | undefined;
  /** The values of `--set`, by the name of the option of `serve`. */
  readonly settings?: ReadonlyMap<string, string>;
  readonly gate: boolean;
  /**
   * Whether a preStop hook delays stopping the server until the other members can keep the quorum.
   */
  readonly hold: boolean;
  readonly placement: 'container' | 'native-sidecar';
  /**
   * A separate port for the kubelet's health checks (`--listen-health`), or `null` if the kubelet
   * uses the sidecar's main port.
   */
  readonly healthPort: number | null;
  /**
   * The name of the Secret with the TLS and authentication settings of the sidecar's HTTP server,
   * or `null` for plain HTTP.
   */
  readonly webConfigSecret: string | null;
  /**
   * The name of the Secret with the TLS settings and credentials that the sidecar uses to query the
   * server in its pod, or `null` if none are needed.
   */
  readonly serverClientSecret: string | null;
  /** Whether the sidecar may use the login of the server's container (`--pod-login`). */
  readonly podLogin?: boolean;
  readonly loginKeys?: readonly LoginKey[];
  /** The refusals that `--accept-risk` overrides. */
  readonly acceptedRisks?: readonly InjectRisk[];
}

/**
 * The settings from which the quorum-probe sidecar learns the members of the ensemble and their
 * ports.
 */
export interface MembershipConfig {
  /** The name of the first pod, if the input shows it. */
  readonly firstPod?: string;
  /**
   * The name of the headless Service, or `null` if the sidecar should read the name from
   * `/etc/hosts`.
   */
  readonly service: string | null;
  readonly replicas: number;
  readonly firstOrdinal: number;
  /** True if the pods are known to belong to a StatefulSet with `podManagementPolicy: Parallel`. */
  readonly isParallel?: boolean;
  readonly overrides: EnvOverrides;
}

/** Everything that is needed to build the sidecar container. */
export interface SidecarPlan extends SidecarOptions, MembershipConfig {
  readonly profile: string;
  readonly ask: readonly StatusQueryTarget[];
  /** True if the container names no sources, so that the default or a list from `envFrom` or a file applies. */
  readonly usesDefaultSources: boolean;
  /** True if the user's own list of sources leaves out the server. */
  readonly omitsServer?: boolean;
  /** The container's user and group ID, or `null` to leave them to the pod, the image or the platform. */
  readonly uid: number | null;
  /** What the server's status request needs. It is undefined if the pod template is not known. */
  readonly access?: ServerAccess | undefined;
  readonly fitted?: FittedFields;
  /** The server's mounts with the files that `settings` names. */
  readonly fileMounts?: readonly FileMount[];
}

/** The fields of the container that depend on the rest of the pod. */
export type FittedFields = { readonly resources: Resources; readonly securityContext: JsonObject };

export type FileMount = JsonObject & { readonly name: string; readonly mountPath: string };

/** The path of a field in a StatefulSet. A list entry is addressed by its `name`. */
export type FieldPath = readonly string[];

/** Sets one field of a StatefulSet, or appends one entry to a list. */
export interface FieldChange {
  readonly path: FieldPath;
  readonly value: Json;
}
