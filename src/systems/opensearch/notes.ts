import type { SystemNotes } from '../shared/system.ts';

export const OPENSEARCH_NOTES: SystemNotes = {
  readiness:
    'Readiness and stops work as they do for [Elasticsearch](PROFILES.md#elasticsearch), whose limits also apply.',
  logins: [
    'With security enabled, the sidecar needs TLS and a user with the cluster `monitor` privilege.',
    "`--pod-login` uses the user `admin`, and `OPENSEARCH_INITIAL_ADMIN_PASSWORD` or `OPENSEARCH_PASSWORD`. It takes the PEM files of `plugins.security.ssl.http` or of Bitnami's image. It cannot use the demo certificates, which are in no Secret.",
  ],
  limits: [
    'With the security plugin, the sidecar recognizes a node that has not joined only if the plugin\'s error says "Cluster manager not present", as it does in 3.4.0.',
  ],
};
