/** The remedies for the outage reasons that belong to one system, as reports print them and as the runbook shows them. */

import type { OutageReason } from '../../common/problems/outage-reasons.ts';
import { fillInRemedy } from '../../common/problems/remedy.ts';
import { GUIDES } from './recovery-guides.ts';

export const SYSTEM_OUTAGE_REMEDIES = {
  'memory-full':
    "To get memory for new writes, raise `maxmemory` if the container's memory limit leaves room. Otherwise the application must reduce its data.",
  'save-failed':
    'To let the master save again, free space on the volume or correct its permissions.',
  'replicas-missing': 'To satisfy `min-replicas-to-write`, start or repair the replicas.',
  'database-full': `Save a snapshot, because freeing space discards the history of the keys. Then follow etcd's procedure for the space quota (${GUIDES.etcdSpaceQuota}). If the data still needs the space, raise \`--quota-backend-bytes\`.`,
  'disk-watermark':
    'Free disk space or enlarge the volumes (`GET /_cat/allocation`), and the indices become writable by themselves.',
  'cluster-read-only': 'Remove a `cluster.blocks` setting through `/_cluster/settings`.',
} satisfies Partial<Record<OutageReason, string>>;

export function formatOutageRemedies(
  ...reasons: readonly (keyof typeof SYSTEM_OUTAGE_REMEDIES)[]
): string {
  return reasons.map((reason) => fillInRemedy(SYSTEM_OUTAGE_REMEDIES[reason])).join(' ');
}
