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
