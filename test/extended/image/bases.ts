import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { run } from '../../deploy/tools.ts';

const certificates = '/etc/ssl/certs/ca-certificates.crt';

/** Puts a program of this machine into a root file system, with the libraries it is linked to. */
export function install(program: string, root: string, path: string): void {
  const target = join(root, path);
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(program, target);
  installLibraries(program, root);
}

/** Puts the libraries that a program or library of this machine is linked to into a root file system. */
export function installLibraries(program: string, root: string): void {
  for (const [, library = ''] of run('ldd', [program]).matchAll(/(\/\S+\.so\S*)/g)) {
    const copy = join(root, library);
    mkdirSync(dirname(copy), { recursive: true });
    if (!existsSync(copy)) copyFileSync(library, copy);
  }
  // The loader needs its cache for a library outside the standard folders, such as a newer libstdc++.
  cpSync('/etc/ld.so.cache', join(root, 'etc/ld.so.cache'));
}

/** Installs the user database and the name service configuration. */
export function installNameService(root: string): void {
  mkdirSync(join(root, 'etc'), { recursive: true });
  writeFileSync(
    join(root, 'etc/passwd'),
    'root:x:0:0::/:\nnonroot:x:65532:65532::/home/nonroot:\n',
  );
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\nnonroot:x:65532:\n');
  writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n');
}

/** Builds a substitute for the build image, with Node.js, npm and a shell. */
function buildBase(root: string): string {
  const bin = 'usr/local/bin';
  install(process.execPath, root, `${bin}/node`);
  for (const program of ['sh', 'env', 'rm']) {
    install(run('sh', ['-c', `command -v ${program}`]).trim(), root, `bin/${program}`);
  }
  mkdirSync(join(root, 'usr/bin'), { recursive: true });
  symlinkSync('/bin/env', join(root, 'usr/bin/env'));
  const npm = join(run('npm', ['root', '--global']).trim(), 'npm');
  cpSync(npm, join(root, 'usr/local/lib/node_modules/npm'), { recursive: true, dereference: true });
  symlinkSync('../lib/node_modules/npm/bin/npm-cli.js', join(root, bin, 'npm'));
  installNameService(root);
  mkdirSync(join(root, 'tmp'), { mode: 0o1777 });
  // The build uses this machine's npm registry settings.
  const registry = run('npm', ['config', 'get', 'registry']).trim();
  cpSync(certificates, join(root, certificates));
  return [
    `ENV PATH=/${bin}:/bin:/usr/bin npm_config_registry=${registry} NODE_EXTRA_CA_CERTS=${certificates}`,
  ].join('\n');
}

/** Builds a substitute for the distroless image, with only Node.js and its libraries. */
export function buildRuntimeBase(root: string): string {
  install(process.execPath, root, 'nodejs/bin/node');
  installNameService(root);
  for (const mountPoint of ['proc', 'sys', 'dev', 'tmp', 'home/nonroot']) {
    mkdirSync(join(root, mountPoint), { recursive: true });
  }
  return 'ENTRYPOINT ["/nodejs/bin/node"]\nUSER 65532';
}

/** Builds both substitute base images under the names that the Dockerfile expects. */
export function makeBases(
  buildah: readonly string[],
  names: { build: string; runtime: string },
): void {
  const bases = [
    [names.build, buildBase],
    [names.runtime, buildRuntimeBase],
  ] as const;
  for (const [name, fill] of bases) {
    const folder = mkdtempSync(
      join(tmpdir(), `quorum-probe-${basename(name).replace(/\W/g, '-')}-`),
    );
    try {
      const root = join(folder, 'root');
      mkdirSync(root);
      const instructions = fill(root);
      writeFileSync(join(folder, 'Dockerfile'), `FROM scratch\nCOPY root /\n${instructions}\n`);
      const [program = '', ...options] = buildah;
      run(program, [...options, 'bud', '--timestamp', '0', '--tag', name, folder]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  }
}
