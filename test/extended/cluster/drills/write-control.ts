// Lets a drill count and hold the writes of its client.
import { eventually } from '../../../support/eventually.ts';
import type { Lane } from '../acceptance/writer.ts';

export interface WriteControl {
  /** These lanes replace the given ones. */
  readonly lanes: readonly Lane[];
  /** Returns the number of acknowledged writes of each lane. */
  countWrites(): readonly number[];
  waitForWrites(): Promise<void>;
  withoutWrites(operate: () => Promise<unknown>): Promise<void>;
}

const FURTHER_WRITES = 20;

export function controlWrites(lanes: readonly Lane[]): WriteControl {
  const counts = lanes.map(() => 0);
  const pending = new Set<Promise<unknown>>();
  let isHeld = false;

  /** Opening a session counts too, because that is a write for ZooKeeper. */
  async function send<Value>(request: () => Promise<Value>): Promise<Value> {
    if (isHeld) throw new Error('the drill holds the writes');
    const reply = request();
    pending.add(reply);
    return await reply.finally(() => pending.delete(reply));
  }

  return {
    lanes: lanes.map((lane, index) => ({
      ...lane,
      async connect(key) {
        const client = await send(() => lane.connect(key));
        return {
          ...client,
          async write(value) {
            await send(() => client.write(value));
            counts[index] = (counts[index] ?? 0) + 1;
          },
        };
      },
    })),
    countWrites: () => [...counts],
    async waitForWrites() {
      const wanted = counts.map((count) => count + FURTHER_WRITES);
      await eventually({
        what: 'every lane has further writes',
        withinMs: 180_000,
        check: () => counts.every((count, index) => count >= (wanted[index] ?? 0)) || null,
      });
    },
    async withoutWrites(operate) {
      isHeld = true;
      await Promise.allSettled(pending);
      await operate().finally(() => {
        isHeld = false;
      });
    },
  };
}
