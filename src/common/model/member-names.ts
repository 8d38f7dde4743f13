/** Returns a member's short name for messages and diagrams. */
export type NameShortener = (name: string) => string;

/**
 * Creates a function that shortens `zk-0.zk.prod.svc` to `zk-0` if the short name is unique. A
 * member that is configured by IP address gets the pod name that its sidecar reports.
 */
export function createNameShortener(
  members: readonly { readonly name: string; readonly pod?: string | null }[],
): NameShortener {
  const isAddress = /^[\d.]+$|:/;
  const full = new Map(
    members.map(({ name, pod }) => [name, isAddress.test(name) ? (pod ?? name) : name]),
  );
  const byLabel = Map.groupBy(full.values(), getFirstDnsLabel);
  return (name) => {
    const short = getFirstDnsLabel(full.get(name) ?? name);
    return (byLabel.get(short)?.length ?? 0) > 1 ? name : short;
  };
}

/** Orders member names naturally, so that `zk-9` precedes `zk-10`. */
export function compareNames(a: string, b: string): number {
  const padNumbers = (name: string): string =>
    name.replace(/\d+/g, (digits) => digits.padStart(10, '0'));
  const [first, second] = [padNumbers(a), padNumbers(b)];
  return Number(first > second) - Number(first < second);
}

/** Returns the first label of a host name. IP addresses and other strings are returned unchanged. */
export function getFirstDnsLabel(name: string): string {
  const [first = name, ...more] = name.split('.');
  return more.length > 0 && /[a-z]/i.test(first) && /^[a-z0-9.-]+$/i.test(name) ? first : name;
}

/** Returns the text before the first dot. Unlike `getFirstDnsLabel`, it also cuts an IP address. */
export function stripDomain(name: string): string {
  return name.split('.')[0] ?? name;
}
