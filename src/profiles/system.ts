import type { Advice, PortSpec } from '../model/profile.ts';

/** What a profile does not know of a system, or what it need not say. */
export const NO_ADVICE = {
  keepalive: null,
  memberListChanges: null,
  resolvesNames: null,
  staleAddress: null,
  givesUp: null,
} satisfies Partial<Advice>;

/**
 * A port of which only that is written in which it differs from most: every member listens on it, for clients. Links between
 * members last, and others may be cut for being idle.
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
 * By what a system is recognised where it runs, and how manifests and configuration files say what its profile can only
 * assume. Keys are tried on settings as `Setting` of `from-settings.ts` spells them.
 */
export interface DetectionRules {
  /**
   * Ports, by role or number, that show it where all of them listen and one owner has them; each list is enough by itself.
   * A system without any shares its ports with other programs.
   */
  readonly listening: readonly (readonly (string | number)[])[];
  readonly containers: readonly ContainerMatcher[];
  readonly distributions?: readonly Distribution[];
  /** By role. */
  readonly ports: Readonly<Record<string, PortMatcher>>;
  readonly listeners?: ListenersSetting;
  /** A setting that lists all voters. */
  readonly voters?: MembersSetting;
  /** A setting that lists all voters without their ports. It is used if `voters` matches nothing. */
  readonly voterHosts?: MembersSetting;
  /** One that names some: the other pods of their sets vote too. */
  readonly seeds?: MembersSetting;
  /** A setting that only counts the voters. */
  readonly count?: RegExp;
  /** What shows that a server has no vote. */
  readonly noVote?: readonly NonVoterSetting[];
}

/**
 * By what a container of a manifest is known to run a system: every part that is given must fit. `image` is tried on the last
 * part of the image's name, without tag and `bitnami-`; `text` on the command, the arguments and the environment as
 * `NAME=value`, one a line; `ports` must all be declared.
 */
export interface ContainerMatcher {
  readonly image?: RegExp;
  readonly text?: RegExp;
  readonly ports?: readonly number[];
}

/**
 * What gives a system other ports than its own, by the sources of operators and charts. Container ports and settings say it
 * more exactly where a manifest can be seen; where only listeners can, these do.
 */
export interface Distribution {
  readonly name: string;
  readonly ports: Readonly<Record<string, readonly number[]>>;
  /** As `listening`. */
  readonly detectedBy: DetectionRules['listening'];
}

interface PortMatcher {
  /** Names of container ports. */
  readonly name: RegExp;
  readonly key?: RegExp;
  /** Where nothing says otherwise, it is so much above the first port of another role, or of a setting. */
  readonly offset?: readonly [of: string | RegExp, by: number];
}

/** One setting that lists all listeners, as `NAME://HOST:PORT`, while others say which of them are for what. */
interface ListenersSetting {
  readonly key: RegExp;
  /** The role whose listeners a setting names, and their usual name. */
  readonly named: { readonly role: string; readonly key: RegExp; readonly defaultName: string };
  /** The role of the others, without that by which the servers reach each other where it has one of its own. */
  readonly defaultRole: string;
  readonly internalKey: RegExp;
}

interface MembersSetting {
  readonly key: RegExp;
  /** A pattern of one entry: the group `host`, groups of ports by role, and `observer` for one without a vote. */
  readonly entry: string;
}

interface NonVoterSetting {
  readonly key: RegExp;
  readonly value: RegExp;
  /** A setting that gives a vote all the same. */
  readonly unless?: RegExp;
}

/** The name of a host in `MembersSetting.entry`. */
export const HOST_PATTERN = String.raw`(?<host>[A-Za-z0-9_][\w.-]*)`;
