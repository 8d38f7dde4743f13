/** Measures the CPU time of a task, excluding other tasks that run while it yields. */
export interface Meter {
  /** Starts or resumes the measurement. */
  begin(): void;
  /** Pauses the measurement. */
  end(): void;
  spentMs(): number;
}

/** CPU time of this process so far, in milliseconds. */
function cpuOfProcessMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

export function createMeter(cpuMs: () => number = cpuOfProcessMs): Meter {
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

export interface ReadTiming {
  /** How long a scan may block the event loop before it yields. */
  readonly sliceMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly clock: () => number;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  readonly meter: Meter;
}

export type Slices = ReturnType<typeof createSlices>;

/** Divides a scan into time slices, so that HTTP requests are served in between. */
export function createSlices({ sliceMs, clock, pause, meter }: ReadTiming) {
  let longestHoldMs = 0;
  let beganMs = clock();
  meter.begin();

  function leave(heldMs: number): void {
    longestHoldMs = Math.max(longestHoldMs, heldMs);
    meter.end();
  }

  async function rest(heldMs: number): Promise<void> {
    leave(heldMs);
    await pause();
    beganMs = clock();
    meter.begin();
  }

  return {
    /** Yields to the event loop if the current time slice is used up. */
    breathe(): Promise<void> | null {
      const heldMs = clock() - beganMs;
      return heldMs >= sliceMs ? rest(heldMs) : null;
    },
    end: () => leave(clock() - beganMs),
    /** The longest time that one slice blocked the event loop. */
    longestHoldMs: () => longestHoldMs,
  };
}
