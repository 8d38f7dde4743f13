import { execFile } from 'node:child_process';
import { access } from 'node:fs/promises';
import { promisify } from 'node:util';

const execute = promisify(execFile);

/** A tool or privilege that a test needs. The name includes the Debian package. */
export interface Requirement {
  readonly name: string;
  readonly met: () => Promise<boolean>;
}

const root: Requirement = {
  name: 'root (the lab makes network namespaces)',
  met: async () => process.getuid?.() === 0,
};
const namespaces: Requirement = {
  name: 'network namespaces (ip netns, package iproute2, needs CAP_SYS_ADMIN)',
  met: () => succeeds('unshare', ['--net', 'ip', 'netns', 'list']),
};
const iptables = requireProgram('iptables', 'iptables', ['--version']);
const setpriv = requireProgram('setpriv', 'util-linux', ['--version']);
const java = requireProgram('java', 'default-jre-headless', ['-version']);
const javac = requireFile(
  'JDK 17 (package default-jdk-headless)',
  '/usr/lib/jvm/default-java/bin/javac',
);
const curl = requireProgram('curl', 'curl', ['--version']);
const maven = requireProgram('mvn', 'maven', ['--version']);
const pip = requireProgram('pip', 'python3-pip', ['--version']);
const openssl = requireProgram('openssl', 'openssl', ['version']);
const haproxy = requireProgram('haproxy', 'haproxy', ['-v']);
const dnsmasq = requireProgram('dnsmasq', 'dnsmasq-base', ['--version']);
const prometheus = requireProgram('prometheus', 'prometheus', ['--version']);
const redis = requireProgram('redis-server', 'redis-server', ['--version']);
const sentinel = requireProgram('redis-sentinel', 'redis-sentinel', ['--version']);
const etcd = requireProgram('etcd', 'etcd-server', ['--version']);
const etcdctl = requireProgram('etcdctl', 'etcd-client', ['version']);
const rabbitmq = requireFile(
  'RabbitMQ (package rabbitmq-server)',
  '/usr/lib/rabbitmq/bin/rabbitmq-server',
);
const mariadb = requireProgram('mariadbd', 'mariadb-server', ['--version']);
const go = requireProgram('go', 'golang-go', ['version']);
const micromamba = requireProgram('micromamba', 'micromamba of conda-forge', ['--version']);
const unzip = requireProgram('unzip', 'unzip', ['-v']);
const rsync = requireProgram('rsync', 'rsync', ['--version']);
const galera = requireFile('Galera (package galera-4)', '/usr/lib/galera/libgalera_smm.so');
const zookeeper = requireFile('ZooKeeper (package zookeeper)', '/usr/share/java/zookeeper.jar');
const agent = requireFile('the built agent (npm run build)', 'dist/main.js');

const PODS = [root, namespaces, iptables, setpriv, dnsmasq] as const;

/** Named sets, so that a scenario asks only for what it uses. */
export const NEEDS = {
  fabric: [root, namespaces, iptables, setpriv],
  ensemble: [...PODS, java, zookeeper, agent],
  mesh: [...PODS, java, zookeeper, haproxy, agent],
  ambient: [...PODS, java, zookeeper, curl, agent],
  envoy: [...PODS, java, zookeeper, pip, openssl, curl, agent],
  prometheus: [...PODS, java, zookeeper, haproxy, prometheus, curl, agent],
  redis: [...PODS, redis, agent],
  sentinel: [...PODS, redis, sentinel, agent],
  etcd: [...PODS, etcd, etcdctl, agent],
  etcdTls: [...PODS, etcd, etcdctl, openssl, agent],
  newestEtcd: [...PODS, go, etcdctl, agent],
  jvm: [...PODS, java, maven, agent],
  jvmTls: [...PODS, java, maven, openssl, agent],
  hazelcast: [...PODS, java, maven, curl, agent],
  nifi: [...PODS, java, javac, maven, curl, agent],
  elasticsearch: [...PODS, java, javac, maven, curl, agent],
  securedSearch: [...PODS, micromamba, maven, openssl, unzip, curl, agent],
  valkey: [...PODS, redis, micromamba, agent],
  nats: [...PODS, go, curl, agent],
  conda: [...PODS, micromamba, curl, agent],
  galera: [...PODS, mariadb, galera, rsync, agent],
  rabbitmq: [...PODS, rabbitmq, agent],
} as const satisfies Record<string, readonly Requirement[]>;

/**
 * Returns a reason to skip that names everything missing, or `false` if nothing is missing. With
 * `CI=true` it throws instead of returning a reason.
 */
export async function checkRequirements(needs: readonly Requirement[]): Promise<string | false> {
  const absent: string[] = [];
  for (const need of needs) if (!(await need.met())) absent.push(need.name);
  if (absent.length === 0) return false;
  const reason = `the lab is missing ${absent.join('; ')}`;
  if (process.env['CI'] === 'true') throw new Error(reason);
  return reason;
}

function requireProgram(
  command: string,
  debianPackage: string,
  probe: readonly string[],
): Requirement {
  return {
    name: `${command} (package ${debianPackage})`,
    met: () => succeeds(command, probe),
  };
}

function requireFile(name: string, path: string): Requirement {
  return {
    name,
    met: () =>
      access(path).then(
        () => true,
        () => false,
      ),
  };
}

async function succeeds(command: string, args: readonly string[]): Promise<boolean> {
  try {
    await execute(command, [...args]);
    return true;
  } catch {
    return false;
  }
}
