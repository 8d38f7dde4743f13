# Three masters and three replicas, shaped like Bitnami's redis-cluster chart. Without appendonly, the volume has only nodes.conf.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: tcp-redis, port: 6379}, {name: tcp-redis-bus, port: 16379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db-headless
  replicas: 6
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 1001, fsGroup: 1001}
      containers:
        - name: redis
          image: redis:7.0.15
          command:
            - bash
            - -c
            - >
              exec redis-server --dir /data --cluster-enabled yes --save '' --appendonly yes --rdb-del-sync-files yes
              --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD"
          env:
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: tcp-redis, containerPort: 6379}, {name: tcp-redis-bus, containerPort: 16379}]
          readinessProbe: # PING, and the cluster's state until it has been ok once
            exec: {command: [bash, -c, '[[ $(redis-cli ping) == PONG ]] && [[ -f /tmp/ok || $(redis-cli cluster info) == *state:ok* ]] && : >/tmp/ok']}
            initialDelaySeconds: 5
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 5
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
