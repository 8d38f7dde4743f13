import type { Profile } from '../../model/profile.ts';
import type { StopRequirements } from '../../model/stop-checks.ts';

/** States what a stop depends on, by what the profile's status protocol can show. */
export function getStopRequirements({ status }: Profile): StopRequirements {
  const protocol = status?.protocol;
  return {
    needsStatus: status !== undefined,
    needsOwnStatus:
      status?.protocol === 'http'
        ? status.rules.some(({ stopRisk }) => stopRisk !== undefined)
        : protocol === 'cassandra' || protocol === 'redis-cluster' || protocol === 'redis-sentinel',
    needsSameData: protocol === 'zookeeper',
  };
}
