import { registerCleanup } from './cleanup.ts';
import { kubectl } from './kubernetes.ts';

/** The level of Pod Security that a namespace enforces. */
type Level = 'restricted' | 'privileged';

/** Every test namespace has this label, so that the leftovers of an aborted run can be found. */
export const TEST_LABEL = 'quorum-probe-test';

/** If the cluster is removed after the run, there is no need to wait for namespace deletion. */
const DISPOSABLE = process.env['QUORUM_CLUSTER_DISPOSABLE'] === '1';

/** Creates a namespace that is deleted at the end of the test file. */
export async function makeNamespace(purpose: string, level: Level = 'restricted'): Promise<string> {
  const name = `${TEST_LABEL}-${purpose}-${process.pid}`;
  const security = 'pod-security.kubernetes.io';
  const labels = {
    [TEST_LABEL]: purpose,
    [`${security}/enforce`]: level,
    [`${security}/enforce-version`]: 'latest',
    [`${security}/warn`]: level,
    [`${security}/warn-version`]: 'latest',
  };
  const manifest = { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels } };
  await kubectl(['create', '--filename=-'], JSON.stringify(manifest));
  const wait = DISPOSABLE ? ['--wait=false'] : ['--timeout=120s'];
  registerCleanup(() => kubectl(['delete', 'namespace', name, '--ignore-not-found', ...wait]));
  return name;
}

/** Starts deleting a namespace early, to free the node's resources for the next test. */
export async function dropNamespace(name: string): Promise<void> {
  await kubectl(['delete', 'namespace', name, '--wait=false']);
}
