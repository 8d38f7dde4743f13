import type { SystemNotes } from '../shared/system.ts';

export const NATS_NOTES: SystemNotes = {
  readiness:
    'A server is ready if it is connected to a majority and its status shows no fault. A server whose JetStream has shut down, as it does on a full disk, is not ready.',
  logins: ['The status request needs the monitoring port, 8222, and no login.'],
  limits: [
    'Each stream has its own quorum, which the sidecar does not check.',
    'Without JetStream, idle servers exchange data only every ten seconds, so `silent-peer` can appear for half a minute after a burst of traffic.',
  ],
};
