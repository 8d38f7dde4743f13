import { eventually } from '../../../support/eventually.ts';
import { startClientPod } from './client-pod.ts';
import { runKubectl } from './kubernetes.ts';

/** The measurements of a client that writes every 50 ms. */
export interface Written {
  readonly writes: number;
  readonly longestGapMs: number;
}

/** Starts a pod that writes through the client Service. Returns a function that stops it. */
export async function startWriter(
  namespace: string,
  labels: Readonly<Record<string, string>> = {},
): Promise<() => Promise<Written>> {
  await startClientPod(namespace, {
    name: 'writer',
    program: 'extended/lab/harness/writer.ts',
    args: ['2181', 'zookeeper'],
    labels,
  });
  const times = async (): Promise<number[]> => {
    const log = await runKubectl(namespace, ['logs', 'writer', '--container=writer', '--tail=-1']);
    return log.split('\n').filter(Boolean).map(Number).filter(Number.isFinite);
  };
  await eventually({
    what: 'the client has written',
    withinMs: 30_000,
    check: async () => ((await times()).length > 0 ? true : null),
  });
  return async () => {
    const written = await times();
    await runKubectl(namespace, ['delete', 'pod', 'writer', '--grace-period=1']);
    const gaps = written.map((time, index) => time - (written[index - 1] ?? time));
    return { writes: written.length, longestGapMs: Math.max(...gaps) };
  };
}
