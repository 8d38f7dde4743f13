import { Resolver, lookup as systemLookup } from 'node:dns/promises';
import { toCanonicalAddress } from '../../common/input/hosts.ts';
import {
  DNS_RETRY_MS,
  type DnsAnswer,
  type DnsAnswers,
  formatPodFqdn,
  isLocalPodDnsName,
  type PodIdentity,
  toAbsoluteDnsName,
  toSiblingPodName,
} from '../../common/model/names.ts';
import type { Address } from '../../common/model/socket.ts';
import { hasIntervalPassed } from '../../common/util/pure/aligned-timers.ts';
import { getErrorCode, getErrorMessage } from '../../common/util/pure/errors.ts';
import { MAX_CONFIG_BYTES, readRegularFile } from '../../common/util/regular-file.ts';

const IDLE_INTERVAL_MS = 30_000;
const WAITING_INTERVAL_MS = 3_000;
const URGENT_INTERVAL_MS = 1_000;

type DnsLookupFunction = (name: string) => Promise<readonly Address[]>;

interface DnsPollerDependencies {
  /** Resolves a name to its addresses. It rejects with the code ENOTFOUND if the name has none. */
  readonly lookup: DnsLookupFunction;
  /** Returns true if DNS proves that the named pod does not exist. */
  readonly isPodMissing: (name: string) => Promise<boolean>;
  /** Returns the monotonic time in milliseconds. */
  readonly clock: () => number;
  /** Receives every lookup error other than ENOTFOUND. */
  readonly onFailure: (name: string, reason: string) => void;
}

export type DnsPoller = ReturnType<typeof createDnsPoller>;

export function createDnsPoller({ lookup, isPodMissing, clock, onFailure }: DnsPollerDependencies) {
  const received = new Map<string, DnsAnswer>();
  const pending = new Map<string, Promise<boolean>>();
  /** An immutable copy of `received` for callers, or `null` if the copy is outdated. */
  let answers: DnsAnswers | null = null;
  let polledAtMs = Number.NEGATIVE_INFINITY;

  async function resolveName(name: string, waiting: boolean): Promise<DnsAnswer> {
    const previous = received.get(name);
    // If the name did not resolve last time, check first whether the pod is missing. The normal
    // lookup (`getaddrinfo`) waits for both IPv4 and IPv6, and the previous "pod is missing" result
    // could expire during that wait.
    const checkFirst = waiting && previous !== undefined && previous.kind !== 'published';
    if (checkFirst && (await isPodMissing(name))) return markUnpublished(previous, clock(), true);
    const atMs = clock();
    try {
      return { kind: 'published', addresses: await lookup(name), atMs };
    } catch (error) {
      const isRepeated = previous?.kind === 'failed' || clock() - atMs > DNS_RETRY_MS;
      const isMissing = waiting && !checkFirst && (await isPodMissing(name));
      if (isMissing || isNotFound(error)) return markUnpublished(previous, clock(), isMissing);
      const reason = getErrorMessage(error);
      onFailure(name, reason);
      return { kind: 'failed', addresses: previous?.addresses ?? [], atMs, reason, isRepeated };
    }
  }

  /** Joins the name's running lookup, or starts one. Resolves to true if the name has an address. */
  function refreshName(name: string, waiting: boolean): Promise<boolean> {
    const running =
      pending.get(name) ??
      resolveName(name, waiting).then((answer) => {
        received.set(name, answer);
        answers = null;
        pending.delete(name);
        return answer.kind === 'published';
      });
    pending.set(name, running);
    return running;
  }

  return {
    answers(): DnsAnswers {
      answers ??= new Map(received);
      return answers;
    },
    /**
     * Resolves the members' host names in parallel if the polling interval has passed. Never
     * rejects. Two flags shorten the interval:
     * - `waiting`: the quorum or a voting member is missing.
     * - `urgent`: an unknown address has connected.
     *
     * A failed lookup has the same effect as `waiting`, so that an outage and its end are noticed soon.
     */
    async poll(names: readonly string[], waiting: boolean, urgent: boolean): Promise<void> {
      const hasFailed = names.some((name) => received.get(name)?.kind === 'failed');
      const intervalMs = urgent
        ? URGENT_INTERVAL_MS
        : waiting || hasFailed
          ? WAITING_INTERVAL_MS
          : IDLE_INTERVAL_MS;
      if (names.length === 0 || !hasIntervalPassed(clock() - polledAtMs, intervalMs)) return;
      polledAtMs = clock();
      const wanted = new Set(names);
      for (const name of received.keys()) if (!wanted.has(name)) received.delete(name);
      answers = null;
      const idle = names.filter((name) => !pending.has(name));
      await Promise.all(idle.map((name) => refreshName(name, waiting)));
    },
    refreshName,
  };
}

function markUnpublished(
  previous: DnsAnswer | undefined,
  atMs: number,
  isMissing: boolean,
): DnsAnswer {
  const earlier = previous?.kind === 'unpublished' ? previous : null;
  return {
    kind: 'unpublished',
    addresses: previous?.addresses ?? [],
    atMs,
    sinceMs: earlier?.sinceMs ?? atMs,
    deniedSinceMs: isMissing ? (earlier?.deniedSinceMs ?? atMs) : null,
  };
}

function isNotFound(error: unknown): boolean {
  return getErrorCode(error) === 'ENOTFOUND';
}

/**
 * Resolves a name to its IPv4 and IPv6 addresses with `getaddrinfo`, so that the result matches
 * what the monitored server gets when it resolves its peers.
 */
async function lookupHostAddresses(name: string): Promise<readonly Address[]> {
  const found = await systemLookup(name, { all: true, verbatim: true });
  return [...new Set(found.map(({ address }) => address))];
}

/** Returns a name's addresses from the hosts file, to which the kubelet writes `hostAliases`. */
export async function lookupHostAlias(
  name: string,
  path = '/etc/hosts',
): Promise<readonly Address[]> {
  const text = await readRegularFile(path, MAX_CONFIG_BYTES).catch(() => '');
  return text.split('\n').flatMap((line) => {
    const [first = '', ...names] = line.replace(/#.*/, '').trim().toLowerCase().split(/\s+/);
    return names.includes(name.toLowerCase()) ? (toCanonicalAddress(first) ?? []) : [];
  });
}

const DNS_QUERY_TIMEOUT_MS = 2_000;

interface FamilyResolver {
  resolve4(name: string): Promise<readonly string[]>;
  resolve6(name: string): Promise<readonly string[]>;
}

function createOneShotResolver(): FamilyResolver {
  return new Resolver({ timeout: DNS_QUERY_TIMEOUT_MS, tries: 1 });
}

/**
 * Creates a function that tests whether the cluster's own DNS answers for a name. A cache such as
 * CoreDNS with `serve_stale` repeats expired answers after its upstream has failed, but it has no answer
 * for a name that was never asked. A name outside the cluster or in the hosts file passes untested.
 */
export function createDnsOriginTest(
  identity: PodIdentity,
  createResolver = createOneShotResolver,
  lookupAlias: DnsLookupFunction = lookupHostAlias,
): (name: string) => Promise<boolean> {
  return async (name) => {
    const absolute = toAbsoluteDnsName(name, identity);
    if (absolute === null || (await lookupAlias(name)).length > 0) return true;
    return await createResolver()
      .resolve4(absolute.replace(/^[^.]+/, `quorum-probe-${Math.random().toString(36).slice(2)}`))
      .then(
        () => true,
        (error: unknown) => isNotFound(error) || getErrorCode(error) === 'ENODATA',
      );
  };
}

/**
 * Creates a function that uses DNS to check whether a pod of this StatefulSet is missing. The
 * function avoids `getaddrinfo`, which also reports some DNS failures as "not found".
 *
 * Many IPv4 clusters answer all IPv6 queries alike. NXDOMAIN is therefore trusted only if the same
 * type of query succeeds for the local pod.
 */
export function createMissingPodCheck(
  identity: PodIdentity,
  createResolver = createOneShotResolver,
  lookupAlias: DnsLookupFunction = lookupHostAlias,
): (name: string) => Promise<boolean> {
  return async (name) => {
    const sibling = toSiblingPodName(name, identity);
    if (sibling === null || (await lookupAlias(name)).length > 0) return false;
    // Each check creates a new resolver, so that it never gets a cached response.
    const resolver = createResolver();
    const [own, other] = await Promise.all([
      queryBothFamilies(resolver, `${formatPodFqdn(identity)}.`),
      queryBothFamilies(resolver, sibling),
    ]);
    if (!own.includes('found') || other.includes('found')) return false;
    return other.every((result, family) => result === 'nxdomain' || own[family] !== 'found');
  };
}

type QueryResult = 'found' | 'nxdomain' | 'inconclusive';

async function queryBothFamilies(resolver: FamilyResolver, name: string): Promise<QueryResult[]> {
  const results = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
  return results.map((result) => {
    if (result.status === 'fulfilled') return result.value.length > 0 ? 'found' : 'inconclusive';
    return isNotFound(result.reason) ? 'nxdomain' : 'inconclusive';
  });
}

/**
 * Creates a DNS lookup function for member names. The function fully qualifies in-cluster names, so
 * that their queries never leave the cluster.
 *
 * If DNS fails, the function reads /etc/hosts. It skips this fallback for the local pod, because
 * the pod's own entry would hide a missing DNS record.
 */
export function createClusterDnsLookup(
  identity: PodIdentity,
  lookup: DnsLookupFunction = lookupHostAddresses,
  lookupAlias: DnsLookupFunction = lookupHostAlias,
): DnsLookupFunction {
  return async (name) => {
    const absolute = toAbsoluteDnsName(name, identity);
    if (absolute === null) return lookup(name);
    try {
      return await lookup(absolute);
    } catch (error) {
      const addresses = isLocalPodDnsName(name, identity) ? [] : await lookupAlias(name);
      if (addresses.length === 0) throw error;
      return addresses;
    }
  };
}
