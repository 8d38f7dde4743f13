/** Moves the role of a primary data server to a replica. Only `rollout` does that, and never the sidecar. */

import { listDataServerPorts } from '../../../collectors/server/stop-requirements.ts';
import { listStatusPorts, type Profile } from '../../../model/profile.ts';
import type { HandoverProcedure } from './procedure.ts';
import { CLUSTER_FAILOVER } from './redis/cluster-failover.ts';
import { formatClusterFailover } from './redis/cluster-script.ts';
import { SENTINEL_FAILOVER } from './redis/sentinel-failover.ts';
import { formatSentinelFailover } from './redis/sentinel-script.ts';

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
