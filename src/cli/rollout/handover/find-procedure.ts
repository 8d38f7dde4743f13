/** Moves the role of a primary data server to a replica. Only `rollout` does that, and never the sidecar. */

import { listDataServerPorts } from '../../../collectors/server/stop-requirements.ts';
import { listStatusPorts, type Profile } from '../../../model/profile.ts';
import type { HandoverProcedure } from './procedure.ts';
import { moveClusterMaster, moveSentinelMaster } from './redis/failover.ts';
import { formatClusterFailover, formatSentinelFailover } from './redis/script.ts';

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
        run: moveClusterMaster,
        scriptPod: 'partner',
        formatScript: formatClusterFailover,
      };
    case 'redis-sentinel':
      return {
        ports,
        run: moveSentinelMaster,
        scriptPod: 'primary',
        formatScript: formatSentinelFailover,
      };
    default:
      return null;
  }
}
