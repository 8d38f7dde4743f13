import { run } from '../../../support/programs.ts';
import { fetchPinnedFiles } from '../harness/downloads.ts';
import { fetchPinnedJars } from '../harness/jars.ts';
import { buildNamespaceArguments, UIDS } from '../harness/processes.ts';
import {
  DEBIAN,
  DEFAULT_SERVER_OPTIONS,
  PORTS,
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
const SERVING = /Using checkIntervalMs/;
/** FIPS mode, the default of ZooKeeper 3.9, skips host name verification between servers. */
const VERIFY_HOST_NAMES = '-Dzookeeper.fips-mode=false';
const SECURE_CLIENT_PORT = 2281;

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

/** Makes the server the only voter, so that it serves without peers and without standalone mode. */
async function removePeers(server: Server): Promise<void> {
  await server.shell("sed -i '/^server.[23]/d' zoo.cfg");
  await configure(server, 'standaloneEnabled=false');
}

/** Runs a client's script in a pod. The script may fail, because the server rejects most clients. */
function runScript({ pod }: Server, script: string): Promise<string> {
  return run('ip', ['netns', 'exec', pod.namespace, 'bash', '-c', `(${script}) || true`]);
}

/** Sends a ConnectRequest, which consists of a length, a version, a zxid and an empty session. */
function requestSession(server: Server, port: number, lastZxid = 0n): Promise<string> {
  const request = Buffer.alloc(33);
  request.writeInt32BE(request.length - 4);
  request.writeBigInt64BE(lastZxid, 8);
  return runScript(
    server,
    `exec 3<>/dev/tcp/127.0.0.1/${port}; printf '${escapeBytes(request)}' >&3; timeout 5 head -c 1 <&3`,
  );
}

/** Votes in the first round of an election, like a peer that hangs afterwards. It returns when `to` stops. */
function sendVote(from: Server, to: Server, leaderId: bigint): Promise<string> {
  // The sender's ID and a length precede the state, leader, zxid, round, epoch and format version.
  const message = Buffer.alloc(52);
  message.writeBigInt64BE(BigInt(from.pod.index + 1));
  message.writeInt32BE(40, 8);
  message.writeBigInt64BE(leaderId, 16);
  message.writeBigInt64BE(1n, 32);
  message.writeInt32BE(1, 48);
  return runScript(
    from,
    `exec 3<>/dev/tcp/${to.pod.address}/${PORTS.election}; printf '${escapeBytes(message)}' >&3; cat <&3`,
  );
}

function escapeBytes(bytes: Buffer): string {
  return bytes.toString('hex').replace(/../g, '\\x$&');
}

/** Accepts connections and never answers, like a frozen peer. The listener ends with its pod. */
function listenSilently(server: Server, port: number): Promise<string> {
  const listener = `require('net').createServer({ pauseOnConnect: true }).listen(${port})`;
  return runScript(
    server,
    `${process.execPath} -e "${listener}" &>/dev/null & until ss -Hltn | grep -q :${port}; do sleep 0.2; done`,
  );
}

function connectWithTls(from: Server, endpoint: string, options = ''): Promise<string> {
  return runScript(
    from,
    `timeout 15 openssl s_client -quiet -connect ${endpoint} ${options} </dev/null`,
  );
}

function limitProcess({ pod }: Server, pid: number, limit: string): Promise<string> {
  const command = ['prlimit', `--pid=${pid}`, limit];
  return run('ip', buildNamespaceArguments(pod.namespace, UIDS.application, command));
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
  async repeatedLines(a, b, c) {
    await formQuorum(b, c);
    await a.shell("sed -i '/^server.3/d' zoo.cfg");
    await a.start();
    await a.save('unknown-member-connects', /Notification time out: 25600.*non-cluster member/s);
    for (const server of [a, b, c]) await server.stop();
    await a.shell(
      'cd data/v*; for zxid in 1 2 3; do head -c 100 snapshot.0 > snapshot.$zxid; done',
    );
    await a.start();
    await a.waitFor(/Snapshot loaded/);
    await a.stop();
    await a.shell("sed -i '/Snapshot loaded/q' *.log");
    await a.save('snapshots-incomplete', /Invalid snapshot/);
  },
  async tls(a, b) {
    for (const server of [a, b]) await enableTls(server);
    for (const server of [a, b]) await server.start();
    await b.save('tls-handshake-failed', /SSLHandshakeException/);
    await b.shell(`cp ${a.directory}/*.pem .`);
    await b.start(VERIFY_HOST_NAMES);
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
    await limitProcess(a, pid, '--nofile=3');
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
  async jvmOption(a) {
    await a.start('-XX:+UseParNewGC');
    await a.save('jvm-option-refused', /Program will exit/);
  },
  async rejectedPeer(a, b) {
    await enableTls(a);
    await configure(a, 'quorumListenOnAllIPs=true');
    for (const [name, from, host] of [
      ['tls-hostname-mismatch.receiver', b, a.pod.address],
      ['tls-peer-is-loopback', a, '127.0.0.1'],
    ] as const) {
      await a.start(VERIFY_HOST_NAMES);
      await a.waitFor(/Notification time out: 1600/);
      await connectWithTls(from, `${host}:${PORTS.election}`, `-cert ${a.directory}/store.pem`);
      await a.save(name, /Failed to verify hostname[\s\S]*challenge/);
    }
  },
  async threads(a) {
    const pid = await a.start();
    await a.waitFor(/Notification time out/);
    await limitProcess(a, pid, '--nproc=1');
    await requestSession(a, PORTS.client);
    await a.save('thread-limit-reached', /OutOfMemoryError/);
  },
  async privilegedPort(a) {
    await removePeers(a);
    await a.shell("sed -i 's/:2888/:288/' zoo.cfg");
    await a.start();
    await a.save('cannot-listen', /Leader failed to initialize/);
  },
  async serverLogin(a) {
    await a.shell(
      `echo 'Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="missing" doNotPrompt=true principal="zk@EXAMPLE.INVALID"; };' > jaas.conf`,
    );
    await a.start('-Djava.security.auth.login.config=jaas.conf');
    await a.save('server-login-failed', EXITED);
  },
  async transactionLogs(a) {
    await a.shell("sed -i '/^server/d' zoo.cfg");
    await a.start();
    await a.waitFor(SERVING);
    await requestSession(a, PORTS.client);
    await a.stop();
    await a.shell('cd data/version-2; truncate -s 3 log.1; cp -a log.1 log.2');
    await a.start();
    await a.save('transaction-log-truncated', EXITED);
    await configure(a, 'dataLogDir=data/transactions');
    await a.start();
    await a.save('data-dirs-mixed-up', EXITED);
  },
  async refusedClients(a) {
    await removePeers(a);
    await configure(a, 'maxClientCnxns=1');
    await a.start();
    await a.waitFor(SERVING);
    const client = `/dev/tcp/${a.pod.address}/${PORTS.client}`;
    await runScript(a, `exec 3<>${client}; sleep 1; exec 4<>${client}; timeout 5 cat <&4`);
    await a.save('client-connection-limit', /Too many connections/);
    await requestSession(a, PORTS.client, 0x500000007n);
    await a.save('behind-clients', /has seen zxid/);
  },
  async clientTls(a) {
    await removePeers(a);
    await enableTls(a);
    await configure(
      a,
      `secureClientPort=${SECURE_CLIENT_PORT}`,
      'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
      'ssl.keyStore.location=store.pem',
      'ssl.trustStore.location=ca.pem',
    );
    await a.start();
    await a.waitFor(SERVING);
    await requestSession(a, SECURE_CLIENT_PORT);
    await a.save('client-without-tls', /Caused by.*NotSslRecordException/);
    await connectWithTls(a, `127.0.0.1:${SECURE_CLIENT_PORT}`);
    await a.save('client-tls-handshake-failed', /Caused by.*SSLHandshakeException/);
  },
  async slowDisk(a) {
    await removePeers(a);
    const pid = await a.start('-Dzookeeper.forceSync=yes');
    await a.waitFor(SERVING);
    const delay = '-e trace=fdatasync -e inject=fdatasync:delay_exit=1500000';
    const tracer = a.shell(`strace -f -p ${pid} ${delay} 2>trace`);
    await a.shell('timeout 20 sh -c "until grep -qs attached trace; do sleep 0.2; done"');
    await requestSession(a, PORTS.client);
    await a.save('slow-fsync', /fsync-ing/);
    await a.stop();
    await tracer;
  },
  async silentPeers(a, b, c) {
    for (const peer of [a, b]) await listenSilently(peer, PORTS.election);
    await c.start();
    await c.save('no-leader', /time out: 3200/);
  },
  async quorumTimeouts(a, b) {
    await a.shell("sed -i '/^server.3/d' zoo.cfg");
    await configure(a, 'tickTime=300');
    await listenSilently(b, PORTS.quorum);
    for (const [name, leaderId, pattern] of [
      ['followers-missing', 1n, /Timeout while waiting for epoch/],
      ['sync-timed-out', 2n, /Read timed out/],
    ] as const) {
      await a.start();
      await a.waitFor(/Notification time out/);
      const voter = sendVote(b, a, leaderId);
      await a.save(name, pattern);
      await a.stop();
      await voter;
    }
  },
};
