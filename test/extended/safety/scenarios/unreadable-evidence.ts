/** Generates the fault that makes one source of evidence unreadable on some or all members. */
import { drawFeature } from '../features.ts';
import type { Random } from '../random.ts';
import {
  type EvidenceSource,
  listLocalMembers,
  type UnreadableEvidence,
  type World,
} from '../world/model.ts';

interface Circumstances {
  readonly feature: 'unreadable-in-stop-history' | 'unreadable-in-rollout';
  /** The sources that the product reads in this run, with their weights. */
  readonly sources: readonly (readonly [EvidenceSource, number])[];
  /** When the other faults and the stops begin. The evidence becomes unreadable around one of these times. */
  readonly eventTimesMs: readonly number[];
}

/** Returns null if this run does not get the fault. */
export function generateUnreadableEvidence(
  world: World,
  { feature, sources, eventTimesMs }: Circumstances,
): UnreadableEvidence | null {
  const random = drawFeature(world, feature);
  if (random === null || sources.every(([, weight]) => weight === 0)) return null;
  const source = random.pickWeighted(sources);
  const failure = drawFailure(random, source);
  const ids = listLocalMembers(world).map(({ id }) => id);
  // An RBAC permission applies to all pods.
  const isEverywhere = random.flip(0.5) || (source === 'port-forward' && failure === 'rejected');
  const memberIds = isEverywhere
    ? ids
    : random.shuffle(ids).slice(0, random.drawInteger(1, Math.max(1, ids.length - 1)));
  const aroundMs = random.pick(eventTimesMs) + random.drawSecondsAsMs(-10, 10);
  const sinceMs = random.flip(0.45) ? 0 : Math.max(0, aroundMs);
  const untilMs = random.flip(0.6)
    ? Number.POSITIVE_INFINITY
    : Math.max(sinceMs, aroundMs) + random.drawSecondsAsMs(5, 60);
  return { source, failure, memberIds, sinceMs, untilMs };
}

function drawFailure(random: Random, source: EvidenceSource): UnreadableEvidence['failure'] {
  return random.pickWeighted([
    // A server that rejects `mntr` and `hash` is a setting of the world, because it needs a restart.
    ['rejected', source === 'digests' ? 0 : 2],
    ['garbage', source === 'port-forward' ? 0 : 1],
    ['closed', 1],
  ] as const);
}

/** When a sidecar repeats its request to a server that has never understood it: five times in the first hour (SECURITY.md). */
const RETRIES_AFTER_MS = [1_000, 6_000, 66_000, 966_000];

/**
 * Returns the time by which every sidecar has repeated a request that fails now. It does so less often the
 * longer the failure has lasted, and rarely if its server has started during the failure.
 */
export function getLatestRetryMs(world: World, unreadable: UnreadableEvidence): number {
  const { nowMs } = world;
  const { source, memberIds, sinceMs } = unreadable;
  const retriesMs = listLocalMembers(world).flatMap(({ id, server }) => {
    if (source !== 'status' || !memberIds.includes(id)) return [];
    if (server === null || server.startedMs < sinceMs) return [];
    return RETRIES_AFTER_MS.map((ms) => server.startedMs + ms).find((ms) => ms > nowMs) ?? [];
  });
  return Math.max(nowMs + (nowMs - sinceMs) / 2, ...retriesMs);
}

export function describeUnreadableEvidence(world: World): string {
  const { unreadable } = world;
  if (unreadable === null) return 'all evidence is readable';
  const { source, failure, memberIds, sinceMs, untilMs } = unreadable;
  const members = listLocalMembers(world);
  const names = members.filter(({ id }) => memberIds.includes(id)).map(({ name }) => name);
  const place = names.length === members.length ? 'all members' : names.join(' ');
  const end = Number.isFinite(untilMs) ? ` to ${untilMs / 1_000} s` : '';
  return `unreadable ${source} (${failure}) on ${place} from ${sinceMs / 1_000} s${end}`;
}
