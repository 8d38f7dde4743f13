import { formatRole } from './vocabulary.ts';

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
