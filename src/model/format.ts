import { groupBy } from './collections.ts';
import { formatRole } from './vocabulary.ts';

/** What an error says, whatever was thrown. */
export function getErrorMessage(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

/** A duration for people, in at most two units. */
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

/** The name that a member bears in drawings and sentences. */
export type NameShortener = (name: string) => string;

/**
 * Names without what they have in common: `zk-0` for `zk-0.zk.prod.svc` where no other member has that first label.
 * A member that is configured by its address is called by its pod, where its own probe names one that no other has.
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

/** A host's first label; an address, or what is no host name, as it is. */
export function getFirstDnsLabel(name: string): string {
  const [first = name, ...more] = name.split('.');
  return more.length > 0 && /[a-z]/i.test(first) && /^[a-z0-9.-]+$/i.test(name) ? first : name;
}

/** One change of what the agent says about its member, for the log, the events API and the page. */
export interface Transition {
  /** When the change was seen, ISO 8601. */
  readonly at: string;
  readonly kind: 'role' | 'ready' | 'verdict' | 'finding' | 'mesh' | 'stopping';
  readonly from: string;
  readonly to: string;
  /** How long `from` had held, in milliseconds; `null` where its beginning was not seen. */
  readonly lastedMs: number | null;
  readonly detail: string;
}

/** Whether people are told: that a pod has no mesh is no news when the probe begins to look. */
export function isNotableTransition({ kind, from, to }: Transition): boolean {
  return !(kind === 'mesh' && from.startsWith('unknown/') && to.startsWith('none/'));
}

/** A value of a transition as people say it. */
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
