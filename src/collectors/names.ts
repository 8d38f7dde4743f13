import { Resolver, lookup as systemLookup } from 'node:dns/promises';
import { getErrorMessage } from '../model/format.ts';
import {
  type DnsAnswer,
  type DnsAnswers,
  isOwnName,
  type PodIdentity,
  toAbsoluteName,
  toSiblingPodName,
} from '../model/names.ts';
import type { Address } from '../model/socket.ts';

/** Between lookups while all is well, and while the member waits for its quorum. */
const CALM_MS = 30_000;
const WAITING_MS = 3_000;
/** The least time between lookups that unknown addresses ask for. */
const URGENT_MS = 1_000;

export type Lookup = (name: string) => Promise<readonly Address[]>;

export interface DnsPollerDependencies {
  /** Resolves one name to its addresses; fails with code ENOTFOUND where it has none. */
  readonly lookup: Lookup;
  /** Whether DNS itself says that there is no such name; asked of names without an address, while waiting. */
  readonly isPodMissing: (name: string) => Promise<boolean>;
  /** Milliseconds of a clock that never steps back. */
  readonly clock: () => number;
  /** Is told of lookups that failed for another reason than the name being unpublished. */
  readonly onFailure: (name: string, reason: string) => void;
}

export type DnsPoller = ReturnType<typeof createDnsPoller>;

export function createDnsPoller({
  lookup,
  isPodMissing: isDenied,
  clock,
  onFailure,
}: DnsPollerDependencies) {
  let answers: ReadonlyMap<string, DnsAnswer> = new Map();
  let roundMs = Number.NEGATIVE_INFINITY;
  let underWay = false;

  async function askOne(name: string, waiting: boolean): Promise<DnsAnswer> {
    const before = answers.get(name);
    const askedMs = clock();
    try {
      return { kind: 'published', addresses: await lookup(name), atMs: askedMs };
    } catch (error) {
      const kept = { addresses: before?.addresses ?? [], atMs: askedMs };
      const reason = getErrorMessage(error);
      if (isNotFound(error)) {
        const earlier = before?.kind === 'unpublished' ? before : null;
        const denied = waiting && (await isDenied(name));
        return {
          kind: 'unpublished',
          ...kept,
          sinceMs: earlier?.sinceMs ?? askedMs,
          deniedSinceMs: denied ? (earlier?.deniedSinceMs ?? askedMs) : null,
        };
      }
      onFailure(name, reason);
      return { kind: 'failed', ...kept, reason };
    }
  }

  return {
    answers: (): DnsAnswers => answers,
    /**
     * Looks names up again if it is time, `waiting` telling that the member is not ready and `urgent` that
     * an address appeared which no name has. One round at a time; never rejects.
     */
    async poll(names: readonly string[], waiting: boolean, urgent: boolean): Promise<void> {
      const pauseMs = urgent ? URGENT_MS : waiting ? WAITING_MS : CALM_MS;
      if (underWay || names.length === 0 || clock() - roundMs < pauseMs) return;
      underWay = true;
      roundMs = clock();
      const round = await Promise.all(
        names.map(async (name) => [name, await askOne(name, waiting)] as const),
      );
      answers = new Map(round);
      underWay = false;
    },
  };
}

function isNotFound(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ENOTFOUND';
}

/** `getaddrinfo` for both families, as the server itself resolves its peers. */
export async function lookupName(name: string): Promise<readonly Address[]> {
  const found = await systemLookup(name, { all: true, verbatim: true });
  return [...new Set(found.map(({ address }) => address))];
}

/** How long one DNS server has to answer: an answer that comes later is asked for again. */
const DENIAL_TIMEOUT_MS = 2_000;

/** What answers for one family, or fails with the code of DNS. */
interface FamilyResolver {
  resolve4(name: string): Promise<unknown>;
  resolve6(name: string): Promise<unknown>;
}

/**
 * Tells of pods of this one's StatefulSet whether DNS says that they have no name, so that they do not exist. Only
 * NXDOMAIN for both families does: the system's resolver also says ENOTFOUND for a server that failed.
 */
export function createMissingPodCheck(
  identity: PodIdentity,
  resolver = (): FamilyResolver => new Resolver({ timeout: DENIAL_TIMEOUT_MS, tries: 1 }),
): (name: string) => Promise<boolean> {
  return async (name) => {
    const absolute = toSiblingPodName(name, identity);
    if (absolute === null) return false;
    // A new one has no answers of its own left from the look before.
    const asked = resolver();
    const answers = await Promise.allSettled([asked.resolve4(absolute), asked.resolve6(absolute)]);
    return answers.every((answer) => answer.status === 'rejected' && isNotFound(answer.reason));
  };
}

/**
 * Looks names of the cluster's services up as absolute ones. The pod's own full name stands in the pod's
 * /etc/hosts, where it would look published even if DNS hides it, and of a relative name that it hides
 * the cluster's DNS asks the world outside, which may not answer. What the absolute name does not give
 * may still be known otherwise, as by `hostAliases`; only of itself a pod takes no other word.
 */
export function createClusterLookup(identity: PodIdentity, lookup: Lookup = lookupName): Lookup {
  return async (name) => {
    const absolute = toAbsoluteName(name, identity);
    if (absolute === null) return lookup(name);
    try {
      return await lookup(absolute);
    } catch (error) {
      if (!isNotFound(error) || isOwnName(name, identity)) throw error;
      return await lookup(name).catch(() => {
        throw error;
      });
    }
  };
}
