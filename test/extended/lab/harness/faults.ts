/** Faults that apply to the members of any system. `Fabric` and `network.ts` have more network faults. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Fabric, NetworkFault } from './fabric.ts';
import type { Member } from './members.ts';

/** A fault that has not been injected yet, and its repair. */
export interface Fault {
  readonly fault: () => Promise<unknown>;
  readonly repair: () => Promise<unknown>;
}

export function defineIsolation({ fabric, pod }: Member): Fault {
  let isolation: NetworkFault | undefined;
  return {
    async fault() {
      isolation = await fabric.isolate(pod);
    },
    repair: async () => isolation?.heal(),
  };
}

export function defineCrash(...members: readonly Member[]): Fault {
  return {
    fault: () => crash(members),
    repair: () => Promise.all(members.map(({ server }) => server.start())),
  };
}

/** Drops all packets between the two groups. */
export function partition(
  fabric: Fabric,
  left: readonly Member[],
  right: readonly Member[],
): Promise<NetworkFault> {
  const pairs = left.flatMap((a) => right.map((b) => [a.pod, b.pod] as const));
  return fabric.partition([...pairs, ...pairs.map(([a, b]) => [b, a] as const)]);
}

/** Kills the members at the same time, without asking `/stop-allowed`. */
export async function crash(members: readonly Member[]): Promise<void> {
  await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
}

/** Kills a server and deletes its data, as if its volume had been lost. */
export async function wipe({ server, directory }: Member): Promise<void> {
  await server.stop('SIGKILL');
  await rm(join(directory, 'data'), { recursive: true, force: true });
}
