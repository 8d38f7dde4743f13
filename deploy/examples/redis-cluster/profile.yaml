apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    spec:
      containers:
        - name: quorum-probe
          env:
            - name: QUORUM_PROBE_PROFILE
              value: redis-cluster
            # Only the server knows which nodes are masters, and whether every hash slot is served.
            - name: QUORUM_PROBE_ALSO_ASK
              value: server,envoy
