/**
 * Creates a fabric with one process and prints their names. It leaves the clean-up to the
 * workspace's exit handler.
 */
import { join } from 'node:path';
import { createFabric } from './fabric.ts';
import { start, UIDS } from './processes.ts';
import { getWorkspace } from './workspace.ts';

const { directory } = getWorkspace();
const { pods, namespace } = await createFabric('open', 2);
const sleeper = start({
  namespace: pods[0]?.namespace ?? '',
  uid: UIDS.application,
  workingDirectory: '/',
  logFile: join(directory, 'sleep.log'),
  command: ['sleep', '600'],
});
console.log(JSON.stringify({ directory, namespace, sleeper: sleeper.pid }));
