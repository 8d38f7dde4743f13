import { join } from 'node:path';
import { eventually } from '../../../support/eventually.ts';
import { run } from '../../../support/programs.ts';
import type { Fabric, Pod } from './fabric.ts';
import {
  buildNamespaceArguments,
  type ProcessOptions,
  type RunningProcess,
  start,
  UIDS,
} from './processes.ts';
import type { Mode } from './sample.ts';

/** Describes how the lab runs a clustered system. The tests and the accuracy benchmark share it. */
export interface System {
  /** The name of the sidecar's profile. */
  readonly profile: string;
  /** Says why the sidecar needs `--profile` for this system. */
  readonly needsProfile?: string;
  /** Says why the sidecar needs `--replicas` for this system. */
  readonly needsSize?: string;
  /** Distinguishes the ensembles of one test run. */
  readonly label: string;
  readonly size: number;
  /** Indexes of the pods that the sidecars are told have no vote. */
  readonly observers?: readonly number[];
  /** Writes one server's files. Like a volume, its directory survives restarts. */
  readonly prepare: (place: Place) => Promise<void>;
  readonly start: (place: Place) => RunningProcess;
  /** Joins the running servers into one cluster, if they do not do that themselves. */
  readonly form?: (places: readonly Place[]) => Promise<void>;
  /** The port on which the poller sends `srvr`, if the server supports that command. */
  readonly srvrPort?: number;
  /**
   * Whether the system's own tool reports the server as part of a working cluster. `mode` is the
   * latest response to `srvr`.
   */
  readonly isServing: (place: Place, mode?: Mode) => Promise<boolean>;
  /** The interval between the calls of `isServing`. The default is 500 ms. */
  readonly pollIntervalMs?: number;
  /** The verdict of every sidecar if no fault is injected. The default is `healthy`. */
  readonly verdict?: 'degraded';
}

/** A member's pod and data directory. */
export interface Place {
  readonly directory: string;
  readonly pod: Pod;
  readonly fabric: Fabric;
}

/** Starts a server in its pod and directory. Its output goes to the file `logName` there. */
export function startInPod(
  { directory, pod }: Pick<Place, 'directory' | 'pod'>,
  logName: string,
  command: ProcessOptions['command'],
): RunningProcess {
  return start({
    namespace: pod.namespace,
    uid: UIDS.application,
    workingDirectory: directory,
    logFile: join(directory, logName),
    command,
  });
}

const TOOL_TIMEOUT_SECONDS = 2;

/** Runs a command in a pod. Returns its output, or null if it fails or times out. */
export async function runInPod(
  { pod }: Pick<Place, 'pod'>,
  command: readonly string[],
  timeoutSeconds = TOOL_TIMEOUT_SECONDS,
): Promise<string | null> {
  const limited = ['timeout', '--signal=KILL', String(timeoutSeconds), ...command];
  return await run('ip', buildNamespaceArguments(pod.namespace, UIDS.tools, limited)).catch(
    () => null,
  );
}

/** A JVM can take minutes to start on a busy machine. */
const SETUP_TIMEOUT_MS = 300_000;

/** Polls until the condition is true. An exception counts as false. */
export async function waitUntil(what: string, condition: () => Promise<boolean>): Promise<void> {
  await eventually({
    what,
    withinMs: SETUP_TIMEOUT_MS,
    check: async () => (await condition()) || null,
  });
}
