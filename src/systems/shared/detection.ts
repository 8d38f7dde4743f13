/**
 * The rules that recognize a clustered system and read its ports and voting members from manifests
 * and configuration files. The `key` patterns match setting names in lower case with dots, such as
 * `listen.peer.urls`.
 */
export interface DetectionRules {
  readonly containers: readonly ContainerMatcher[];
  /**
   * Matches a container that runs the server's program, if only the configuration shows whether
   * that program runs as this system.
   */
  readonly program?: readonly ContainerMatcher[];
  /**
   * Matches the full image name or the command of a container whose built-in start script takes a DNS
   * answer for the governing Service to mean that an ensemble exists.
   */
  readonly serviceLookup?: { readonly image: RegExp; readonly text: RegExp };
  /** Matches the kind of an operator's resource whose StatefulSets form one ensemble of this system. */
  readonly ownerKind?: RegExp;
  /** The timeout that `rollout --failover` needs. `text` captures its value from a setting or a script. */
  readonly failoverTimeout?: {
    readonly name: string;
    readonly text: RegExp;
    readonly minMs: number;
  };
  /**
   * The patterns that find each of the server's ports in a manifest, keyed by purpose, such as
   * `client`.
   */
  readonly ports: Readonly<Record<string, PortMatcher>>;
  readonly listeners?: ListenersSetting;
  /** The server setting that lists all voting members, such as etcd's `--initial-cluster`. */
  readonly voters?: MembersSetting;
  /**
   * The server setting that lists the host names of all voting members without ports. It is the
   * fallback if the `voters` setting is not found.
   */
  readonly voterHosts?: MembersSetting;
  /**
   * The server setting that lists seed nodes, such as Consul's `retry_join`. The list may be
   * incomplete, so the other pods of the seeds' StatefulSets count as voting members too.
   */
  readonly seeds?: MembersSetting;
  /**
   * Matches the server setting for the number of voting members, such as Consul's
   * `bootstrap_expect`.
   */
  readonly count?: RegExp;
  /** The settings that exclude a server from voting, such as ZooKeeper's `peerType=observer`. */
  readonly noVote?: readonly NonVoterSetting[];
  /**
   * The servers form no quorum if they have a setting that matches `setting` and none that matches
   * `unless`. Both patterns apply to `KEY.VALUE`, because the label of a block is a key in JSON but
   * a value in HCL. `reason` explains the result as a clause, and `gateRemedy` tells the user what
   * to do instead of using `--gate`.
   */
  readonly noQuorum?: {
    readonly setting: RegExp;
    readonly unless: RegExp;
    readonly reason: string;
    readonly gateRemedy: string;
  };
  /** The setting with which the leader serves no clients, such as ZooKeeper's `leaderServes=no`. */
  readonly dedicatedLeader?: { readonly key: RegExp; readonly value: RegExp };
  /** The setting that enables TLS between the members. */
  readonly quorumTls?: { readonly key: RegExp; readonly value: RegExp };
  /**
   * Matches the setting that lets one of two voters continue alone if an external tiebreaker agrees,
   * such as ZooKeeper's `oraclePath`.
   */
  readonly tiebreaker?: RegExp;
  /**
   * Set if a server can keep serving without a majority of the members. `reason` says so as a clause. With
   * `setting`, that applies only if a setting with a matching name is `true`.
   */
  readonly servesWithoutMajority?: { readonly reason: string; readonly setting?: RegExp };
  /**
   * The settings that divide the voters into groups and give them weights. `id` captures a server's
   * ID from its entry in `voters`, and `weight` from the name of a weight setting. The value of a
   * `group` setting lists such IDs.
   */
  readonly weights?: { readonly id: RegExp; readonly group: RegExp; readonly weight: RegExp };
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

interface PortMatcher {
  /** Matches the names that manifests commonly give to this container port. */
  readonly name: RegExp;
  readonly key?: RegExp;
  /** Matches another container of the pod that may listen on this port instead of the server. */
  readonly neighbor?: readonly ContainerMatcher[];
  /**
   * Derives the port from another role's port or from a setting, if it is not set explicitly. For
   * example, `['client', 10_000]` means the client port plus 10000.
   */
  readonly offset?: readonly [of: string | RegExp, by: number];
}

/**
 * Describes a server setting, such as Kafka's `listeners`, that lists all listeners as
 * `NAME://HOST:PORT`. Other settings state what each named listener is used for.
 */
interface ListenersSetting {
  readonly key: RegExp;
  /**
   * Identifies the listeners of one port role by name. For example, Kafka's setting
   * `controller.listener.names` (`key`) names the listeners of the role `controller`.
   */
  readonly named: { readonly role: string; readonly key: RegExp; readonly defaultName: string };
  /**
   * The purpose, such as `client`, of the listeners that `named` does not select. The inter-broker
   * listener, which the setting `internalKey` names, is excluded unless it is the only one.
   */
  readonly defaultRole: string;
  readonly internalKey: RegExp;
}

interface MembersSetting {
  readonly key: RegExp;
  /**
   * The regular expression for one entry of the member list. It captures `host`, `observer` for a
   * non-voting member, and each port under its name, such as `peer`. If a member can have several
   * addresses, `continued` captures the separator before each further one.
   */
  readonly entry: string;
}

interface NonVoterSetting {
  readonly key: RegExp;
  readonly value: RegExp;
  /**
   * If the server also has a setting that matches this pattern, `key` and `value` do not make it a
   * non-voting member.
   */
  readonly unless?: RegExp;
}

/**
 * A regular expression fragment that captures the host name in an entry of a server's member list.
 */
export const HOST_PATTERN = String.raw`(?<host>[A-Za-z0-9_][\w.-]*)`;
