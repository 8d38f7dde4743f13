/**
 * `npm run build`: compiles the program into `dist/`, or into the folder given as an argument, and
 * writes the schemas that the package exports.
 */
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const dist = resolve(process.argv[2] ?? join(root, 'dist'));
const tsc = join(root, 'node_modules/typescript/bin/tsc');
const program = join(dist, 'main.js');

/** Runs Node.js and returns its standard output. If it fails, prints its output and exits. */
function runNode(...argv: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, argv, { encoding: 'utf8' });
  if (status === 0) return stdout;
  console.error(`${stdout}${stderr}\nnode ${argv.join(' ')} ended with exit code ${status}`);
  process.exit(1);
}

rmSync(dist, { recursive: true, force: true });
// `npm run types` checks the types. Skipping that here makes installs and test builds faster.
runNode(tsc, '-p', join(root, 'tsconfig.build.json'), '--noCheck', '--outDir', dist);
copyFileSync(join(root, 'src/http/page/style.css'), join(dist, 'http/page/style.css'));
// npm sets the executable bit only when it installs, so a rebuild would break a linked checkout.
for (const command of ['main.js', 'kubectl-quorum.js']) chmodSync(join(dist, command), 0o755);
writeFileSync(join(dist, 'report.schema.json'), runNode(program, 'schema'));
writeFileSync(join(dist, 'profile.schema.json'), runNode(program, 'schema', 'profile'));
writeFileSync(join(dist, 'hosts.schema.json'), runNode(program, 'schema', 'hosts'));
writeFileSync(join(dist, 'ensemble.schema.json'), runNode(program, 'schema', 'ensemble'));
writeFileSync(join(dist, 'diagnosis.schema.json'), runNode(program, 'schema', 'diagnosis'));
