// The images of the servers that run on Java, with the lab's pinned jars.
import assert from 'node:assert/strict';
import { chown, cp, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { hash } from 'bcryptjs';
import { run } from '../../../support/programs.ts';
import { installLibraries } from '../../image/bases.ts';
import { fetchPinnedJars } from '../../lab/harness/jars.ts';
import {
  VERSION as CASSANDRA,
  MODULES as CASSANDRA_OPTIONS,
  LOGGING,
} from '../../lab/systems/cassandra/cassandra.ts';
import { installPlugin } from '../../lab/systems/elasticsearch/secured/node.ts';
import {
  DUPLICATE_JARS,
  VERSION as ELASTICSEARCH,
  MODULES,
} from '../../lab/systems/elasticsearch/secured/secured.ts';
import { fetchJdk } from '../../lab/systems/openjdk/openjdk.ts';
import { PASSWORD } from '../acceptance/servers.ts';
import type { ImageConfig } from './archive.ts';
import { createSkeleton, installProgram } from './root-file-system.ts';

export const ZOOKEEPER = '3.9.5';
const JAVA = '/usr/lib/jvm/java-17-openjdk-amd64';
/** The programs that the image's scripts and the fault injector run. */
const SHELL = [
  'bash',
  'sh',
  'env',
  'cat',
  'sed',
  'grep',
  'dirname',
  'kill',
  'nsenter',
  'sleep',
  'tail',
  'head',
  'ls',
  'mv',
  'rm',
  'mkdir',
  'chmod',
  'hostname',
  'getent',
];
const ZOOKEEPER_USER = 1000;

/** Installs a shell and this machine's Java runtime from the folder `source`. */
async function installJava(root: string, source: string, target = source): Promise<void> {
  await createSkeleton(root);
  for (const program of SHELL) await installProgram(root, program);
  for (const part of ['bin', 'conf', 'lib']) {
    const options = { recursive: true, dereference: true, filter: isNeeded };
    await cp(join(source, part), join(root, target, part), options);
  }
  const native = await run('find', [
    join(source, 'bin/java'),
    join(source, 'lib'),
    '-name',
    '*.so',
    '-o',
    '-name',
    'java',
  ]);
  for (const file of native.split('\n').filter(Boolean)) installLibraries(file, root);
  await symlink(join(target, 'bin/java'), join(root, 'usr/bin/java'));
}

async function copyJars(jars: readonly string[], folder: string): Promise<void> {
  for (const jar of jars) await cp(jar, join(folder, basename(jar)));
}

/** Installs ZooKeeper's jars and Debian's Java in the layout of the official image. */
export async function installZooKeeper(root: string): Promise<ImageConfig> {
  await installJava(root, JAVA);
  const home = `apache-zookeeper-${ZOOKEEPER}-bin`;
  await copyJars(await fetchPinnedJars('zookeeper/newest', ZOOKEEPER), join(root, home, 'lib'));
  const scripts = join(import.meta.dirname, 'images/zookeeper');
  await cp(join(scripts, 'zkServer.sh'), join(root, home, 'bin/zkServer.sh'));
  await cp(join(scripts, 'docker-entrypoint.sh'), join(root, 'docker-entrypoint.sh'));
  for (const folder of ['conf', 'data', 'datalog', 'logs']) {
    await mkdir(join(root, folder));
    await chown(join(root, folder), ZOOKEEPER_USER, ZOOKEEPER_USER);
  }
  return {
    Entrypoint: ['/docker-entrypoint.sh'],
    Cmd: ['zkServer.sh', 'start-foreground'],
    WorkingDir: `/${home}`,
    Env: [
      `PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/${home}/bin`,
      'ZOOCFGDIR=/conf',
      'ZOO_DATA_DIR=/data',
    ],
  };
}

/** A headless server needs neither sources nor a desktop. */
function isNeeded(path: string): boolean {
  return !/\/(?:src\.zip|ct\.sym|libawt_xawt\.so)$/.test(path);
}

export async function installCassandra(root: string): Promise<ImageConfig> {
  await installJava(root, JAVA);
  const home = '/opt/cassandra';
  await copyJars(await fetchPinnedJars('cassandra', CASSANDRA), join(root, home, 'lib'));
  const options = [
    '-XX:+UseSerialGC',
    '-XX:TieredStopAtLevel=1',
    '-Duser.home=/tmp',
    `-Dlogback.configurationFile=${home}/logback.xml`,
    ...CASSANDRA_OPTIONS,
  ];
  await writeFile(join(root, home, 'options'), options.join('\n'));
  await writeFile(join(root, home, 'logback.xml'), LOGGING);
  return { Entrypoint: ['/usr/bin/java'] };
}

/** Installs Elasticsearch with its transport and security modules, and the superuser `admin`. */
export async function installElasticsearch(root: string): Promise<ImageConfig> {
  const { java, javac } = await fetchJdk();
  await installJava(root, join(java, '../..'), '/opt/jdk');
  for (const program of ['curl', 'ln']) await installProgram(root, program);
  const home = join(root, 'opt/elasticsearch');
  const jars = await fetchPinnedJars('elasticsearch/secured', ELASTICSEARCH);
  const notLibraries = [DUPLICATE_JARS, ...MODULES.map((module) => module.jars)];
  await copyJars(
    jars.filter((jar) => !notLibraries.some((pattern) => pattern.test(basename(jar)))),
    join(home, 'lib'),
  );
  for (const { jars: pattern, ...descriptor } of MODULES) {
    const versions = { version: ELASTICSEARCH, 'elasticsearch.version': ELASTICSEARCH };
    // `installPlugin` would link the jars, but the image needs copies.
    await installPlugin(join(home, 'modules'), [], { ...descriptor, ...versions });
    await copyJars(
      jars.filter((jar) => pattern.test(basename(jar))),
      join(home, 'modules', descriptor.name),
    );
  }
  const launcher = join(home, 'SecuredNode.java');
  await writeFile(launcher, await renderLauncher());
  await run(javac, ['-proc:none', '-cp', join(home, 'lib/*'), launcher]);
  await writeFile(join(home, 'users'), `admin:${await hash(PASSWORD, 4)}\n`);
  await writeFile(join(home, 'users_roles'), 'superuser:admin\n');
  return { Entrypoint: ['/usr/bin/java'] };
}

/** Adds a shutdown hook to the lab's launcher, because the distribution closes the node on SIGTERM. */
async function renderLauncher(): Promise<string> {
  const file = join(
    import.meta.dirname,
    '../../lab/systems/elasticsearch/secured/SecuredNode.java',
  );
  const source = await readFile(file, 'utf8');
  const start = 'new Node(environment, plugins).start();';
  assert.ok(source.includes(start), `${file} does not contain ${start}`);
  return source.replace(
    start,
    `Node node = ${start}
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      try { node.prepareForClose(); node.close(); } catch (Exception error) { error.printStackTrace(); }
    }));`,
  );
}
