import type { SystemNotes } from '../shared/system.ts';

export const KAFKA_KRAFT_NOTES: SystemNotes = {
  readiness:
    'A controller is ready if it is in the KRaft quorum and has caught up with the leader. In combined mode, a lagging controller also makes the broker in the same pod unready.',
  logins: [
    'The status request needs Kafka and a `metadata.version` of 3.7 or later, and it does not support SASL.',
    "With ACLs, the sidecar needs `Alter` and `Describe` on the cluster, although its requests change nothing. The `Alter` permission also allows changes to ACLs, so protect the sidecar's certificate as you protect the controller's.",
    'Do not configure TLS for a plaintext listener. Kafka reads the handshake as a request of 369 MB, and allocates that memory if `socket.request.max.bytes` allows it.',
  ],
  limits: [
    "**`rollout` and the hold do not wait for Kafka's partitions.** If the pods run brokers, replace one at a time with `rollout --only POD --accept-risk data-copy-missing`, and check that `kafka-topics.sh --describe --under-replicated-partitions` prints nothing before the next.",
    'Without the status, a controller that is catching up looks healthy, and a follower can be shown as the leader for a while after a network partition.',
    'List the controllers that only observe in `--observers`. Only the leader reports the voters, and a sidecar counts the configured voters until it has received that list.',
    "The sidecar cannot see a voter's lag if the voter's host is a wildcard or `localhost`, or if several controllers share that host.",
  ],
};
