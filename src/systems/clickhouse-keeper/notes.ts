import type { SystemNotes } from '../shared/system.ts';

export const CLICKHOUSE_KEEPER_NOTES: SystemNotes = {
  readiness:
    'A member is ready if it is connected to a quorum and its server reports that it serves.',
  logins: ['The sidecar needs no login.'],
  limits: [
    'The profile has never run against real servers, so `inject` refuses the gate.',
    "The sidecar does not compare the members' data.",
  ],
};
