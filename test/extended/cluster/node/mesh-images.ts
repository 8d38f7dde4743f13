// The recipes of Istio's two images, and of the proxy that stands in for them.
import { cp, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { install } from '../../image/bases.ts';
import { fetchEnvoy } from '../../lab/systems/envoy/envoy.ts';
import type { ImageConfig } from './archive.ts';
import { createSkeleton, installProgram } from './root-file-system.ts';

export const ISTIO_VERSION = '1.31.0';

const IPTABLES_EXTENSIONS = '/usr/lib/x86_64-linux-gnu/xtables';
const CA_CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt';
const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/**
 * Without this variable, Istio's programs contact the metadata addresses of the cloud providers.
 * istio/operator.yaml sets it, and the images set it too so that no container can start without it.
 */
const NO_CLOUD = 'CLOUD_PLATFORM=none';

async function installIstioProgram(root: string, cache: string, name: string): Promise<string> {
  const path = `/usr/local/bin/${name}`;
  await cp(join(cache, `istio-${ISTIO_VERSION}`, name), join(root, path));
  return path;
}

export async function installIstiod(root: string, cache: string): Promise<ImageConfig> {
  await createSkeleton(root);
  const program = await installIstioProgram(root, cache, 'pilot-discovery');
  return { Entrypoint: [program], Env: [NO_CLOUD], User: '1337:1337' };
}

export async function installIstioProxy(root: string, cache: string): Promise<ImageConfig> {
  await installProxyTools(root);
  const program = await installIstioProgram(root, cache, 'pilot-agent');
  install(await fetchEnvoy(), root, 'usr/local/bin/envoy');
  // Without this file, `pilot-agent request` prints a warning before each response.
  await cp(CA_CERTIFICATES, join(root, CA_CERTIFICATES));
  const template = 'bootstrap.yaml.tmpl';
  await cp(
    join(import.meta.dirname, 'istio', template),
    join(root, 'var/lib/istio/envoy', template),
  );
  return { Entrypoint: [program], Env: [PATH, NO_CLOUD], WorkingDir: '/' };
}

export async function installStandInProxy(root: string): Promise<ImageConfig> {
  await installProxyTools(root);
  await installProgram(root, 'haproxy');
  return { Entrypoint: ['/usr/bin/haproxy'], Env: [PATH], WorkingDir: '/' };
}

/** Installs a shell, and the iptables with which an init container redirects the pod's connections. */
async function installProxyTools(root: string): Promise<void> {
  await createSkeleton(root);
  for (const program of ['sh', 'cat', 'sleep']) await installProgram(root, program);
  for (const kind of ['nft', 'legacy']) {
    const program = `xtables-${kind}-multi`;
    install(`/usr/sbin/${program}`, root, `usr/sbin/${program}`);
    for (const name of ['iptables', 'ip6tables']) {
      for (const action of ['', '-save', '-restore']) {
        await symlink(program, join(root, `usr/sbin/${name}-${kind}${action}`));
        if (kind === 'nft') await symlink(program, join(root, `usr/sbin/${name}${action}`));
      }
    }
  }
  await cp(IPTABLES_EXTENSIONS, join(root, IPTABLES_EXTENSIONS), { recursive: true });
  await writeFile(join(root, 'etc/protocols'), 'ip 0 IP\nicmp 1 ICMP\ntcp 6 TCP\nudp 17 UDP\n');
}
