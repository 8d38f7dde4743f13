// The steps that the recipes of the node's images share.
import { chmod, mkdir, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import { install, installNameService } from '../../image/bases.ts';

export async function createSkeleton(root: string): Promise<void> {
  for (const folder of [
    'proc',
    'sys',
    'dev',
    'run',
    'var',
    'tmp',
    'usr/bin',
    'usr/sbin',
    'usr/lib',
    'usr/lib64',
  ]) {
    await mkdir(join(root, folder), { recursive: true });
  }
  await chmod(join(root, 'tmp'), 0o1777);
  for (const name of ['bin', 'sbin', 'lib', 'lib64'])
    await symlink(`usr/${name}`, join(root, name));
  installNameService(root);
}

export async function installProgram(root: string, name: string): Promise<void> {
  const path = (await run('sh', ['-c', `command -v ${name} || readlink -f /bin/${name}`])).trim();
  install(path.startsWith('/') ? path : `/bin/${name}`, root, `usr/bin/${name}`);
}
