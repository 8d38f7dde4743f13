# This filter shortens elections from 20 to 60 s to about one second. A follower connects to port
# 2888 of its new leader a few milliseconds before the leader listens. Without a mesh, the
# connection is refused and ZooKeeper retries at once. In a mesh, the leader's proxy accepts the
# connection and then closes it. The follower starts a new election while the leader waits for it
# (initLimit). The filter makes the proxy retry for 5 s instead. It needs both settings, because 50
# attempts without a backoff would fail immediately.
#
# `backoff_options` needs Istio 1.26 or newer (Envoy 1.34). For an older version, remove this file
# from the kustomization. Applying the filter to a running ensemble causes one short election after
# 45 s, when the proxies close the port's old connections.
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata:
  name: zookeeper
  labels:
    app.kubernetes.io/name: zookeeper
spec:
  workloadSelector:
    labels:
      app.kubernetes.io/name: zookeeper
  configPatches:
    - applyTo: NETWORK_FILTER
      match:
        context: SIDECAR_INBOUND
        listener:
          filterChain:
            destinationPort: 2888
            filter:
              name: envoy.filters.network.tcp_proxy
      patch:
        operation: MERGE
        value:
          typed_config:
            "@type": type.googleapis.com/envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy
            max_connect_attempts: 50
            backoff_options:
              base_interval: 0.1s
              max_interval: 0.2s
