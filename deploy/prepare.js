/**
 * Runs before the build in npm's `prepare` step, and repairs a global install from a git URL.
 *
 * To build a git dependency, npm runs a nested `npm install` in a temporary clone. That process
 * inherits `--global`. It therefore skips the development dependencies, and it replaces the package's
 * global folder with a link to the clone, which npm deletes afterwards.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

const { env } = process;
const checkout = realpathSync('.');

function installDependencies(folder, selection) {
  const args = [
    'ci',
    ...selection,
    '--global=false',
    '--location=project',
    '--ignore-scripts',
    '--prefer-offline',
  ];
  execFileSync(process.execPath, [env.npm_execpath, ...args, `--prefix=${folder}`], {
    cwd: folder,
    // `npm ci` rejects this setting of a global install, and it runs no scripts here anyway.
    env: { ...env, npm_config_allow_scripts: undefined },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}

/** Returns the package's global folder if the nested install has linked it to the temporary clone. */
function findLinkToClone() {
  if (env._PACOTE_NO_PREPARE_ === undefined) return null;
  const modules = process.platform === 'win32' ? 'node_modules' : 'lib/node_modules';
  const folder = join(env.npm_config_global_prefix, modules, env.npm_package_name);
  return existsSync(folder) && realpathSync(folder) === checkout ? folder : null;
}

const globalFolder = findLinkToClone();
if (globalFolder !== null) {
  unlinkSync(globalFolder);
  mkdirSync(globalFolder, { recursive: true });
}
if (!existsSync('node_modules/esbuild')) installDependencies(checkout, ['--include=dev']);
if (globalFolder !== null) {
  // The link also replaced the dependencies that the outer install had already unpacked.
  for (const file of ['package.json', 'package-lock.json'])
    copyFileSync(file, join(globalFolder, file));
  // The nested install exports `npm_config_include=dev`, and npm prefers `include` to `omit`.
  // `--include=prod` replaces that inherited value.
  installDependencies(globalFolder, ['--omit=dev', '--include=prod']);
}
