# Redis and Sentinel use only addresses, and the Service that `serviceName` names does not exist.
# A starting pod asks for the master at the cluster IP of another Service, which it gets from its environment.
apiVersion: v1
kind: Service
metadata: {name: sentinels}
spec:
  selector: {app: redis}
  ports: [{port: 26379}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  master.sh: |
    ask() { timeout 2 redis-cli -h "$SENTINELS_SERVICE_HOST" -p 26379 sentinel get-master-addr-by-name redis 2>/dev/null | head -1; }
    for attempt in 1 2 3; do master=${master:-$(ask)}; done
    until [[ $master || $HOSTNAME == redis-0 ]]; do sleep 1; master=$(ask); done
    master=${master:-$POD_IP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: redis}
spec:
  serviceName: redis
  replicas: 3
  updateStrategy: {type: OnDelete}
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      containers:
        - name: redis
          image: redis:7.0.15
          command:
            - bash
            - -c
            - |
              . /scripts/master.sh; [[ $master == "$POD_IP" ]] || follow="--replicaof $master 6379"
              exec redis-server --dir /data --save '' --protected-mode no $follow
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [redis-cli, -e, ping]}, periodSeconds: 2}
          volumeMounts: [{name: scripts, mountPath: /scripts}, {name: data, mountPath: /data}]
        - name: sentinel
          image: redis:7.0.15
          command:
            - bash
            - -c
            - |
              . /scripts/master.sh
              printf 'sentinel %s\n' "myid $(printf %040d ${HOSTNAME##*-})" \
                "monitor redis $master 6379 2" 'down-after-milliseconds redis 5000' >/data/sentinel.conf
              exec redis-server /data/sentinel.conf --sentinel
          env: [{name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}]
          ports: [{containerPort: 26379}]
          readinessProbe: {exec: {command: [redis-cli, -e, -p, '26379', ping]}, periodSeconds: 2}
          volumeMounts: [{name: scripts, mountPath: /scripts}, {name: data, mountPath: /data}]
      volumes: [{name: scripts, configMap: {name: redis}}, {name: data, emptyDir: {}}]
