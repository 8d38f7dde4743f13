import type { SystemNotes } from '../shared/system.ts';

export const HAZELCAST_NOTES: SystemNotes = {
  readiness:
    'Hazelcast has no majority, so a working member may stop only while all others work. A single member is ready, and a member that has lost all its peers is not.',
  logins: ['The sidecar sends no request to the server, so it needs no login.'],
  limits: [
    'Without a member list, a member that has lost all its peers stays ready and is degraded. Clients and peers use the same port, so beside clients the sidecar then notices only the loss of the peers that its server has dialed, and only until another host connects.',
    "After a scale-down to one member, that member can stay unready for up to five minutes. It needs the members' names or addresses, and no restart meanwhile, to become ready.",
  ],
};
