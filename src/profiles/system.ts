import type { Advice, PortSpec } from '../model/profile.ts';

/**
 * Sets the optional fields of a profile's `advice`, the system-specific hints in problem messages,
 * to null. A profile spreads this object and overrides the hints that it has.
 */
export const OPTIONAL_ADVICE_DEFAULTS = {
  keepalive: null,
  memberListChanges: null,
  resolvesNames: null,
  staleAddress: null,
  givesUp: null,
} satisfies Partial<Advice>;

/**
 * Defines a port. By default it is a client port on which every member listens. Idle connections
 * may be closed unless they are permanent connections between members.
 */
export function definePort(
  role: string,
  ports: readonly number[],
  title: string,
  defaultBind: PortSpec['defaultBind'],
  { links = { kind: 'clients' }, ...others }: Partial<PortSpec> = {},
): PortSpec {
  const mayBeIdleCut = !('perPair' in links);
  const defaults = { listens: 'every-member', links, defaultBind, title, mayBeIdleCut } as const;
  return { role, ports, ...defaults, heartbeat: null, ...others };
}

/**
 * The rules that detect a system and read its ports and voters from manifests and configuration
 * files. Key patterns match the normalized `Setting.key` of from-settings.ts.
 */
export interface DetectionRules {
  /**
   * Sets of ports, by role or number. The system is detected if one owner listens on all ports of
   * any set. Empty if other programs commonly use the same ports.
   */
  readonly listening: readonly (readonly (string | number)[])[];
  readonly containers: readonly ContainerMatcher[];
  readonly distributions?: readonly Distribution[];
  /** How to find the port of each role. */
  readonly ports: Readonly<Record<string, PortMatcher>>;
  readonly listeners?: ListenersSetting;
  /** A setting that lists all voters. */
  readonly voters?: MembersSetting;
  /** A setting that lists all voters without their ports. It is used if `voters` matches nothing. */
  readonly voterHosts?: MembersSetting;
  /** A setting that lists only some voters. The other pods of their StatefulSets vote too. */
  readonly seeds?: MembersSetting;
  /** A setting that holds the number of voters. */
  readonly count?: RegExp;
  /** Settings that make a server a non-voter. */
  readonly noVote?: readonly NonVoterSetting[];
}

/**
 * Matches a container if all of the given fields match. `image` is tested against the last path
 * segment of the image, without the tag and a `bitnami-` prefix. `text` is tested against the
 * command, the arguments and the environment as `NAME=value` lines. The container must declare all
 * `ports`.
 */
export interface ContainerMatcher {
  readonly image?: RegExp;
  readonly text?: RegExp;
  readonly ports?: readonly number[];
}

/**
 * An operator or chart that runs the system on non-default ports, such as Strimzi for Kafka. These
 * ports are assumed only if the system is detected from listening sockets. If a manifest is
 * available, its ports and settings are used instead.
 */
export interface Distribution {
  readonly name: string;
  readonly ports: Readonly<Record<string, readonly number[]>>;
  /** The sets of listening ports that identify the distribution. */
  readonly detectedBy: DetectionRules['listening'];
}

interface PortMatcher {
  /** Names of container ports. */
  readonly name: RegExp;
  readonly key?: RegExp;
  /**
   * Derives the port from another role's port or from a setting, if it is not set explicitly. For
   * example, `['client', 10_000]` means the client port plus 10000.
   */
  readonly offset?: readonly [of: string | RegExp, by: number];
}

/**
 * A setting that lists all listeners as `NAME://HOST:PORT`. Other settings assign roles to the
 * names.
 */
interface ListenersSetting {
  readonly key: RegExp;
  /**
   * Identifies the listeners of one port role by name. For example, Kafka's setting
   * `controller.listener.names` (`key`) names the listeners of the role `controller`.
   */
  readonly named: { readonly role: string; readonly key: RegExp; readonly defaultName: string };
  /**
   * The role of the remaining listeners. The listener that `internalKey` names is excluded unless
   * it is the only one.
   */
  readonly defaultRole: string;
  readonly internalKey: RegExp;
}

interface MembersSetting {
  readonly key: RegExp;
  /**
   * The pattern of one entry. Its named groups are `host`, `observer` for a non-voter, and one for
   * each port role.
   */
  readonly entry: string;
}

interface NonVoterSetting {
  readonly key: RegExp;
  readonly value: RegExp;
  /** The rule does not apply if this setting is present. */
  readonly unless?: RegExp;
}

/** Captures the host name in `MembersSetting.entry`. */
export const HOST_PATTERN = String.raw`(?<host>[A-Za-z0-9_][\w.-]*)`;
