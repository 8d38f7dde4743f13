import { memoizeLast } from '../util/pure/collections.ts';
import { isPeerPort, type PortSpec, type Profile } from './profile.ts';

/**
 * Returns the profile for servers that report that they form no quorum, for example because they
 * keep their data in an external store. Such servers need no connections with each other.
 */
export const removeQuorumFromProfile = memoizeLast(
  (profile: Profile): Profile => ({
    ...profile,
    quorum: { kind: 'none' },
    ports: profile.ports.map(
      (spec): PortSpec =>
        isPeerPort(spec)
          ? { ...spec, listens: 'optional', links: { kind: 'clients' }, heartbeat: null }
          : spec,
    ),
  }),
);
