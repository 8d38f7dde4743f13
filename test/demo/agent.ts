import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Report } from '../../src/common/model/report.ts';
import { reportSchema } from '../../src/common/model/report-schema.ts';
import { IMAGE_FLAGS } from '../support/image-flags.ts';
import type { Ports } from './member.ts';

export { IMAGE_FLAGS };
export const BUILT_PROGRAM = fileURLToPath(new URL('../../dist/main.js', import.meta.url));

export interface Agent {
  readonly url: string;
  /** Resolves to `null` if the probe does not respond, or if `/readyz` and the report disagree. */
  fetchReport(): Promise<Report | null>;
  /** Resolves to the exit code, or to `null` if a signal ended the process. */
  readonly exited: Promise<number | null>;
  stop(): Promise<void>;
}

export interface AgentOptions {
  /** The agent's main file: built JavaScript, or its TypeScript source. */
  readonly program: string;
  /** The members' addresses. The agent watches the first member unless `watched` is set. */
  readonly addresses: readonly string[];
  readonly watched?: { readonly name: string; readonly address: string };
  /** The value of `--envoy-admin`. */
  readonly envoyAdmin?: string;
  readonly ports: Ports;
  /** `[HOST:]PORT` */
  readonly listen: string;
}

interface TunedAgentOptions extends AgentOptions {
  /** The value of `--ask`. With `peers`, all agents must listen on the same port. */
  readonly ask?: string;
  readonly settleMs: number;
}

/**
 * The members share one network namespace and have no DNS names, so each agent must be told which sockets
 * are its own. In a pod, none of these arguments is needed.
 */
function listHostArguments(options: AgentOptions): string[] {
  const { program, addresses, ports, watched } = options;
  return [
    ...IMAGE_FLAGS,
    program,
    'serve',
    `--members=${addresses.join(',')}`,
    `--pod-ip=${watched?.address ?? addresses[0]}`,
    `--pod-name=${watched?.name ?? 'zk-1'}`,
    `--ports=client=${ports.client},quorum=${ports.quorum},election=${ports.election}`,
    `--listen=${options.listen}`,
    ...(options.envoyAdmin === undefined ? [] : [`--envoy-admin=${options.envoyAdmin}`]),
    '--log-level=error',
  ];
}

/** Builds the Node.js arguments of an agent for a measurement, which chooses its own sources and delay. */
export function buildAgentArguments(options: TunedAgentOptions): string[] {
  return [
    ...listHostArguments(options),
    '--profile=zookeeper',
    `--settle=${options.settleMs}ms`,
    `--ask=${options.ask ?? 'none'}`,
  ];
}

/** Starts the agent with its default settings, in a child process that inherits standard error. */
export function startAgent(options: AgentOptions): Agent {
  const child = spawn(process.execPath, listHostArguments(options), {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const exited = waitForExit(child);
  const url = `http://${options.listen}/`;
  return {
    url,
    exited,
    async fetchReport() {
      try {
        const signal = AbortSignal.timeout(2_000);
        const readyz = await fetch(`${url}readyz`, { method: 'HEAD', signal });
        const response = await fetch(`${url}api/v1/report`, { signal });
        const report = reportSchema.parse(await response.json());
        return report.ready === readyz.ok ? report : null;
      } catch {
        return null;
      }
    },
    async stop() {
      child.kill('SIGTERM');
      await exited;
    },
  };
}

async function waitForExit(child: ChildProcess): Promise<number | null> {
  const [code]: unknown[] = await once(child, 'exit');
  return typeof code === 'number' ? code : null;
}
