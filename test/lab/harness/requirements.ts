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

/** Named sets, so that a scenario asks only for what it uses. */
export const NEEDS = {
  fabric: [root, namespaces, iptables, setpriv],
  ensemble: [root, namespaces, iptables, setpriv, java, zookeeper, agent],
  mesh: [root, namespaces, iptables, setpriv, java, zookeeper, haproxy, agent],
  ambient: [root, namespaces, iptables, setpriv, java, zookeeper, curl, agent],
  envoy: [root, namespaces, iptables, setpriv, java, zookeeper, pip, openssl, curl, agent],
  names: [root, namespaces, iptables, setpriv, java, zookeeper, dnsmasq, agent],
  prometheus: [
    root,
    namespaces,
    iptables,
    setpriv,
    java,
    zookeeper,
    haproxy,
    prometheus,
    curl,
    agent,
  ],
  redis: [root, namespaces, iptables, setpriv, redis, agent],
  sentinel: [root, namespaces, iptables, setpriv, redis, sentinel, agent],
  etcd: [root, namespaces, iptables, setpriv, etcd, etcdctl, agent],
  etcdTls: [root, namespaces, iptables, setpriv, etcd, etcdctl, openssl, agent],
  newestEtcd: [root, namespaces, iptables, setpriv, go, etcdctl, agent],
  jvm: [root, namespaces, iptables, setpriv, java, maven, agent],
  jvmTls: [root, namespaces, iptables, setpriv, java, maven, openssl, agent],
  hazelcast: [root, namespaces, iptables, setpriv, java, maven, curl, agent],
  nifi: [root, namespaces, iptables, setpriv, java, javac, maven, curl, agent],
  elasticsearch: [root, namespaces, iptables, setpriv, java, javac, maven, curl, agent],
  securedSearch: [
    root,
    namespaces,
    iptables,
    setpriv,
    micromamba,
    maven,
    openssl,
    unzip,
    curl,
    agent,
  ],
  valkey: [root, namespaces, iptables, setpriv, redis, micromamba, agent],
  nats: [root, namespaces, iptables, setpriv, go, curl, agent],
  conda: [root, namespaces, iptables, setpriv, micromamba, curl, agent],
  galera: [root, namespaces, iptables, setpriv, mariadb, galera, rsync, agent],
  rabbitmq: [root, namespaces, iptables, setpriv, rabbitmq, agent],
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
