import { listConfigurablePorts, OBSERVER_RELAY_PORT_ROLE, type Profile } from '../model/profile.ts';
import { cassandra, cassandraDetectionRules } from './cassandra.ts';
import { clickhouseKeeper, clickhouseKeeperDetectionRules } from './clickhouse-keeper.ts';
import { consul, consulDetectionRules } from './consul.ts';
import { elasticsearch, elasticsearchDetectionRules } from './elasticsearch.ts';
import { etcd, etcdDetectionRules } from './etcd.ts';
import { galera, galeraDetectionRules } from './galera.ts';
import { hazelcast, hazelcastDetectionRules } from './hazelcast.ts';
import { kafkaKraft, kafkaKraftDetectionRules } from './kafka-kraft.ts';
import { nats, natsDetectionRules } from './nats.ts';
import { nifi, nifiDetectionRules } from './nifi.ts';
import { opensearch, opensearchDetectionRules } from './opensearch.ts';
import { rabbitmq, rabbitmqDetectionRules } from './rabbitmq.ts';
import { redisCluster, redisClusterDetectionRules } from './redis-cluster.ts';
import { redisSentinel, redisSentinelDetectionRules } from './redis-sentinel.ts';
import type { DetectionRules } from './system.ts';
import { vault, vaultDetectionRules } from './vault.ts';
import { zookeeper, zookeeperDetectionRules } from './zookeeper.ts';

export const DEFAULT_PROFILE = zookeeper.name;

const SYSTEMS: readonly (readonly [Profile, DetectionRules])[] = [
  [zookeeper, zookeeperDetectionRules],
  [cassandra, cassandraDetectionRules],
  [clickhouseKeeper, clickhouseKeeperDetectionRules],
  [consul, consulDetectionRules],
  [elasticsearch, elasticsearchDetectionRules],
  [etcd, etcdDetectionRules],
  [galera, galeraDetectionRules],
  [hazelcast, hazelcastDetectionRules],
  [kafkaKraft, kafkaKraftDetectionRules],
  [nats, natsDetectionRules],
  [nifi, nifiDetectionRules],
  [opensearch, opensearchDetectionRules],
  [rabbitmq, rabbitmqDetectionRules],
  [redisCluster, redisClusterDetectionRules],
  [redisSentinel, redisSentinelDetectionRules],
  [vault, vaultDetectionRules],
];

/**
 * The built-in profiles by name. A profile describes the ports and the quorum rule of one clustered
 * system.
 */
export const PROFILES: ReadonlyMap<string, Profile> = new Map(
  SYSTEMS.map(([profile]) => [profile.name, profile]),
);

/**
 * The rules that recognize each clustered system from its containers and ports, keyed by a name
 * such as `etcd`.
 */
export const DETECTION_RULES: ReadonlyMap<string, DetectionRules> = new Map(
  SYSTEMS.map(([{ name }, rules]) => [name, rules]),
);

/**
 * Port numbers that replace a system's defaults, keyed by the port's purpose (role), such as
 * `client`.
 */
export type PortOverride = ReadonlyMap<string, readonly number[]>;

/** Formats ports as a value for `--ports`. Returns null if there are none. */
export function formatPorts(ports: PortOverride): string | null {
  const text = [...ports].map(([role, numbers]) => `${role}=${numbers.join('+')}`).join(',');
  return text === '' ? null : text;
}

/**
 * Returns a copy of the profile in which `override` replaces the default port numbers. Port names
 * (roles) that the profile does not define are ignored.
 */
export function overridePorts(profile: Profile, override: PortOverride): Profile {
  const numbers = new Map(
    listConfigurablePorts(profile).map(({ role, ports }) => [role, override.get(role) ?? ports]),
  );
  const ports = profile.ports.map((spec) => ({
    ...spec,
    ports: numbers.get(spec.role) ?? spec.ports,
  }));
  const { quorum } = profile;
  const relayPort = ports.some(({ role }) => role === OBSERVER_RELAY_PORT_ROLE)
    ? undefined
    : numbers.get(OBSERVER_RELAY_PORT_ROLE)?.[0];
  if (quorum.kind !== 'hub' || relayPort === undefined) return { ...profile, ports };
  // ZooKeeper followers can relay commits to observers on `observerMasterPort`. That port is
  // monitored like the leader's quorum port, because both use the same protocol and heartbeats.
  return {
    ...profile,
    quorum: { ...quorum, relayPort },
    ports: ports.map((spec) =>
      spec.role === quorum.port ? { ...spec, ports: [...spec.ports, relayPort] } : spec,
    ),
  };
}
