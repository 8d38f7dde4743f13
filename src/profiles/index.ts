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

/** The built-in profiles by name. */
export const PROFILES: ReadonlyMap<string, Profile> = new Map(
  SYSTEMS.map(([profile]) => [profile.name, profile]),
);

/** The detection rules by profile name. */
export const DETECTION_RULES: ReadonlyMap<string, DetectionRules> = new Map(
  SYSTEMS.map(([{ name }, rules]) => [name, rules]),
);

/** Port numbers by role. */
export type PortOverride = ReadonlyMap<string, readonly number[]>;

/** Formats ports as a value for `--ports`. Returns null if there are none. */
export function formatPorts(ports: PortOverride): string | null {
  const text = [...ports].map(([role, numbers]) => `${role}=${numbers.join('+')}`).join(',');
  return text === '' ? null : text;
}

/** Replaces the port numbers of the given roles. Roles that the profile lacks are ignored. */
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
  // The port on which followers relay commits to observers is added to the quorum ports, because
  // its connections use the same protocol and heartbeats.
  return {
    ...profile,
    quorum: { ...quorum, relayPort },
    ports: ports.map((spec) =>
      spec.role === quorum.port ? { ...spec, ports: [...spec.ports, relayPort] } : spec,
    ),
  };
}
