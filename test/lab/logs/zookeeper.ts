import { run } from '../../support/programs.ts';
import { fetchPinnedFiles } from '../harness/downloads.ts';
import { fetchPinnedJars } from '../harness/jars.ts';
import { buildNamespaceArguments, UIDS } from '../harness/processes.ts';
import {
  DEBIAN,
  DEFAULT_SERVER_OPTIONS,
  prepareServer,
  startServer,
} from '../systems/zookeeper/zookeeper.ts';
import type { Launcher, LogScenario, Server } from './recorder.ts';

const VERSION = '3.9.5';
const NETTY_BUG_VERSION = '3.6.2';
const NETTY_BUG_ARTIFACTS = [
  `org.apache.zookeeper:zookeeper:${NETTY_BUG_VERSION}`,
  'commons-lang:commons-lang:2.6',
];
const JOINED = /- broadcast/;
const EXITED = /Exiting JVM/;

export async function createZooKeeperLauncher(): Promise<Launcher> {
  const release = {
    version: VERSION,
    classPath: await fetchPinnedJars('zookeeper/newest', VERSION),
  };
  const options = { ...DEFAULT_SERVER_OPTIONS, release };
  return {
    prepare: ({ directory, pod, fabric }) => prepareServer(directory, pod, fabric, options),
    // An argument is either a JVM option or a jar that takes precedence over the release.
    start({ directory, pod }, args) {
      const classPath = [...args.filter((arg) => arg.endsWith('.jar')), ...release.classPath];
      const jvm = args.filter((arg) => arg.startsWith('-'));
      return startServer(directory, pod, { ...options, release: { ...release, classPath }, jvm });
    },
  };
}

/** Returns a scenario in which one server starts after `script` has broken its files. */
function breakStart(name: string, script: string, pattern = EXITED): LogScenario {
  return async (server) => {
    await server.shell(script);
    await server.start();
    await server.save(name, pattern);
  };
}

async function formQuorum(...servers: readonly Server[]): Promise<void> {
  for (const server of servers) await server.start();
  for (const server of servers) await server.waitFor(JOINED);
}

/** Runs zkCli commands. Some scenarios expect them to fail. */
async function runClient({ pod }: Server, commands: readonly string[]): Promise<void> {
  const classPath = [...DEBIAN.classPath, '/usr/share/java/commons-cli.jar'].join(':');
  const client = ['java', '-cp', classPath, 'org.apache.zookeeper.ZooKeeperMain'];
  const input = `${commands.join('\n')}\nquit\n`;
  await run('ip', ['netns', 'exec', pod.namespace, ...client], input).catch(() => {});
}

function configure(server: Server, ...lines: readonly string[]): Promise<string> {
  return server.shell(`printf '%s\\n' ${lines.join(' ')} >> zoo.cfg`);
}

/** Enables quorum TLS with a self-signed certificate that names no member. */
async function enableTls(server: Server): Promise<void> {
  await server.shell(
    'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=other -keyout key.pem -out ca.pem; cat key.pem ca.pem > store.pem',
  );
  await configure(
    server,
    'sslQuorum=true',
    'ssl.quorum.keyStore.location=store.pem',
    'ssl.quorum.trustStore.location=ca.pem',
  );
}

export const ZOOKEEPER_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  wrongId: breakStart('myid-not-in-server-list', 'echo 7 > data/myid'),
  missingId: breakStart('myid-invalid', 'rm data/myid'),
  textId: breakStart('myid-invalid.not-a-number', 'echo zk-0 > data/myid'),
  badConfig: breakStart('invalid-configuration', "sed -i 's/:2888:3888/:2888/' zoo.cfg"),
  standalone: breakStart('standalone-mode', "sed -i '/^server/d' zoo.cfg", /audit is disabled/),
  unwritable: breakStart('data-dir-not-writable', 'chmod 555 data'),
  unwritableFolder: breakStart('data-dir-not-writable.subfolder', 'mkdir data/version-2'),
  readOnly: breakStart('data-dir-not-writable.read-only', 'mount -o remount,ro data'),
  fullDisk: breakStart('disk-full', 'cat /dev/zero > data/filler || true'),
  foreignAddress: breakStart('own-address-not-local', 'echo 2 > data/myid'),
  usedPort: breakStart('port-in-use', "sed -i 's/=2181/=3888/' zoo.cfg"),
  ownName: breakStart(
    'own-name-unresolved',
    "sed -Ei 's/^server.(.)=[^:]*/server.\\1=zk-\\1.zk-hs.invalid/' zoo.cfg",
  ),
  peerName: breakStart(
    'peer-name-unresolved',
    "sed -Ei 's/^server.([23])=[^:]*/server.\\1=zk-\\1.zk-hs.invalid/' zoo.cfg",
    /time out: 1600/,
  ),
  async timeout(a) {
    await a.fabric.isolate(a.pod);
    await a.start();
    await a.save('peer-unreachable', /timed out/);
  },
  async lateStart(a, b) {
    await a.start();
    await a.save('peer-refuses-connections', /time out: 1600/);
    await b.start();
    await a.waitFor(JOINED);
    await a.save('healthy.follower', JOINED);
    await b.save('healthy.leader', JOINED);
    await runClient(a, [`create /large ${'x'.repeat(2_000_000)}`]);
    await a.save('request-too-large', /Len error/);
  },
  async damagedData(a, b) {
    await formQuorum(a, b);
    await runClient(b, [`create /large ${'x'.repeat(20_000)}`, 'create /small x']);
    await a.stop();
    await a.shell('cp -a data/version-2 intact');
    await a.start('-Djute.maxbuffer=4096');
    await a.save('record-too-large', EXITED);
    const overwrite = 'dd conv=notrunc bs=1 count=8 if=/dev/urandom';
    for (const [name, script] of Object.entries({
      'epoch-mismatch': 'printf 0 > currentEpoch',
      'epoch-mismatch.accepted': 'printf 0 > acceptedEpoch',
      'epoch-mismatch.empty-file': ': > currentEpoch',
      'snapshot-missing': 'rm snapshot.*',
      'snapshot-missing.truncated': 'truncate -s 100 snapshot.*',
      'corrupt-snapshot': `for file in snapshot.*; do ${overwrite} of=$file; done`,
      'corrupt-transaction-log': `${overwrite} seek=1000 of=$(ls log.*)`,
      'corrupt-transaction-log.header': `${overwrite} of=$(ls log.*)`,
      'database-unreadable': 'cp -a log.* log.200000001; truncate -s 3 log.1*',
    })) {
      await a.shell(`rm -r data/version-2; cp -a intact data/version-2; cd data/v*; ${script}`);
      await a.start();
      await a.save(name, /Exiting JVM|LOOKING/);
      await a.stop();
    }
  },
  async followerFaults(a, b, c) {
    await formQuorum(b, c);
    await runClient(c, [`create /large ${'x'.repeat(20_000)}`]);
    await a.start('-Djute.maxbuffer=4096');
    await a.save('record-too-large.sync', /Unreasonable length/);
    await a.stop();
    await a.shell('cd data/version-2; printf 99 > acceptedEpoch');
    await a.start();
    await a.save('epoch-ahead-of-leader', /is less than/);
    await a.stop();
    await runClient(c, Array(40).fill(`create -s /node ${'x'.repeat(900_000)}`));
    await b.start('-Xmx32m');
    await b.save('heap-exhausted', /OutOfMemoryError/);
  },
  async duplicateId(a, b, c) {
    await formQuorum(a, b);
    await configure(c, 'quorumListenOnAllIPs=true');
    await c.shell('echo 2 > data/myid');
    await c.start();
    await c.save('duplicate-myid', /our own ID/);
  },
  async tls(a, b) {
    for (const server of [a, b]) await enableTls(server);
    for (const server of [a, b]) await server.start();
    await b.save('tls-handshake-failed', /SSLHandshakeException/);
    await b.shell(`cp ${a.directory}/*.pem .`);
    // FIPS mode, the default of ZooKeeper 3.9, skips host name verification between servers.
    await b.start('-Dzookeeper.fips-mode=false');
    await b.save('tls-hostname-mismatch', /Failed to verify both/);
  },
  async leaderPort(a, b) {
    await b.shell("sed -i '/^server.2/s/:2888/:2181/' zoo.cfg");
    for (const server of [a, b]) await server.start();
    await b.save('port-in-use.leader', /Leader failed to initialize/);
  },
  async fileDescriptors(a) {
    const pid = await a.start();
    await a.waitFor(/Notification time out/);
    await run(
      'ip',
      buildNamespaceArguments(a.pod.namespace, UIDS.application, [
        'prlimit',
        `--pid=${pid}`,
        '--nofile=3',
      ]),
    );
    await a.save('too-many-open-files', /Too many open files/);
  },
  async nettyBug(a) {
    const jars = await fetchPinnedFiles(
      'zookeeper/netty-bug',
      NETTY_BUG_VERSION,
      async (_, directory) => {
        for (const artifact of NETTY_BUG_ARTIFACTS) {
          await run('mvn', [
            '--quiet',
            '--batch-mode',
            'dependency:copy',
            `-Dartifact=${artifact}`,
            `-DoutputDirectory=${directory}`,
          ]);
        }
      },
    );
    await configure(a, 'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory');
    await a.start(...jars);
    await a.waitFor(/Notification time out: 1600/);
    const request = String.raw`exec 3<>/dev/tcp/127.0.0.1/2181; printf '\0\0\0\55' >&3; timeout 5 cat <&3 || true`;
    await run('ip', ['netns', 'exec', a.pod.namespace, 'bash', '-c', request]);
    await a.save('netty-null-pointer', /NullPointerException/);
  },
  async sasl(a, b) {
    const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
    for (const server of [a, b]) {
      const password = `"example-${server.pod.index}"`;
      await server.shell(
        `echo 'QuorumServer { ${login} user_zk=${password}; }; QuorumLearner { ${login} username="zk" password=${password}; };' > jaas.conf`,
      );
      const keys = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'];
      await configure(server, ...keys.map((key) => `quorum.auth.${key}=true`));
      await server.start(
        '-Djava.security.auth.login.config=jaas.conf',
        '-Dzookeeper.fips-mode=false',
      );
    }
    await b.save('sasl-failed', /SaslException/);
    await a.save('sasl-failed.receiver', /SaslException/);
    await a.start();
    await a.save('sasl-failed.no-jaas-file', EXITED);
  },
  async reconfig(a, b) {
    for (const server of [a, b]) await configure(server, 'reconfigEnabled=true', 'skipACL=yes');
    await formQuorum(a, b);
    await runClient(b, ['reconfig -remove 1']);
    await b.save('reconfig-without-quorum', /NewConfigNoQuorum|Reconfig failed/);
  },
  async closingProxy(a, b, c) {
    // Like a mesh proxy whose upstream is unreachable, this listener accepts and then closes.
    const proxy = `require('net').createServer((s) => s.once('data', () => s.end())).listen(3888); setTimeout(process.exit, 15000)`;
    const proxies = [a, b].map(({ pod }) =>
      run('ip', ['netns', 'exec', pod.namespace, process.execPath, '-e', proxy]),
    );
    await c.start();
    await c.save('peer-closes-connections', /time out: 3200/);
    await Promise.all(proxies);
  },
};
