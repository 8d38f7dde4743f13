# Redis and Sentinel run in the same pods, without persistence and without a preStop hook.
# rdb-key-save-delay makes the sync of 1,000 keys take about 10 s, as a large data set would.
apiVersion: v1
kind: Service
metadata: {name: redis}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: redis}
  ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: redis}
data:
  master.sh: |
    domain=redis.$NAMESPACE.svc.cluster.local self=$HOSTNAME.$domain master=
    for i in 0 1 2; do
      [[ $master || redis-$i == "$HOSTNAME" ]] || master=$(timeout 2 redis-cli -h redis-$i.$domain -p 26379 sentinel get-master-addr-by-name main 2>/dev/null | head -1)
    done
    master=${master:-redis-0.$domain}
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
              . /scripts/master.sh; [[ $master == "$self" ]] || follow="--replicaof $master 6379"
              exec redis-server --dir /data --save '' --protected-mode no --replica-announce-ip $self --rdb-key-save-delay 10000 $follow
          env: [{name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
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
              printf 'sentinel %s\n' "myid $(printf %040d ${HOSTNAME##*-})" 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $self" \
                "monitor main $master 6379 2" 'down-after-milliseconds main 5000' >/data/sentinel.conf
              exec redis-server /data/sentinel.conf --sentinel
          env: [{name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
          ports: [{containerPort: 26379}]
          readinessProbe: {exec: {command: [redis-cli, -e, -p, '26379', ping]}, periodSeconds: 2}
          volumeMounts: [{name: scripts, mountPath: /scripts}, {name: data, mountPath: /data}]
      volumes: [{name: scripts, configMap: {name: redis}}, {name: data, emptyDir: {}}]
