import type { SystemNotes } from '../shared/system.ts';

export const NIFI_NOTES: SystemNotes = {
  readiness:
    'A node is ready if it reports `CONNECTED` and is not isolated. It stays ready without a coordinator, because its flows keep running. A node may stop only if every other node is connected and the heartbeats to the coordinator are not overdue.',
  logins: ["The sidecar reads NiFi 2's `/health/cluster` on port 52020, which needs no login."],
  limits: [
    'Connections between the nodes are short-lived, so the sockets show only whether the ports are open.',
    'The sidecar never reports a standalone NiFi as ready.',
    '`--members` must list all nodes. Without `--ask peers`, an isolated node is `degraded` but stays ready.',
    'If `nifi.cluster.protocol.heartbeat.interval` exceeds its default of 5 s, set `heartbeat.everyMs` in [a custom profile](CUSTOM-PROFILES.md).',
    '`rollout` needs the status to see that a node has joined. NiFi 1 has none, so replace one pod with `--only` and `--accept-risk status-unreadable`, and check it first.',
    'The sidecar cannot see queued data or a disconnected node of NiFi 1. It notices a missing coordinator only if at least one sidecar has seen a heartbeat before.',
  ],
};
