import { REDIS_LIMITS, REDIS_POD_LOGIN_NOTE } from '../shared/redis/notes.ts';
import type { SystemNotes } from '../shared/system.ts';

export const REDIS_SENTINEL_NOTES: SystemNotes = {
  readiness:
    'A Sentinel of Redis or Valkey counts as a voter only while it could help with a failover. If it names a dead or different master while another Sentinel has a working one, it is not ready. No pod stops while the master is down or being failed over, and [`rollout`](OPERATIONS.md#redis-masters) waits for each replica to sync. The hold delays the stop of the master, and of the other pods while a replica is not in sync.',
  logins: [
    'The sidecar needs the password, or a user who may run `SENTINEL MASTERS`, `SENTINEL CKQUORUM`, `SENTINEL REPLICAS`, `INFO` and `PING`. Without the login, it cannot tell the master from a replica, so the state is unknown while any Redis server is missing.',
    'It uses the same login and TLS settings for a Redis server in the same pod. If Sentinel and Redis have different passwords, create one ACL user on both and name that user.',
    REDIS_POD_LOGIN_NOTE,
  ],
  limits: [
    'The sidecar queries only the servers in its own pod. If the Sentinels run in pods of their own, nothing pages for a master that rejects writes or connections, or for a second master.',
    '`rollout` assumes that the pods of a StatefulSet replicate one master. It takes a Redis server that it cannot read for a broken replica if another pod runs a master with a synced replica. If the pods run several masters, check the role of such a pod before the rollout.',
    "If Redis does not listen on 6379, set `--ports redis=PORT`. The sidecar otherwise holds each stop, and `rollout` refuses. `inject` sets that option if the pod's Redis container declares the port.",
    'The stop of a replica is not called safe if all other replicas have `replica-priority 0`.',
    "If a Sentinel remembers more than 64 replicas, the stop of its pod's replica is held, and `rollout` refuses. [Make the Sentinels forget former members](RUNBOOK.md#former-voters), which also removes the replicas of replaced pods.",
    'A Sentinel that has lost its quorum is unready, although it may still name a working master.',
    'A Sentinel in TILT mode stays ready and gets a warning, but no stop relies on its vote.',
    'Behind a mesh proxy or NAT, each Redis server [needs `replica-announce-ip`](RUNBOOK.md#no-failover-candidate).',
    ...REDIS_LIMITS,
  ],
};
