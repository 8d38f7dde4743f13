# Scrapes the probe under STRICT mTLS through Istio's metrics merging. Istio's agent fetches the
# probe's metrics inside the pod and serves them on port 15020, which bypasses the proxy.
# Merge this into your StatefulSet manually, and use podmonitor.yaml from this folder.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    metadata:
      annotations:
        # The agent merges only one port. If these annotations already name another exporter's port,
        # use prometheus.istio.io/scrape-targets: "7000:/metrics,4888:/metrics" (Istio 1.31 and
        # newer) or scrape-exclude-port.yaml.
        prometheus.io/scrape: "true"
        prometheus.io/port: "4888"
        prometheus.io/path: /metrics
