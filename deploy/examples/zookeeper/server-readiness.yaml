# Adds the gate's readinessProbe to the server's container, so that a restarted server is unready at
# once. The probe's container alone would stay ready until two checks have failed.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: zookeeper
spec:
  template:
    spec:
      containers:
        - name: zookeeper
          readinessProbe:
            httpGet:
              path: /readyz
              # The port must be a number, because a port name is resolved only within the same
              # container.
              port: 4888
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 2
