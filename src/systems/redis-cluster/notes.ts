import { REDIS_LIMITS, REDIS_POD_LOGIN_NOTE } from '../shared/redis/notes.ts';
import type { SystemNotes } from '../shared/system.ts';

export const REDIS_CLUSTER_NOTES: SystemNotes = {
  readiness:
    "A node of Redis or Valkey is ready if the cluster's state is `ok` and the node has loaded or copied its data. Nodes stop one at a time, and not while another node is syncing or failing. A majority of the masters must remain, and the node must not be the last working copy of a replicated shard.",
  logins: [
    '**If the server has a password, give the sidecar a login,** which is that password or a user with `+cluster|info +cluster|nodes +info +ping`. Without it, the sidecar cannot tell masters from replicas. It then reports no margin, and the state is unknown while any node is missing, which pages after a minute. `/readyz` follows the connections.',
    REDIS_POD_LOGIN_NOTE,
  ],
  limits: [
    "A master [must give up its role before it stops](OPERATIONS.md#redis-masters), unless it saves its data. Without `appendonly`, only `CONFIG GET` shows that. `+config|get` also reveals the passwords, so prefer `rollout --failover` to granting it. Only `rollout` checks that the data is on a persistent volume, and nothing checks that the last snapshot fits into the pod's grace period.",
    'The stop of a master without a replica is never called safe. The sidecar does not protect writes that a replica has not received yet.',
    'A new Redis Cluster does not serve until you run `redis-cli --cluster create`. The gate lets all pods start, but the job that creates the cluster must not wait for them to be ready.',
    'A replica with `cluster-replica-no-failover yes` does not cover its master. Use `rollout --failover`, or run `CLUSTER FAILOVER` on it before the master stops.',
    'With `cluster-announce-client-ipv4` or `-ipv6`, Valkey lists addresses that the cluster bus does not use. Readiness then needs `--members` or `--ensemble-size`. `--ask peers`, `diagnose` and `rollout` still use the listed addresses, and may be unable to confirm those nodes.',
    'If a majority of the masters fails, the other nodes become unready at once, although Redis keeps serving their slots until it detects the failure after `cluster-node-timeout`.',
    'A stop waits while the node answers `BUSY`, or if its reply to `CLUSTER NODES` is denied or exceeds 256 KiB.',
    ...REDIS_LIMITS,
  ],
};
