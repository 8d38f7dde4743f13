module quorum-probe.test/state-metrics

go 1.27.0

require k8s.io/kube-state-metrics/v2 v2.21.0
