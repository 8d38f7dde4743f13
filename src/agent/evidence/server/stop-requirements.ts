import { listOptionalDataPorts, type Profile } from '../../../common/model/profile.ts';
import type { StopRequirements } from '../../../common/model/stop-checks.ts';
import { canShowStopRisk } from '../../../systems/shared/profile.ts';

/** States what a stop depends on, by what the profile's status protocol can show. */
export function getStopRequirements(profile: Profile): StopRequirements {
  const { status, dataCheck } = profile;
  const protocol = status?.protocol;
  const hasDataServer = dataCheck === 'status' && listDataServerPorts(profile).length > 0;
  const http = status?.protocol === 'http' ? status : undefined;
  const hasShardPrimaries = dataCheck === 'status' && protocol === 'redis-cluster';
  return {
    needsStatus: status !== undefined,
    needsOwnStatus: canShowStopRisk(status),
    needsSameData: protocol === 'zookeeper',
    needsLogProgress: protocol === 'zookeeper',
    dataCheck: hasDataServer ? 'data-server' : dataCheck,
    needsRedundancy:
      http?.shards !== undefined || protocol === 'cassandra' || protocol === 'redis-cluster',
    // The start scripts of charts make a restarted Redis server a master or a replica by what the
    // sentinels say, so persistence alone does not make its stop safe.
    handover: hasDataServer ? 'always' : hasShardPrimaries ? 'unless-persistent' : 'never',
    rejoinsWithoutVote: http?.members?.rejoinsWithoutVote === true,
  };
}

/** Lists the ports of a second server in the pod, which the status protocol asks about its replication. */
export function listDataServerPorts(profile: Profile): number[] {
  return profile.status?.protocol === 'redis-sentinel' ? listOptionalDataPorts(profile) : [];
}
