/** Moves the role of a primary data server to a replica. Only `rollout` does that, and never the sidecar. */

import { listDataServerPorts } from '../../../agent/evidence/server/stop-requirements.ts';
import { listStatusPorts, type Profile } from '../../../common/model/profile.ts';
import { CLUSTER_FAILOVER } from '../../../systems/redis-cluster/failover/failover.ts';
import { formatClusterFailover } from '../../../systems/redis-cluster/failover/script.ts';
import { SENTINEL_FAILOVER } from '../../../systems/redis-sentinel/failover/failover.ts';
import { formatSentinelFailover } from '../../../systems/redis-sentinel/failover/script.ts';
import type { HandoverProcedure } from '../../../systems/shared/failover.ts';

/** Returns null if the system has no primaries to move. */
export function findHandoverProcedure(
  profile: Profile,
  usesTls: boolean,
): HandoverProcedure | null {
  // A profile lists the plaintext port before the TLS port.
  const [partner, dataServer] = [listStatusPorts(profile), listDataServerPorts(profile)].map(
    (ports) => ports.at(usesTls ? -1 : 0),
  );
  if (partner === undefined) return null;
  const ports = { partner, primary: dataServer ?? partner };
  switch (profile.status?.protocol) {
    case 'redis-cluster':
      return {
        ports,
        ...CLUSTER_FAILOVER,
        scriptPod: 'partner',
        formatScript: formatClusterFailover,
      };
    case 'redis-sentinel':
      return {
        ports,
        ...SENTINEL_FAILOVER,
        scriptPod: 'primary',
        formatScript: formatSentinelFailover,
      };
    default:
      return null;
  }
}
