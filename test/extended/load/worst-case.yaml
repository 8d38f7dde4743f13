# Part of the sidecar's configuration for the worst-case load test.
profile: zookeeper
settle: 1s
log-level: error
