import type { SystemNotes } from '../shared/system.ts';

export const ETCD_NOTES: SystemNotes = {
  readiness:
    'A member is ready if it is connected to a majority and its `/health` endpoint reports no failure other than a full database.',
  logins: [
    "With authentication enabled, as in Bitnami's chart, the sidecar needs a login. In most releases, a user without roles is enough.",
    "etcd 3.6.0 to 3.6.11 give the status only to the root role, and 3.5.28 and 3.6.9 give the member list only to that role. Bitnami's chart ships 3.6.4. Upgrade to 3.5.29 or 3.6.12, because the root role can also change all data. Until then, `server-login-rejected` remains for an ordinary user, and `rollout` may not know the leader.",
    "With `--client-cert-auth`, the sidecar needs a client certificate. If authentication is also enabled, the certificate must have no common name, because etcd's HTTP gateway rejects it otherwise.",
    'You can instead point `--server-status-port` at the plaintext metrics port, which serves `/health` but has no member list.',
    '`--pod-login` uses the user `root`, `ETCD_ROOT_PASSWORD`, `ETCDCTL_CACERT` and `ETCD_CERT_FILE`.',
  ],
  limits: [
    'Without a valid login, readiness still follows `/health`, but the leader and the voters are unknown.',
  ],
};
