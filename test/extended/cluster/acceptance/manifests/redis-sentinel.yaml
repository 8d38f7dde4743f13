# Redis and Sentinel in the same pods, shaped like Bitnami's redis chart. Like the chart's, the preStop hook
# pauses the master's writers and fails over.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: tcp-redis, port: 6379}, {name: tcp-sentinel, port: 26379}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: db}
data:
  common.sh: |
    export REDISCLI_AUTH=$REDIS_PASSWORD
    domain=db-headless.$NAMESPACE.svc.cluster.local self=$HOSTNAME.$domain
    find_master() { master=
      for i in 0 1 2; do
        [[ $master || db-$i == "$HOSTNAME" ]] || master=$(timeout 2 redis-cli -h db-$i.$domain -p 26379 sentinel get-master-addr-by-name mymaster 2>/dev/null | head -1)
      done
      master=${master:-db-0.$domain}
    }
    find_master
  prestop.sh: |
    . /scripts/common.sh; [[ $master == "$self" ]] || exit 0
    [[ $1 == redis ]] && redis-cli client pause 22000 write && redis-cli -p 26379 sentinel failover mymaster
    while [[ $master == "$self" ]] && ((SECONDS < 20)); do sleep 1; find_master; done
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db-headless
  replicas: 3
  updateStrategy: {type: RollingUpdate}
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
            - |
              . /scripts/common.sh; [[ $master == "$self" ]] || follow="--replicaof $master 6379"
              exec redis-server --dir /data --save '' --appendonly yes --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" --replica-announce-ip $self $follow
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: redis, containerPort: 6379}]
          lifecycle: {preStop: {exec: {command: [bash, /scripts/prestop.sh, redis]}}}
          readinessProbe: {exec: {command: [sh, -c, 'redis-cli -e -a "$REDIS_PASSWORD" ping']}, initialDelaySeconds: 20, periodSeconds: 5, failureThreshold: 5}
          volumeMounts: [{name: scripts, mountPath: /scripts}, {name: data, mountPath: /data}]
        - name: sentinel
          image: redis:7.0.15
          command:
            - bash
            - -c
            - |
              . /scripts/common.sh
              printf 'sentinel %s\n' "myid $(printf %040d ${HOSTNAME##*-})" 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $self" \
                "monitor mymaster $master 6379 2" "auth-pass mymaster $REDIS_PASSWORD" 'down-after-milliseconds mymaster 60000' >/data/sentinel.conf
              exec redis-server /data/sentinel.conf --sentinel --requirepass "$REDIS_PASSWORD"
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: redis-sentinel, containerPort: 26379}]
          lifecycle: {preStop: {exec: {command: [bash, /scripts/prestop.sh, sentinel]}}}
          readinessProbe: {exec: {command: [sh, -c, 'redis-cli -e -a "$REDIS_PASSWORD" -p 26379 ping']}, initialDelaySeconds: 20, periodSeconds: 5, failureThreshold: 6}
          volumeMounts: [{name: scripts, mountPath: /scripts}, {name: data, mountPath: /data}]
      volumes: [{name: scripts, configMap: {name: db}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
