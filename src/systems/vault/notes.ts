import type { SystemNotes } from '../shared/system.ts';

export const VAULT_NOTES: SystemNotes = {
  readiness: 'A server is ready if it is unsealed, is connected to a quorum and knows a leader.',
  logins: [
    'To read the voter list, the sidecar needs a token with `read` on `sys/storage/raft/configuration`.',
    '`--pod-login` uses `VAULT_CACERT` and `tls_cert_file`, and finds no token.',
  ],
  limits: [
    'A new or returning server serves before autopilot gives it a vote. `/stop-allowed` accounts for that only if the sidecar may read the voter list.',
    "Without integrated (Raft) storage, Vault and OpenBao [have no quorum](RUNBOOK.md#quorum-not-used), even if `ha_storage` is Raft. Their charts' HA mode uses Consul storage by default.",
    'Before Vault 1.19, a listener with `redact_addresses` makes a standby look as if it had no leader. Give the sidecar another listener with `--server-status-port`.',
    'A sealed or uninitialized server is not ready, so a gated rollout waits until you unseal each pod.',
  ],
};
