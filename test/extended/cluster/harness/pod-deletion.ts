import { eventually } from '../../../support/eventually.ts';
import { getPod, type Pod } from './ensemble.ts';
import { runKubectl, startApi } from './kubernetes.ts';

/** This is twice the longest grace period of a pod in these tests. */
const GONE_WITHIN_MS = 240_000;

/**
 * Deletes pods, and waits until each one is gone or has been replaced.
 *
 * The wait of kubectl 1.34 can last forever for a StatefulSet's pod. If the pod is replaced between kubectl's
 * last read and the start of its watch, kubectl waits for the deletion of the new pod (`IsDeleted` in
 * k8s.io/kubectl/pkg/cmd/wait, which compares the UIDs in 1.36).
 */
export async function deletePods(namespace: string, ...names: readonly string[]): Promise<void> {
  const pods = await Promise.all(names.map((name) => getPod(namespace, name)));
  await runKubectl(namespace, ['delete', 'pod', '--wait=false', ...names]);
  await Promise.all(pods.map((pod) => waitUntilGone(namespace, pod)));
}

async function waitUntilGone(namespace: string, { metadata }: Pod): Promise<void> {
  const api = await startApi();
  await eventually({
    what: `${metadata.name} is gone or replaced`,
    withinMs: GONE_WITHIN_MS,
    async check() {
      const { status, body } = await api.get(
        `/api/v1/namespaces/${namespace}/pods/${metadata.name}`,
      );
      if (status === 404) return true;
      if (status !== 200)
        throw new Error(`the API server answers ${status}: ${body.slice(0, 200)}`);
      const current: Pod = JSON.parse(body);
      return current.metadata.uid === metadata.uid ? null : true;
    },
  });
}
