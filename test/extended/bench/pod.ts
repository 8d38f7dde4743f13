import { BUILT_PROGRAM, buildAgentArguments } from '../../demo/agent.ts';
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import { buildTestProgramCommand, startProgram } from '../../support/programs.ts';
import { type Namespace, openNamespace } from './network.ts';

export const MEMBERS = ['127.0.0.11', '127.0.0.12', '127.0.0.13'];
/**
 * The members use IPv4-mapped addresses, so that their sockets appear only in `/proc/net/tcp6`, as
 * a JVM's do by default.
 */
export const ENSEMBLE = MEMBERS.map((address) => `::ffff:${address}`);
export const PORT = 4888;

/** A namespace with a quiet ensemble and the process that is measured. */
export interface Pod {
  readonly namespace: Namespace;
  /** The measured process. */
  readonly pid: number;
  /** Returns the next output line of the measured process, or rejects if it exits. */
  nextLine(): Promise<string>;
  close(): Promise<void>;
}

/** `program` starts the ensemble and prints a line once it is up. */
export async function openPod(
  command: readonly string[],
  program = buildTestProgramCommand('extended/bench/ensemble.ts'),
): Promise<Pod> {
  const namespace = await openNamespace();
  const ensemble = startProgram(namespace.inside(program));
  await ensemble.nextLine();
  const measured = startProgram(namespace.inside(command));
  return {
    namespace,
    pid: measured.pid,
    nextLine: measured.nextLine,
    async close() {
      await measured.stop();
      await ensemble.stop();
      await namespace.close();
    },
  };
}

/** Returns the command that runs the compiled sidecar with the given Node.js executable. */
export function agentCommand(node: string, program = BUILT_PROGRAM): string[] {
  const options = { program, addresses: MEMBERS, ports: ZOOKEEPER_PORTS };
  return [node, ...buildAgentArguments({ ...options, listen: `${PORT}`, settleMs: 1_000 })];
}
