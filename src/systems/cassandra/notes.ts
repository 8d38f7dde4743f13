import type { SystemNotes } from '../shared/system.ts';

export const CASSANDRA_NOTES: SystemNotes = {
  readiness:
    "A node is ready if it accepts connections and receives the heartbeats of at least one peer, or if it is the first node. Cassandra has no majority, so a stop is safe only if the node's gossip table shows that every other node of the ring is up, and that none joins, leaves or moves. That includes nodes outside the StatefulSet, and a node whose pod was removed without `nodetool decommission` or `removenode`. Each of your keyspaces must also have at least two replicas.",
  logins: [
    "With authentication, the sidecar needs a role with `SELECT` on `system_views.gossip_info`, and with access to the node's datacenter from the sidecar's address, which is usually 127.0.0.1. With `MutualTlsAuthenticator`, the client certificate is the login.",
    "Raise the replication factor of `system_auth`, because one dead node can otherwise prevent the login. The sidecar holds the node's stop while the status is unreadable.",
    "`--pod-login` uses `CASSANDRA_USER` or the user `cassandra`, `CASSANDRA_PASSWORD`, and the PEM files of Bitnami's chart.",
  ],
  limits: [
    'The sidecar cannot see pending hints and repairs, the consistency level of your clients, or whether enough replicas of one key are up. Failed nodes therefore cause only a warning, even if writes fail.',
    'It sees a network partition between just two nodes only among the configured members, so check `nodetool status` on the other racks before a rollout.',
    'Remove a decommissioned node from `--members` within three days. Cassandra then forgets its departure, and the entry would hold stops.',
    "After a scale-down to one node, that node can stay unready for up to five minutes. It needs the members' names or addresses, and no restart meanwhile, to become ready.",
    'Releases before 4.1 have no gossip table. If the configured members work, the sidecar releases a stop as `unconfirmed` and does not call it safe, so check `nodetool status` first.',
  ],
};
