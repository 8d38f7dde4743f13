import type { ContainerState } from '../collect/collection.ts';

/** A running container that keeps restarting. */
export interface RestartLoop {
  readonly container: ContainerState;
  readonly exit: NonNullable<ContainerState['lastExit']>;
  readonly restarts: number;
  /** The time since the container's last start, or null if it is unknown. */
  readonly uptimeMs: number | null;
  /** The length of the previous run, or null if it is unknown. */
  readonly lastRunMs: number | null;
}

const STARTING_REASONS = ['', 'ContainerCreating', 'PodInitializing'];

export function isContainerFailing({ role, isReady, reason, lastExit }: ContainerState): boolean {
  if (isReady || (role === 'init' && reason === 'Completed')) return false;
  return lastExit !== null || !STARTING_REASONS.includes(reason);
}

/** Returns the first container other than the server's that fails, or that the server waits for. */
export function findBlockingContainer(
  containers: readonly ContainerState[],
): ContainerState | undefined {
  const isServerWaiting = containers.some(
    ({ role, reason }) => role === 'server' && reason === 'PodInitializing',
  );
  return containers.find(
    (one) =>
      one.role !== 'server' &&
      (isContainerFailing(one) || (isServerWaiting && one.isRunning && !one.isReady)),
  );
}

/** Returns the container of the pod's separate data server, if it is not running or keeps restarting. */
export function findFailedDataServer(
  containers: readonly ContainerState[],
): ContainerState | undefined {
  // A server that waits for an init container has not failed itself.
  return containers.find(
    (one) => one.isDataServer && isContainerFailing(one) && one.reason !== 'PodInitializing',
  );
}

/** A container that a signal has ended, such as the kubelet's SIGTERM, has an exit code above this one. */
const MAX_OWN_EXIT_CODE = 128;

/** Returns true if the container's process has ended by itself, with an exit code that reports an error. */
export function hasExitedWithError({ lastExit }: ContainerState): boolean {
  // The code 255 is `exit(-1)`, which no signal produces.
  const code = lastExit?.code ?? 0;
  return lastExit?.reason === 'Error' && code > 0 && (code <= MAX_OWN_EXIT_CODE || code === 255);
}

export function describeContainerState({
  name,
  role,
  isRunning,
  reason,
  lastExit,
}: ContainerState): string {
  if (isRunning && lastExit === null)
    return role === 'init'
      ? `init container ${name} has not finished`
      : `container ${name} is running`;
  const state = isRunning ? 'has restarted' : `is not running (${reason})`;
  const exit =
    lastExit === null ? '' : `; its last exit was ${lastExit.reason} with code ${lastExit.code}`;
  return `container ${name} ${state}${exit}`;
}
