/** `npm run test:install` covers the other combinations. */
import { run } from '../deploy/tools.ts';
import { type RunNpm, testInstall } from './npm-install.ts';

const runNpm: RunNpm = (args, cwd) => run('npm', args, { cwd });

testInstall('npm', runNpm, 'tarball', 'local');
testInstall('npm', runNpm, 'git URL', 'global');
