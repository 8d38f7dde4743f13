# A custom profile for the Redis server that the Sentinels monitor. Redis replication has no quorum.
# The pod's other probe watches the Sentinels' quorum.
name: redis
title: Redis
ports:
  - role: client
    ports: [6379]
    listens: every-member
    links: { kind: clients }
    defaultBind: loopback
    title: client port
    mayBeIdleCut: true
quorum:
  kind: none
advice:
  listenEverywhere: bind * -::* in redis.conf, with a password or protected-mode no
  memberList: replicaof in redis.conf, which the sentinels rewrite
  keepalive: null
ready: the client port is open
