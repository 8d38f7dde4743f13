// The writer runs in the test's process, which reaches the pods' addresses on the test node.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../support/eventually.ts';

/** A connection that stores numbers under one key. It is closed after its first error. */
export interface Client {
  /** Resolves only if the server has acknowledged the write. */
  write(value: number): Promise<unknown>;
  /** Returns the stored values. A client that cannot list them looks up the expected ones. */
  read(expected: readonly number[]): Promise<readonly number[]>;
  close(): void;
}

/** A sequence of writes with its own key and connection, such as the writes to one shard. */
export interface Lane {
  readonly name: string;
  readonly intervalMs: number;
  connect(key: string): Promise<Client>;
}

export interface LaneResult {
  readonly name: string;
  readonly acknowledged: number;
  readonly lost: number;
  /** The longest time between two acknowledged writes. */
  readonly longestGapMs: number;
}

const TIMEOUT_MS = 180_000;
/** The number of writes that each lane makes before the operation, and again after it. */
const SURROUNDING_WRITES = 20;

/** Runs an operation while every lane writes, and then reads all acknowledged writes back. */
export async function runUnderWrites<Outcome>(
  lanes: readonly Lane[],
  operate: () => Promise<Outcome>,
): Promise<{ outcome: Outcome; durationMs: number; writes: readonly LaneResult[] }> {
  const writers = lanes.map(startLane);
  try {
    await Promise.all(writers.map((writer) => writer.waitForWrites()));
    const startedMs = performance.now();
    const outcome = await operate();
    const durationMs = performance.now() - startedMs;
    await Promise.all(writers.map((writer) => writer.waitForWrites()));
    await Promise.all(writers.map((writer) => writer.stop()));
    const writes = await Promise.all(writers.map((writer) => writer.readBack(startedMs)));
    return { outcome, durationMs, writes };
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
  }
}

function startLane({ name, intervalMs, connect }: Lane) {
  const key = randomUUID();
  const writes: { readonly value: number; readonly atMs: number }[] = [];
  let isStopping = false;
  let lastError: unknown = 'no request has failed';
  let nextValue = 0;

  async function useClient<Value>(use: (client: Client) => Promise<Value>): Promise<Value> {
    const client = await connect(key);
    return await use(client).finally(() => client.close());
  }

  async function writeUntilError(client: Client): Promise<void> {
    for (; !isStopping; await sleep(intervalMs)) {
      const value = nextValue++;
      await client.write(value);
      writes.push({ value, atMs: performance.now() });
    }
  }

  async function writeUntilStopped(): Promise<void> {
    for (; !isStopping; await sleep(intervalMs)) {
      await useClient(writeUntilError).catch((error: unknown) => {
        lastError = error;
      });
    }
  }

  const writing = writeUntilStopped();
  return {
    async waitForWrites(): Promise<void> {
      const wanted = writes.length + SURROUNDING_WRITES;
      await eventually({
        what: `the writes of the lane "${name}" are acknowledged`,
        withinMs: TIMEOUT_MS,
        check: () => (writes.length >= wanted ? true : Promise.reject(lastError)),
      });
    },
    stop(): Promise<void> {
      isStopping = true;
      return writing;
    },
    /** Ignores the gaps before `startedMs`, because the first writes to a new server are slow. */
    async readBack(startedMs: number): Promise<LaneResult> {
      const values = writes.map(({ value }) => value);
      const stored = await eventually({
        what: `the writes of the lane "${name}" can be read`,
        withinMs: TIMEOUT_MS,
        check: async () => new Set(await useClient((client) => client.read(values))),
      });
      const timesMs = writes.map(({ atMs }) => atMs).filter((atMs) => atMs > startedMs);
      return {
        name,
        acknowledged: values.length,
        lost: values.filter((value) => !stored.has(value)).length,
        longestGapMs: timesMs.reduce(
          (longestMs, atMs, index) => Math.max(longestMs, atMs - (timesMs[index - 1] ?? startedMs)),
          0,
        ),
      };
    },
  };
}
