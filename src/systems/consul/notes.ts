import type { SystemNotes } from '../shared/system.ts';

export const CONSUL_NOTES: SystemNotes = {
  readiness:
    'A server is ready if it is connected to a quorum and knows a leader. `rollout` waits until a replaced server votes again.',
  logins: ['With ACLs, the sidecar needs a token with `operator:read` to read the voter list.'],
  limits: [
    'A new or returning server serves before autopilot gives it a vote. `/stop-allowed` accounts for that only if the sidecar may read the voter list.',
    'If the voter list cannot be read, no stop is safe, and `rollout` [refuses](RUNBOOK.md#status-unreadable).',
  ],
};
