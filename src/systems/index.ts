import {
  listConfigurablePorts,
  OBSERVER_RELAY_PORT_ROLE,
  type Profile,
} from '../common/model/profile.ts';
import { cassandra } from './cassandra/profile.ts';
import { clickhouseKeeper } from './clickhouse-keeper/profile.ts';
import { consul } from './consul/profile.ts';
import { elasticsearch } from './elasticsearch/profile.ts';
import { etcd } from './etcd/profile.ts';
import { galera } from './galera/profile.ts';
import { hazelcast } from './hazelcast/profile.ts';
import { kafkaKraft } from './kafka-kraft/profile.ts';
import { nats } from './nats/profile.ts';
import { nifi } from './nifi/profile.ts';
import { opensearch } from './opensearch/profile.ts';
import { rabbitmq } from './rabbitmq/profile.ts';
import { redisCluster } from './redis-cluster/profile.ts';
import { redisSentinel } from './redis-sentinel/profile.ts';
import { vault } from './vault/profile.ts';
import { zookeeper } from './zookeeper/profile.ts';

export const DEFAULT_PROFILE = zookeeper.name;

const SYSTEMS: readonly Profile[] = [
  zookeeper,
  cassandra,
  clickhouseKeeper,
  consul,
  elasticsearch,
  etcd,
  galera,
  hazelcast,
  kafkaKraft,
  nats,
  nifi,
  opensearch,
  rabbitmq,
  redisCluster,
  redisSentinel,
  vault,
];

/**
 * The built-in profiles by name. A profile describes the ports and the quorum rule of one clustered
 * system. These profiles lack their `logs`, which `logs/index.ts` adds.
 */
export const PROFILES: ReadonlyMap<string, Profile> = new Map(
  SYSTEMS.map((profile) => [profile.name, profile]),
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
