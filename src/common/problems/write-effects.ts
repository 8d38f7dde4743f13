/**
 * States what a fault means for the clients' writes. `findings.ts` gives an effect to every finding, and
 * `SERVER_REFUSALS` to every refusal of a server. `agent/report/blocked-writes.ts` applies them.
 */
import type { OutageReason } from './outage-reasons.ts';

export type WriteEffect =
  | { readonly fails: 'never' }
  | {
      /**
       * - `always`: no other member would accept the writes instead.
       * - `on-writer`: the writes fail if the member is the only writer of its ensemble or shard.
       * - `on-all-members`: the writes fail if every member has the fault or does not work.
       */
      readonly fails: 'always' | 'on-writer' | 'on-all-members';
      readonly reason: OutageReason;
    };

/** The fault alone does not make writes fail. If it leads to an outage, another finding or `quorum_probe_quorum_lost` reports that. */
export const WRITES_CONTINUE = { fails: 'never' } as const satisfies WriteEffect;

export const REFUSAL_CODES = [
  'memory-full',
  'save-failed',
  'replicas-missing',
  'loading',
  'primary-down',
  'database-full',
  'disk-watermark',
  'cluster-read-only',
  'data-unavailable',
  'shard-unavailable',
  'writes-refused',
  'no-new-indices',
  'primary-refuses-connections',
  'member-refuses-connections',
] as const;
export type RefusalCode = (typeof REFUSAL_CODES)[number];

export const SERVER_REFUSALS: Readonly<Record<RefusalCode, WriteEffect>> = {
  'memory-full': { fails: 'on-writer', reason: 'memory-full' },
  'save-failed': { fails: 'on-writer', reason: 'save-failed' },
  'replicas-missing': { fails: 'on-writer', reason: 'replicas-missing' },
  loading: { fails: 'on-writer', reason: 'no-primary' },
  'primary-down': { fails: 'always', reason: 'no-primary' },
  'database-full': { fails: 'always', reason: 'database-full' },
  'disk-watermark': { fails: 'always', reason: 'disk-watermark' },
  'cluster-read-only': { fails: 'always', reason: 'cluster-read-only' },
  'data-unavailable': { fails: 'always', reason: 'data-unavailable' },
  'shard-unavailable': { fails: 'always', reason: 'shard-unavailable' },
  'writes-refused': { fails: 'always', reason: 'writes-refused' },
  // The existing indices still accept writes.
  'no-new-indices': WRITES_CONTINUE,
  'primary-refuses-connections': { fails: 'on-writer', reason: 'connections-refused' },
  'member-refuses-connections': { fails: 'on-all-members', reason: 'connections-refused' },
};
