import type { ContainerState } from '../collect/collection.ts';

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
