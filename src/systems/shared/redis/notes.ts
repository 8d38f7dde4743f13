export const REDIS_POD_LOGIN_NOTE =
  "`--pod-login` uses the user `default`, and `requirepass`, `REDIS_PASSWORD`, `VALKEY_PASSWORD` or `AUTH`. It takes `tls-ca-cert-file` and `tls-cert-file`, or Bitnami's variables.";

export const REDIS_LIMITS = [
  'A replica may not stop if `min-replicas-to-write` needs it. Without `CONFIG GET`, the sidecar sees that this setting is in use, and assumes that its value is 1.',
  'The sidecar cannot see `CLIENT PAUSE`, so nothing pages while that command stops the writes.',
];
