import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import { start, UIDS } from '../harness/processes.ts';
import { getPodDnsName, startResolver } from '../harness/resolver.ts';
import type { Place } from '../harness/system.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import type { Launcher, LogScenario, Server } from './recorder.ts';

function createLauncher(buildCommand: (place: Place) => readonly [string, ...string[]]): Launcher {
  return {
    prepare: async () => {},
    start: (place, args) =>
      start({
        namespace: place.pod.namespace,
        uid: UIDS.application,
        workingDirectory: place.directory,
        logFile: join(place.directory, 'server.log'),
        command: [...buildCommand(place), ...args],
      }),
  };
}

function exec({ pod }: Server, script: string): Promise<string> {
  return run('ip', ['netns', 'exec', pod.namespace, 'sh', '-c', script]);
}

export const ETCD_LAUNCHER = createLauncher(({ pod, fabric }) => [
  'etcd',
  '--logger=zap',
  '--data-dir=data',
  `--name=${pod.name}`,
  `--listen-peer-urls=http://${pod.address}:2380`,
  `--initial-advertise-peer-urls=http://${pod.address}:2380`,
  `--initial-cluster=${fabric.pods.map(({ name, address }) => `${name}=http://${address}:2380`)}`,
]);

export const ETCD_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async volume(a) {
    await a.shell('chmod 500 data');
    await a.start();
    await a.save('data-dir-not-writable', /permission denied/);
    await a.shell('chmod 700 data');
    await a.fillDisk();
    await a.start();
    await a.save('disk-full', /no space left/);
  },
  async membership(a, b, c) {
    for (const server of [a, b, c]) await server.start();
    await c.save('healthy', /serving client/);
    await c.stop();
    await c.shell('mv data/member intact');
    await c.start();
    await c.save('member-data-lost', /already been bootstrapped/);
    await c.start('--initial-cluster-state=existing');
    await c.waitFor(/out of range|serving client/);
    await c.stop();
    await c.shell('rm -r data/member');
    await c.start('--initial-cluster-token=other');
    await c.save('cluster-id-mismatch', /cluster ID mismatch/);
    await c.stop();
    await c.shell(
      'rm -r data/member; cp -a intact data/member; dd conv=notrunc bs=1 count=8 seek=160 if=/dev/urandom of=$(ls data/member/wal/*.wal)',
    );
    await c.start();
    await c.save('corrupt-data', /fatal|panic/);
    await exec(
      a,
      `until etcdctl member remove $(etcdctl member list | grep ${c.pod.name} | cut -d, -f1); do sleep 1; done`,
    );
    await c.shell('rm -r data/member; cp -a intact data/member');
    await c.start();
    await c.save('member-removed', /permanently removed/);
  },
  async election(a, b) {
    const url = 'https://127.0.0.1:2379';
    await a.shell(
      'openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=etcd -keyout tls.key -out tls.crt; chmod 644 tls.key',
    );
    await a.start(
      '--cert-file=tls.crt',
      '--key-file=tls.key',
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
    );
    await b.start();
    await a.waitFor(/serving client/);
    await b.stop();
    await a.waitFor(/lost leader/);
    await b.start();
    await a.waitFor(/lost leader.*elected leader/s);
    // The client does not trust the server's self-signed certificate.
    await exec(
      a,
      'openssl s_client -verify_return_error -connect 127.0.0.1:2379 < /dev/null || true',
    );
    await a.save('recovered.election', /elected leader.*rejected connection.*tls: /s, 80);
  },
  async quota(a, b) {
    for (const server of [a, b]) await server.start('--quota-backend-bytes=1000');
    await a.waitFor(/serving client/);
    await exec(a, 'etcdctl put key value || true');
    await a.save('quota-exceeded', /NOSPACE/);
  },
};

export const REDIS_LAUNCHER = createLauncher(() => [
  'redis-server',
  '--dir',
  'data',
  '--protected-mode',
  'no',
]);

export const REDIS_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async files(a, b, c) {
    await a.start('--appendonly', 'yes');
    await a.save('healthy', /Ready to accept/);
    await exec(a, 'redis-cli set key value; redis-cli save');
    await a.shell('echo garbage >> $(ls data/*/*.incr.aof); truncate -s 40 data/dump.rdb');
    await a.start('--appendonly', 'yes');
    await a.save('corrupt-append-only-file', /Bad file format/);
    await a.start();
    await a.save('corrupt-snapshot', /RDB ERROR|Short read/);
    await b.shell('echo garbage > data/nodes.conf; chmod 666 data/nodes.conf');
    await b.start('--cluster-enabled', 'yes');
    await b.save('corrupt-cluster-config', /corrupted/);
    await c.shell('chmod 500 data');
    await c.start('--cluster-enabled', 'yes');
    await c.save('data-dir-not-writable', /Permission denied/);
    await c.start('--no-such-setting', 'yes');
    await c.save('invalid-configuration', /Bad directive/);
  },
  async followsItself(a) {
    await a.start('--replicaof', '127.0.0.1', '6379');
    await a.save('master-is-replica', /(?:NOMASTERLINK.*?){18}/s, 120);
  },
  async otherFormat(a) {
    const valkey = start({
      namespace: a.pod.namespace,
      uid: UIDS.application,
      workingDirectory: a.directory,
      logFile: join(a.directory, 'server.log'),
      command: [await fetchValkey(), '--dir', 'data', '--appendonly', 'yes'],
    });
    await a.waitFor(/Ready to accept/);
    await exec(a, 'redis-cli set key value; redis-cli save');
    await valkey.stop();
    await a.start();
    await a.save('data-format-unknown', /Exiting/);
    await a.start('--appendonly', 'yes');
    await a.save('data-format-unknown.append-only', /Bad file format/);
  },
  async running(a, b) {
    await a.start('--requirepass', 'example');
    await a.waitFor(/Ready to accept/);
    await b.start('--replicaof', a.pod.address, '6379', '--masterauth', 'other');
    await b.save('replication-auth-failed', /Unable to AUTH/);
    await a.fillDisk();
    await exec(a, 'redis-cli -a example save');
    await a.save('disk-full', /No space left/);
  },
};

export const SENTINEL_LAUNCHER = createLauncher(() => ['redis-server']);

export const SENTINEL_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async names(sentinel, master) {
    const resolver = await startResolver(master.fabric);
    const startMaster = async (): Promise<void> => {
      await master.start('--protected-mode', 'no');
      await resolver.publish([master.pod]);
    };
    const stopMaster = async (): Promise<void> => {
      await resolver.publish([]);
      await master.stop();
    };
    const startSentinel = async (...settings: readonly string[]): Promise<void> => {
      const lines = [`sentinel monitor lab ${getPodDnsName(master.pod)} 6379 2`, ...settings];
      await sentinel.stop();
      await sentinel.shell(
        `echo '${lines.join('\n')}' > data/sentinel.conf; chmod 666 data/sentinel.conf`,
      );
      await sentinel.start('data/sentinel.conf', '--sentinel');
    };
    await startMaster();
    await startSentinel();
    await sentinel.save('configured-name-unresolved', /Can't resolve instance/);
    for (const [name, downAfterMs, outage, recovery] of [
      ['short-outage', 30_000, /Failed to resolve/, /\+reboot/],
      ['long-outage', 2_000, /\+sdown/, /-sdown/],
    ] as const) {
      await startSentinel(
        'sentinel resolve-hostnames yes',
        `sentinel down-after-milliseconds lab ${downAfterMs}`,
      );
      // Sentinel notices a restart only if it knows the previous run ID.
      await exec(
        sentinel,
        "until redis-cli -p 26379 sentinel master lab | grep -qE '^[0-9a-f]{40}$'; do sleep 0.2; done",
      );
      await stopMaster();
      await sentinel.waitFor(outage);
      await sentinel.save('peer-name-unresolved', /Failed to resolve/);
      await startMaster();
      await sentinel.save(`out.${name}`, recovery);
    }
  },
};

export const ELASTICSEARCH_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async discovery(a) {
    await a.shell("sed -i '/initial_master/d' config/elasticsearch.yml");
    await a.start();
    await a.save('cluster-not-bootstrapped', /master not discovered/);
    await a.stop();
    await a.shell('chmod -R a-w data');
    await a.start();
    await a.save('data-dir-not-writable', /AccessDenied/);
  },
  async bootstrapChecks(a) {
    await a.shell(
      "touch enforce-bootstrap-checks; sed -i '/initial_master/d; /seed_hosts/d' config/elasticsearch.yml",
    );
    await a.start();
    await a.save('bootstrap-check-failed', /bootstrap check failure/);
  },
  async twoClusters(a, b, c) {
    const file = 'config/elasticsearch.yml';
    for (const server of [a, b]) await server.start();
    await a.save('healthy', /master node changed/);
    await b.waitFor(/master node changed/);
    await b.stop();
    await a.save('master-quorum-missing', /an election requires/);
    await a.stop();
    await c.shell(`sed -i 's/master_nodes:.*/master_nodes: [${c.pod.name}]/' ${file}`);
    await c.start();
    await c.waitFor(/master node changed/);
    await a.start();
    await a.save('cluster-id-mismatch', /different cluster/);
    await a.stop();
    await c.shell('head -c 250M /dev/zero > data/filler');
    await c.save('disk-watermark-exceeded', /flood stage/);
  },
};

export const CASSANDRA_SCENARIOS: Readonly<Record<string, LogScenario>> = {
  async files(a) {
    await a.start();
    await a.save('healthy', /Startup complete/);
    await a.shell("sed -i 's/^cluster_name: lab/cluster_name: other/' cassandra.yaml");
    await a.start();
    await a.save('cluster-name-mismatch', /Saved cluster name/);
    await a.stop();
    await a.shell(
      "sed -i 's/^cluster_name: other/cluster_name: lab/' cassandra.yaml; for f in data/commitlog/*; do dd conv=notrunc bs=1 count=8 seek=4 if=/dev/urandom of=$f; done",
    );
    await a.start();
    await a.save('commit-log-error-ignored', /CommitLogRe\w+Exception/);
  },
  async volume(a) {
    await a.shell('chmod 500 data');
    await a.start();
    await a.save('data-dir-not-writable', /ERROR/);
  },
  async seeds(a) {
    await a.shell(`sed -i 's/seeds: "[^,]*,/seeds: "/' cassandra.yaml`);
    await a.start();
    await a.save('seeds-unreachable', /Unable to gossip/);
  },
};
