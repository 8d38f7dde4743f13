apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  # This is long enough for Prometheus to see the full ensemble between two pods of a rollout.
  minReadySeconds: 20
  template:
    spec:
      initContainers:
        - name: quorum-probe
          env:
            # Querying the server detects a member that is connected but not serving. Querying the
            # peers detects a network partition before a rollout replaces the next pod.
            # Envoy is queried only if the pod has an Istio proxy, and reveals faults in the mesh.
            - name: QUORUM_PROBE_ASK
              value: server,peers,envoy
            # The headless Service must have publishNotReadyAddresses: true. A name without an address
            # then means that the pod does not exist.
            - name: QUORUM_PROBE_BOOTSTRAP
              value: "false"
          readinessProbe:
            httpGet:
              path: /readyz
              port: quorum-probe
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 2
