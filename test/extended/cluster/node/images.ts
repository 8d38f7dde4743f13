/**
 * Usage: images.ts CACHE [EXTRA...]. Assembles the node's images from programs on this machine, under the names that a cluster
 * would pull from a registry, and prints the path of each archive. Archives that exist are reused.
 */
import { existsSync } from 'node:fs';
import { chmod, cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { IMAGES } from '../harness/images.ts';
import type { Extra } from '../harness/providers.ts';
import { type ImageConfig, writeImageArchive } from './archive.ts';
import {
  installCassandra,
  installElasticsearch,
  installZooKeeper,
  ZOOKEEPER,
} from './java-images.ts';
import {
  ISTIO_VERSION,
  installIstiod,
  installIstioProxy,
  installStandInProxy,
} from './mesh-images.ts';
import { createSkeleton, installProgram } from './root-file-system.ts';

interface Recipe {
  /** The archive's name in the cache; change it whenever the content changes. */
  readonly file: string;
  readonly name: string;
  /** An optional program in the cache. If the program is missing, the image is skipped. */
  readonly needs?: string;
  /** The image is skipped unless the arguments name this add-on. */
  readonly extra?: Extra;
  /** Fills an empty root file system and returns the image configuration. */
  readonly fill: (root: string, cache: string) => Promise<ImageConfig>;
}

const RECIPES: readonly Recipe[] = [
  { file: 'pause-1.tar', name: IMAGES.pause, fill: installPause },
  { file: 'coredns-2.tar', name: 'localhost/coredns:test', fill: installCoreDns },
  { file: `zookeeper-${ZOOKEEPER}-3.tar`, name: IMAGES.zookeeper, fill: installZooKeeper },
  { file: 'etcd-2.tar', name: IMAGES.etcd, fill: createInstaller(['etcd', 'etcdctl', 'cat']) },
  {
    file: 'redis-3.tar',
    name: IMAGES.redis,
    fill: createInstaller([
      'redis-server',
      'redis-cli',
      'bash',
      'sh',
      'sleep',
      'cat',
      'head',
      'timeout',
    ]),
  },
  {
    file: 'prometheus-2.tar',
    name: IMAGES.prometheus,
    needs: 'bin/prometheus',
    fill: installPrometheus,
  },
  {
    file: `istio-pilot-${ISTIO_VERSION}-2.tar`,
    name: `docker.io/istio/pilot:${ISTIO_VERSION}`,
    needs: `istio-${ISTIO_VERSION}/pilot-discovery`,
    fill: installIstiod,
  },
  {
    file: `istio-proxyv2-${ISTIO_VERSION}-3.tar`,
    name: `docker.io/istio/proxyv2:${ISTIO_VERSION}`,
    needs: `istio-${ISTIO_VERSION}/pilot-agent`,
    fill: installIstioProxy,
  },
  { file: 'stand-in-proxy-1.tar', name: IMAGES.standInProxy, fill: installStandInProxy },
  {
    file: 'elasticsearch-1.tar',
    name: IMAGES.elasticsearch,
    extra: 'large-images',
    fill: installElasticsearch,
  },
  {
    file: 'cassandra-1.tar',
    name: IMAGES.cassandra,
    extra: 'large-images',
    fill: installCassandra,
  },
];

async function installPause(root: string, cache: string): Promise<ImageConfig> {
  await cp(join(cache, 'bin/pause'), join(root, 'pause'));
  return { Entrypoint: ['/pause'], User: '65535:65535' };
}

async function installCoreDns(root: string, cache: string): Promise<ImageConfig> {
  await cp(join(cache, 'bin/coredns'), join(root, 'coredns'), { dereference: true });
  return { Entrypoint: ['/coredns'], WorkingDir: '/' };
}

async function installPrometheus(root: string, cache: string): Promise<ImageConfig> {
  await cp(join(cache, 'bin/prometheus'), join(root, 'prometheus'));
  return { Entrypoint: ['/prometheus'], User: '65534:65534' };
}

/** Returns a recipe step that installs Debian's programs with their libraries. */
function createInstaller(names: readonly string[]) {
  return async (root: string): Promise<ImageConfig> => {
    await createSkeleton(root);
    for (const name of names) await installProgram(root, name);
    return { Entrypoint: [`/usr/bin/${names[0]}`], User: '65534:65534' };
  };
}

async function make({ file, name, fill }: Recipe, cache: string): Promise<string> {
  const path = join(cache, 'images', file);
  if (existsSync(path)) return path;
  const root = await mkdtemp(join(cache, 'images/root-'));
  try {
    await chmod(root, 0o755);
    await writeImageArchive(root, name, await fill(root, cache), path);
    return path;
  } finally {
    await rm(root, { recursive: true });
  }
}

const [cache = '', ...extras] = process.argv.slice(2);
await mkdir(join(cache, 'images'), { recursive: true });
for (const recipe of RECIPES) {
  const { needs, extra } = recipe;
  if (extra !== undefined && !extras.includes(extra)) continue;
  if (needs === undefined || existsSync(join(cache, needs))) console.log(await make(recipe, cache));
}
