import type { Severity } from '../problems/severity.ts';
import { formatRole } from './vocabulary.ts';

/**
 * A change in the member's state, such as its role or readiness. Changes appear in the log, the
 * events API and the status page.
 */
export interface Transition {
  /** When the change was seen, ISO 8601. */
  readonly at: string;
  readonly kind: 'role' | 'ready' | 'verdict' | 'finding' | 'mesh' | 'stopping';
  readonly from: string;
  readonly to: string;
  /** How long the previous value lasted, or null if quorum-probe did not see it begin. */
  readonly lastedMs: number | null;
  readonly detail: string;
  /** The new severity of a finding. It is set only if an active finding changes its severity. */
  readonly severity?: Severity;
}

/**
 * Returns true if a state change is worth showing to the user. The only exception is the initial
 * discovery that the pod has no service mesh.
 */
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
