import { groupBy } from './collections.ts';
import { formatRole } from './vocabulary.ts';

export function getErrorMessage(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** Formats a duration with at most two units, such as "2 min 5 s". */
export function formatDuration(ms: number): string {
  const seconds = ms / 1000;
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 10) return `${minutes} min ${Math.floor(seconds % 60)} s`;
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} days`;
}

/** Returns a member's short name for messages and diagrams. */
export type NameShortener = (name: string) => string;

/**
 * Shortens `zk-0.zk.prod.svc` to `zk-0` if the short name is unique. A member that is configured by address gets
 * the pod name that its probe reports.
 */
export function createNameShortener(
  members: readonly { readonly name: string; readonly pod?: string | null }[],
): NameShortener {
  const isAddress = /^[\d.]+$|:/;
  const full = new Map(
    members.map(({ name, pod }) => [name, isAddress.test(name) ? (pod ?? name) : name]),
  );
  const byLabel = groupBy(full.values(), getFirstDnsLabel);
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

/** A change in the report, as shown in the log, the events API and the status page. */
export interface Transition {
  /** When the change was seen, ISO 8601. */
  readonly at: string;
  readonly kind: 'role' | 'ready' | 'verdict' | 'finding' | 'mesh' | 'stopping';
  readonly from: string;
  readonly to: string;
  /** How long the previous value lasted, or null if the probe did not see it begin. */
  readonly lastedMs: number | null;
  readonly detail: string;
}

/** Returns false for the first scan's discovery that the pod has no mesh, which is not worth showing. */
export function isNotableTransition({ kind, from, to }: Transition): boolean {
  return !(kind === 'mesh' && from.startsWith('unknown/') && to.startsWith('none/'));
}

export function formatTransitionValue(kind: Transition['kind'], value: string): string {
  switch (kind) {
    case 'role':
      return formatRole(value);
    case 'ready':
      return value.replace('-', ' ');
    case 'mesh': {
      const [mesh = '', inbound = ''] = value.split('/');
      if (mesh === 'none' || mesh === 'unknown') return mesh;
      return inbound === 'unknown' ? mesh : `${mesh} (inbound ${inbound})`;
    }
    default:
      return value;
  }
}
