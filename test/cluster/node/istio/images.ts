/** Usage: images.ts CACHE. Assembles Istio's two images and prints the path of each archive. */
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { install, installNameService } from '../../../image/bases.ts';
import { type ImageConfig, writeImageArchive } from '../archive.ts';

const VERSION = '1.31.0';
const EXTENSIONS = '/usr/lib/x86_64-linux-gnu/xtables';

const [cache = ''] = process.argv.slice(2);
const images = join(cache, 'images');
const istio = join(cache, `istio-${VERSION}`);

async function make(name: string, fill: (root: string) => ImageConfig): Promise<void> {
  const file = join(images, `istio-${name}-${VERSION}.tar`);
  if (!existsSync(file)) {
    mkdirSync(images, { recursive: true });
    const root = mkdtempSync(join(images, 'root-'));
    const folders = [
      'proc',
      'sys',
      'dev',
      'run',
      'var',
      'usr/bin',
      'usr/sbin',
      'usr/lib',
      'usr/lib64',
    ];
    for (const folder of [...folders, 'usr/local/bin'])
      mkdirSync(join(root, folder), { recursive: true });
    mkdirSync(join(root, 'tmp'));
    chmodSync(join(root, 'tmp'), 0o1777);
    chmodSync(root, 0o755);
    for (const link of ['bin', 'sbin', 'lib', 'lib64'])
      symlinkSync(`usr/${link}`, join(root, link));
    installNameService(root);
    await writeImageArchive(root, `docker.io/istio/${name}:${VERSION}`, fill(root), file);
    rmSync(root, { recursive: true });
  }
  console.log(file);
}

await make('pilot', (root) => {
  cpSync(join(istio, 'pilot-discovery'), join(root, 'usr/local/bin/pilot-discovery'));
  return { Entrypoint: ['/usr/local/bin/pilot-discovery'], User: '1337:1337' };
});

await make('proxyv2', (root) => {
  cpSync(join(istio, 'pilot-agent'), join(root, 'usr/local/bin/pilot-agent'));
  install(join(istio, 'envoy'), root, 'usr/local/bin/envoy');
  const bootstrap = join(root, 'var/lib/istio/envoy');
  mkdirSync(bootstrap, { recursive: true });
  cpSync(join(istio, 'envoy_bootstrap.json'), join(bootstrap, 'envoy_bootstrap_tmpl.json'));
  for (const program of ['sh', 'cat', 'sleep'])
    install(`/bin/${program}`, root, `usr/bin/${program}`);
  installIptables(root);
  return {
    Entrypoint: ['/usr/local/bin/pilot-agent'],
    Env: ['PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
    WorkingDir: '/',
  };
});

/** Istio's init container uses iptables to redirect the pod's connections. */
function installIptables(root: string): void {
  for (const kind of ['nft', 'legacy']) {
    const program = `xtables-${kind}-multi`;
    install(`/usr/sbin/${program}`, root, `usr/sbin/${program}`);
    for (const name of ['iptables', 'ip6tables']) {
      for (const action of ['', '-save', '-restore']) {
        symlinkSync(program, join(root, `usr/sbin/${name}-${kind}${action}`));
        if (kind === 'nft') symlinkSync(program, join(root, `usr/sbin/${name}${action}`));
      }
    }
  }
  cpSync(EXTENSIONS, join(root, EXTENSIONS), { recursive: true });
  writeFileSync(join(root, 'etc/protocols'), 'ip 0 IP\nicmp 1 ICMP\ntcp 6 TCP\nudp 17 UDP\n');
}
