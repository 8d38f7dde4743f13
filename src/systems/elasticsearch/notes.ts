import type { SystemNotes } from '../shared/system.ts';

export const ELASTICSEARCH_NOTES: SystemNotes = {
  readiness:
    'A node is ready if it is connected to the cluster and knows an elected master. It may stop if the remaining master-eligible nodes are a majority and no shard is initializing, relocating or delayed. A shard without an assigned replica is unavailable while its node restarts, so a stop is safe only if the cluster is green and every index has a replica.',
  logins: [
    'With security enabled, the sidecar needs TLS and a user with the cluster `monitor` privilege. [Define that user in the file realm](RUNBOOK.md#server-login-rejected), or a node that has not joined can be ready.',
    "`--pod-login` uses the user `elastic` or ECK's probe user, and `ELASTIC_PASSWORD`, `ELASTICSEARCH_PASSWORD` or `PROBE_PASSWORD_PATH`. It takes the PEM files of `xpack.security.http.ssl`, of ECK or of Bitnami's image.",
    "Elastic's chart generates a new password at every upgrade, so set its value `secret.password` to the current password first.",
  ],
  limits: [
    'Without `--ask peers`, an isolated node other than the master stays ready for much longer.',
    'An index that is red or was blocked by hand pages even if nobody uses it.',
    'Keep the `--timeout` of `rollout` above both the duration of a shard recovery and `index.unassigned.node_left.delayed_timeout`.',
    'Do not set `cluster.routing.allocation.enable` to `primaries` or `none` for a rollout. The replicas would stay unassigned, and `rollout` [waits until the health is as good as before](RUNBOOK.md#data-copy-missing).',
    '`rollout` counts the pods of a StatefulSet of data nodes as voters, so it refuses one or two such pods with `too-few-voters`. It still waits for the shards if you accept that risk.',
    'The list of the indices must fit into 256 KiB, which is about 3,000 indices if their names have 60 characters.',
    'A stop accounts for voting exclusions only if they leave a single voter. The hold does not keep two data nodes in `--observers` from stopping at the same moment.',
  ],
};
