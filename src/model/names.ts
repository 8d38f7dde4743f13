import type { Address } from './socket.ts';

/** What the resolver last said of a member's name. Times are of the agent's steady clock. */
export type DnsAnswer =
  | { readonly kind: 'published'; readonly addresses: readonly Address[]; readonly atMs: number }
  /** ENOTFOUND: the name has no address. The addresses it had before are kept. */
  | {
      readonly kind: 'unpublished';
      readonly addresses: readonly Address[];
      readonly atMs: number;
      readonly sinceMs: number;
      /**
       * Since when DNS itself has said that there is no such name, of either family; `null` where it said anything
       * else, or was not asked. It is asked of the pods of this one's StatefulSet, while this member waits.
       */
      readonly deniedSinceMs: number | null;
    }
  /** Any other failure: says nothing of the name. */
  | {
      readonly kind: 'failed';
      readonly addresses: readonly Address[];
      readonly atMs: number;
      readonly reason: string;
    };

/** Answers by member name; a name without an entry has not been looked up yet. */
export type DnsAnswers = ReadonlyMap<string, DnsAnswer>;

/**
 * Who the kubelet says this pod is, in the line that it writes into the pod's /etc/hosts. A StatefulSet
 * gives its `serviceName` to its pods as their subdomain, so the line names the service under which DNS
 * publishes them, whether or not a Service of that name exists.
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
  /** Pods on the host's network and pods without a subdomain have no such line; other places neither. */
  | { readonly kind: 'unknown' };

export const UNKNOWN_POD: PodIdentity = { kind: 'unknown' };

/** The name that the cluster's DNS has for the pod's service, such as `zk.default.svc.cluster.local`. */
function formatServiceName({
  service,
  namespace,
  domain,
}: Extract<PodIdentity, { kind: 'known' }>) {
  return `${service}.${namespace}.svc.${domain}`;
}

/** The pod's full name, such as `zk-0.zk.default.svc.cluster.local`; `null` where it is not known. */
export function formatPodFqdn(identity: PodIdentity): string | null {
  return identity.kind === 'unknown' ? null : `${identity.pod}.${formatServiceName(identity)}`;
}

/** Whether a service, alone or with its namespace and domain, is the one that publishes this pod. */
export function isOwnService(service: string, identity: PodIdentity): boolean {
  return identity.kind === 'known' && startsWithLabels(formatServiceName(identity), service);
}

/**
 * A name of the pod's own service, or of any service that is written with `svc`, as the absolute name
 * that the cluster's DNS answers by itself, with the root's dot; `null` for every other name. Relative
 * names are also asked of the DNS outside of the cluster, which may not answer where nobody is there.
 */
export function toAbsoluteName(name: string, identity: PodIdentity): string | null {
  if (identity.kind === 'unknown' || name.endsWith('.')) return null;
  const [pod = '', ...rest] = name.toLowerCase().split('.');
  const own = formatServiceName(identity);
  if (rest.length > 0 && startsWithLabels(own, rest.join('.'))) return `${pod}.${own}.`;
  if (name.toLowerCase().endsWith(`.svc.${identity.domain}`)) return `${name}.`;
  return rest.length > 1 && rest.at(-1) === 'svc' ? `${name}.${identity.domain}.` : null;
}

/** The absolute name of another pod of this one's StatefulSet; `null` for every other name. */
export function toSiblingPodName(name: string, identity: PodIdentity): string | null {
  const absolute = toAbsoluteName(name, identity);
  if (absolute === null || isOwnName(name, identity)) return null;
  const own = stripOrdinal(`${formatPodFqdn(identity)}.`);
  return own !== null && own === stripOrdinal(absolute) ? absolute : null;
}

/** A pod's full name without the ordinal that its StatefulSet gave it; `null` for other pods. */
function stripOrdinal(fullName: string): string | null {
  const [, set, service] = /^([^.]+)-\d+\.(.+)$/.exec(fullName) ?? [];
  return set === undefined ? null : `${set}.${service}`;
}

/** Whether a name is one of this pod's own, in any spelling that names the pod and its service. */
export function isOwnName(name: string, identity: PodIdentity): boolean {
  const full = formatPodFqdn(identity);
  if (full === null) return false;
  const bare = name.replace(/\.$/, '').toLowerCase();
  return bare.includes('.') && startsWithLabels(full, bare);
}

/** Whether `whole` begins with the labels of `part`, and says no more than `part` leaves out. */
function startsWithLabels(whole: string, part: string): boolean {
  const bare = part.replace(/\.$/, '').toLowerCase();
  return bare.length > 0 && (whole === bare || whole.startsWith(`${bare}.`));
}
