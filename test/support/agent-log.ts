import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

export type LogLine = Readonly<Record<string, unknown>>;

/** A running agent's log. A line may arrive later than an HTTP response about the same change. */
export interface AgentLog {
  /** The lines that were read so far. */
  readonly lines: readonly LogLine[];
  /**
   * Resolves to the first matching line, past or future. Rejects if the log ends without a match.
   */
  until(isWanted: (line: LogLine) => boolean): Promise<LogLine>;
  /** Resolves to the ports in the agent's startup line. */
  watching(): Promise<{ readonly port: number; readonly healthPort: number }>;
  /** Resolves once the agent has ended and its last line was read. */
  ended(): Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
}

/** Follows the log that `child` writes to its standard output, which must be a pipe. */
export function followLog(child: ChildProcess): AgentLog {
  if (child.stdout === null) throw new Error('the agent has no standard output');
  const lines: LogLine[] = [];
  const reader = createInterface({ input: child.stdout });
  reader.on('line', (text) => lines.push(JSON.parse(text)));
  // The `close` event fires only after the child's output has been read completely.
  const closed = once(child, 'close');
  const until: AgentLog['until'] = (isWanted) =>
    new Promise((resolve, reject) => {
      const search = (): void => {
        const found = lines.find(isWanted);
        if (found !== undefined) resolve(found);
      };
      reader.on('line', search);
      closed.then(
        () => reject(new Error('the sidecar exited without logging the expected line')),
        reject,
      );
      search();
    });
  return {
    lines,
    until,
    async watching() {
      const { port, healthPort } = await until(({ msg }) => msg === 'watching');
      return { port: Number(port), healthPort: Number(healthPort) };
    },
    async ended() {
      await closed;
      return { code: child.exitCode, signal: child.signalCode };
    },
  };
}
