# The options that later releases have added, and those that conflict with config.yaml.
profile: etcd
replicas: 3
service: db-headless.data
first-ordinal: 1
pod-name: db-1
pod-management-policy: Parallel
server-uid: 1001
ask: [server]
also-ask: [envoy]
server-status-port: 2381
envoy-admin: 15001
listen-health: 4890
runbook-url: https://runbooks.example.com/quorum
socket-source: proc
