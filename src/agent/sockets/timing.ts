/** Measures the CPU time of a task, excluding other tasks that run while it yields. */
export interface CpuMeter {
  /** Starts or resumes the measurement. */
  begin(): void;
  /** Pauses the measurement. */
  end(): void;
  spentMs(): number;
}

/** CPU time of this process so far, in milliseconds. */
function readProcessCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export function createCpuMeter(cpuMs: () => number = readProcessCpuMs): CpuMeter {
  let spentMs = 0;
  let begunMs: number | null = null;
  return {
    begin() {
      begunMs = cpuMs();
    },
    end() {
      if (begunMs !== null) spentMs += cpuMs() - begunMs;
      begunMs = null;
    },
    spentMs: () => spentMs,
  };
}

export interface TimeSliceOptions {
  /** How long a scan may block the event loop before it yields. */
  readonly sliceMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  readonly meter: CpuMeter;
}

export type TimeSlicer = ReturnType<typeof createTimeSlicer>;

/**
 * Divides a long read of the socket table into time slices, so that the event loop can serve HTTP
 * requests in between.
 */
export function createTimeSlicer({ sliceMs, clock, pause, meter }: TimeSliceOptions) {
  let longestHoldMs = 0;
  let beganMs = clock();
  meter.begin();

  function endSlice(heldMs: number): void {
    longestHoldMs = Math.max(longestHoldMs, heldMs);
    meter.end();
  }

  async function yieldNow(heldMs: number): Promise<void> {
    endSlice(heldMs);
    await pause();
    beganMs = clock();
    meter.begin();
  }

  return {
    /** Yields to the event loop if the current time slice is used up. */
    yieldIfDue(): Promise<void> | null {
      const heldMs = clock() - beganMs;
      return heldMs >= sliceMs ? yieldNow(heldMs) : null;
    },
    end: () => endSlice(clock() - beganMs),
    /** The longest time that one slice blocked the event loop. */
    longestHoldMs: () => longestHoldMs,
  };
}
