import type { Address } from './socket.ts';

/** The latest DNS result for a member's name. Times are from the sidecar's monotonic clock. */
export type DnsAnswer =
  | { readonly kind: 'published'; readonly addresses: readonly Address[]; readonly atMs: number }
  /** The name has no address (ENOTFOUND). `addresses` holds the last known addresses. */
  | {
      readonly kind: 'unpublished';
      readonly addresses: readonly Address[];
      readonly atMs: number;
      readonly sinceMs: number;
      /**
       * When DNS began to return NXDOMAIN for the name, or `null`. The sidecar tracks this time
       * only for pods of its own StatefulSet, and only while the quorum or a voting member is
       * missing.
       */
      readonly deniedSinceMs: number | null;
    }
  /** The lookup failed for another reason, so the name may or may not exist. */
  | {
      readonly kind: 'failed';
      readonly addresses: readonly Address[];
      readonly atMs: number;
      readonly reason: string;
      /** True if the previous lookup of the name failed too, or if the resolver has repeated its query in vain. */
      readonly isRepeated?: boolean;
    };

/** The resolvers of glibc and musl repeat a lost query within five seconds (resolv.conf(5)). */
export const DNS_RETRY_MS = 6_000;

/**
 * Returns true if DNS itself fails, given the latest results for all other members' names. Neither a lost
 * query nor the NXDOMAIN for a replaced pod makes every lookup fail twice in a row.
 */
export function isDnsOutage(answers: readonly (DnsAnswer | null | undefined)[]): boolean {
  return (
    answers.length > 0 && answers.every((answer) => answer?.kind === 'failed' && answer.isRepeated)
  );
}

/** The latest DNS results, by member name. A name without an entry has not been looked up yet. */
export type DnsAnswers = ReadonlyMap<string, DnsAnswer>;

/**
 * The parts of the pod's DNS name, as the kubelet writes it to /etc/hosts. `service` is the
 * StatefulSet's `serviceName`. A Service with that name does not necessarily exist.
 */
export type PodIdentity =
  | {
      readonly kind: 'known';
      readonly pod: string;
      readonly service: string;
      readonly namespace: string;
      /** The cluster's domain, such as `cluster.local`. */
      readonly domain: string;
    }
  /**
   * /etc/hosts has no FQDN for the pod. This happens outside Kubernetes, with `hostNetwork`, and in
   * pods without a subdomain.
   */
  | { readonly kind: 'unknown' };

export const UNKNOWN_POD: PodIdentity = { kind: 'unknown' };

/** Returns the FQDN of the pod's Service, such as `zk.default.svc.cluster.local`. */
export function formatServiceName({
  service,
  namespace,
  domain,
}: Extract<PodIdentity, { kind: 'known' }>): string {
  return `${service}.${namespace}.svc.${domain}`;
}

/** Returns the pod's FQDN, such as `zk-0.zk.default.svc.cluster.local`, or `null` if it is unknown. */
export function formatPodFqdn(identity: PodIdentity): string | null {
  return identity.kind === 'unknown' ? null : `${identity.pod}.${formatServiceName(identity)}`;
}

/** Returns true if a short or qualified Service name refers to the Service that publishes this pod. */
export function isLocalPodService(service: string, identity: PodIdentity): boolean {
  return identity.kind === 'known' && startsWithLabels(formatServiceName(identity), service);
}

/**
 * Converts an in-cluster DNS name to an FQDN with a trailing dot. Returns `null` for other names.
 * The FQDN keeps cluster DNS from forwarding the query to an upstream resolver, which may never
 * respond.
 */
export function toAbsoluteDnsName(name: string, identity: PodIdentity): string | null {
  if (identity.kind === 'unknown' || name.endsWith('.')) return null;
  const [pod = '', ...rest] = name.toLowerCase().split('.');
  const own = formatServiceName(identity);
  if (rest.length > 0 && startsWithLabels(own, rest.join('.'))) return `${pod}.${own}.`;
  if (name.toLowerCase().endsWith(`.svc.${identity.domain}`)) return `${name}.`;
  return rest.length > 1 && rest.at(-1) === 'svc' ? `${name}.${identity.domain}.` : null;
}

/** Returns the absolute name if `name` is another pod of this StatefulSet, and `null` otherwise. */
export function toSiblingPodName(name: string, identity: PodIdentity): string | null {
  const absolute = name.endsWith('.') ? name.toLowerCase() : toAbsoluteDnsName(name, identity);
  if (absolute === null || isLocalPodDnsName(name, identity)) return null;
  const own = stripOrdinal(`${formatPodFqdn(identity)}.`);
  return own !== null && own === stripOrdinal(absolute) ? absolute : null;
}

/** Returns the absolute name of a pod that exists if this pod's StatefulSet has more than one. */
export function getNeighborPodName(identity: PodIdentity): string | null {
  const [, set, ordinal, service] =
    /^([^.]+)-(\d+)\.(.+)$/.exec(formatPodFqdn(identity) ?? '') ?? [];
  return set === undefined ? null : `${set}-${Math.abs(Number(ordinal) - 1)}.${service}.`;
}

/** Removes the StatefulSet ordinal from a pod's FQDN. Returns `null` if the name has no ordinal. */
function stripOrdinal(fullName: string): string | null {
  const [, set, service] = /^([^.]+)-\d+\.(.+)$/.exec(fullName) ?? [];
  return set === undefined ? null : `${set}.${service}`;
}

/** Returns true if `name` is this pod's name, qualified at least with its Service. */
export function isLocalPodDnsName(name: string, identity: PodIdentity): boolean {
  const full = formatPodFqdn(identity);
  if (full === null) return false;
  const bare = name.replace(/\.$/, '').toLowerCase();
  return bare.includes('.') && startsWithLabels(full, bare);
}

/**
 * Returns true if the DNS name `whole` starts with the labels in `part`. For example, `zk.prod.svc`
 * starts with `zk.prod` but not with `zk.pro`.
 */
function startsWithLabels(whole: string, part: string): boolean {
  const bare = part.replace(/\.$/, '').toLowerCase();
  return bare.length > 0 && (whole === bare || whole.startsWith(`${bare}.`));
}

/** Returns true if a host is an IP address and not a name. */
export function isAddress(host: string): boolean {
  return /^[\d.]+$|:/.test(host);
}
