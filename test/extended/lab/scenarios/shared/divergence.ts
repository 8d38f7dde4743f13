import { createEnsemble, type Ensemble, startTogether } from '../../harness/ensemble.ts';
import { startInFabric } from '../../harness/fabric-program.ts';
import type { Member } from '../../harness/members.ts';
import { waitUntilSettled } from '../../harness/scenario.ts';
import { defineZooKeeper } from '../../systems/zookeeper/zookeeper.ts';

/** Starts three members whose sidecars compare their data. */
export async function startComparingEnsemble(label: string): Promise<Ensemble> {
  const ensemble = await createEnsemble(defineZooKeeper({ label }), {
    agentArguments: () => ['--ask=server,peers'],
  });
  await startTogether(ensemble);
  await waitUntilSettled(ensemble);
  return ensemble;
}

/** Creates and updates znodes through one member. Resolves to `done` or to the error. */
export function writeBurst(
  { fabric }: Ensemble,
  { pod }: Member,
  prefix: string,
  creates: number,
  updates = 0,
): Promise<string> {
  const args = ['2181', pod.address, prefix, String(creates), String(updates)];
  return new Promise((resolve) =>
    startInFabric(fabric, 'extended/lab/harness/burst-writer.ts', args, resolve),
  );
}
