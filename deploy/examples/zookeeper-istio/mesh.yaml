apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  template:
    metadata:
      labels:
        sidecar.istio.io/inject: "true"
      annotations:
        # ZooKeeper must not connect to its peers before the proxy is running.
        proxy.istio.io/config: |
          holdApplicationUntilProxyStarts: true
        # Port 4888 bypasses the mesh, so that Prometheus and the other members' probes can reach it
        # without mTLS. Add any ports that you already exclude to this list.
        traffic.sidecar.istio.io/excludeInboundPorts: "4888"
