/**
 * Finds the servers that keep restarting. Such a server works between two restarts, so only its pod's status
 * shows the fault. That status dates the last two restarts: the start and the end of the previous run.
 */
import { computeMajorityThreshold } from '../../../agent/quorum/members/resolve-members.ts';
import { hasExitedWithError, type RestartLoop } from './containers.ts';
import { type EvaluatedMember, isInQuorum, type ParsedMemberData } from './evaluate-member.ts';

/** The kubelet forgets a container's back-off after a run of this length. */
const STABLE_RUN_MS = 600_000;
/** With more than two restarts, runs up to this length count too, because a memory leak takes its time. */
const MAX_REPEATED_RUN_MS = 1_800_000;
export const MAX_BACK_OFF_MS = 300_000;

/** A server that has outlived its previous run by this factor has left the loop, for example after a repair. */
const RECOVERY_FACTOR = 3;

/**
 * How long a first start lasts after the pods of a majority exist. Many servers exit while a peer is missing
 * or its name does not resolve. A probe that still fails after DNS has forgotten the missing names is a fault.
 */
const FIRST_START_MS = { ownError: 180_000, killed: 30_000 };

/**
 * Returns the loops by the names of their members. A member that is out of the quorum is left out, because it
 * may restart for that very reason.
 */
export function findRestartLoops(
  members: readonly EvaluatedMember[],
): ReadonlyMap<string, RestartLoop> {
  const majorityAgeMs = members.flatMap(({ details }) => details.ageMs ?? []).sort((a, b) => b - a)[
    computeMajorityThreshold(members.length) - 1
  ];
  const restarted = members.flatMap((member) => {
    const ageMs = member.details.ageMs ?? null;
    const sinceFirstStartMs = ageMs === null ? null : Math.min(ageMs, majorityAgeMs ?? ageMs);
    return listRestartedServers(member, ageMs)
      .filter((loop) => !isInFirstStart(loop, sinceFirstStartMs) && !hasRecovered(loop))
      .map((loop) => ({ member, loop }));
  });
  const repeated = restarted.filter(({ loop }) => isRepeated(loop));
  // The members of one loop restart in turn, so some of them may have restarted only once so far.
  const affected = restarted.filter(({ loop: { exit } }) =>
    repeated.some(({ loop }) => loop.exit.code === exit.code && loop.exit.reason === exit.reason),
  );
  return new Map(
    affected
      .filter(({ member }) => isInQuorum(member) !== false)
      .map(({ member, loop }) => [member.name, loop]),
  );
}

/** Returns the longest time that the restarts can have taken, if all of them belong to the loop. */
export function estimateLoopDurationMs({ restarts, lastRunMs, uptimeMs }: RestartLoop): number {
  return restarts * ((lastRunMs ?? 0) + MAX_BACK_OFF_MS) + (uptimeMs ?? 0);
}

function listRestartedServers(
  { details }: ParsedMemberData,
  podAgeMs: number | null,
): RestartLoop[] {
  if (details.isTerminating) return [];
  return details.containers.flatMap((container) => {
    const { role, isDataServer, lastExit: exit, runs } = container;
    if (exit === null || runs === undefined || (role !== 'server' && !isDataServer)) return [];
    // The container runtime gives this reason to the containers that it has lost in a reboot of the node.
    if (exit.reason === 'Unknown' || exit.reason === 'ContainerStatusUnknown') return [];
    const { restarts, uptimeMs } = runs;
    if (restarts === 0) return [];
    const meanRunMs =
      podAgeMs === null || uptimeMs === null ? null : (podAgeMs - uptimeMs) / restarts;
    return { container, exit, restarts, uptimeMs, lastRunMs: runs.lastRunMs ?? meanRunMs };
  });
}

function isRepeated({ container, restarts, lastRunMs }: RestartLoop): boolean {
  // Without times, two exits with an error cannot be told from a normal first start.
  if (lastRunMs === null) return restarts >= (hasExitedWithError(container) ? 3 : 2);
  return restarts >= 2 && lastRunMs < (restarts === 2 ? STABLE_RUN_MS : MAX_REPEATED_RUN_MS);
}

function isInFirstStart(loop: RestartLoop, sinceFirstStartMs: number | null): boolean {
  const { container, uptimeMs } = loop;
  if (sinceFirstStartMs === null || uptimeMs === null || isOutOfMemory(loop)) return false;
  const limitMs = FIRST_START_MS[hasExitedWithError(container) ? 'ownError' : 'killed'];
  return sinceFirstStartMs - uptimeMs < limitMs;
}

function hasRecovered(loop: RestartLoop): boolean {
  const { uptimeMs, lastRunMs } = loop;
  if (uptimeMs === null || lastRunMs === null || isOutOfMemory(loop)) return false;
  return uptimeMs > RECOVERY_FACTOR * lastRunMs;
}

/** No missing peer causes an OOM kill, and the next one depends on the load instead of the time since the start. */
function isOutOfMemory({ exit }: RestartLoop): boolean {
  return exit.reason === 'OOMKilled';
}
