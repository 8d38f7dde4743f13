apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      # The grace period covers 60 s for the preStop hook and 30 s for the server to stop.
      terminationGracePeriodSeconds: 90
      initContainers:
        - name: quorum-probe
          env:
            # Querying the server detects a member that is connected but not serving. Querying the
            # peers detects a network partition before a rollout replaces the next pod.
            # Envoy is queried only if the pod has an Istio proxy, and reveals faults in the mesh.
            - name: QUORUM_PROBE_ASK
              value: server,peers,envoy
