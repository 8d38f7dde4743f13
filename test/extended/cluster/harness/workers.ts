import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import { registerCleanup } from './cleanup.ts';
import { IMAGES } from './images.ts';

/** An additional node of the test cluster. Only pods that tolerate the taint `worker` run on it. */
export interface Worker {
  readonly name: string;
  /** Drops all packets from and to the node, as if its machine were lost. Returns a function that undoes it. */
  cut(): Promise<() => Promise<unknown>>;
}

const SCRIPT = join(import.meta.dirname, '../node/worker');

/** Adds the node with this number, from 2 to 9, until the end of the test file. */
export async function addWorker(number: number): Promise<Worker> {
  const manage = (action: string, ...args: readonly string[]) =>
    run(SCRIPT, [action, String(number), ...args]);
  registerCleanup(() => manage('remove'));
  await manage('add', IMAGES.pause, IMAGES.zookeeper, IMAGES.probe);
  return {
    name: `qp-node${number}`,
    async cut() {
      await manage('cut');
      return () => manage('restore');
    },
  };
}
