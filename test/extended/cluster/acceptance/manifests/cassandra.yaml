# Three nodes with a login, shaped like Bitnami's chart.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: intra, port: 7000}, {name: tls, port: 7001}, {name: jmx, port: 7199}, {name: cql, port: 9042}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db-headless
  replicas: 3
  podManagementPolicy: OrderedReady
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      containers:
        - name: cassandra
          image: cassandra:5.0.6
          command:
            - bash
            - -c
            - |
              printf '%s\n' 'cluster_name: db' 'partitioner: org.apache.cassandra.dht.Murmur3Partitioner' 'endpoint_snitch: SimpleSnitch' 'num_tokens: 1' \
                "initial_token: $(((${HOSTNAME##*-} - 1) * 6148914691236517205))" 'auto_bootstrap: false' 'commitlog_sync: periodic' 'commitlog_sync_period: 10000ms' \
                "listen_address: $POD_IP" 'rpc_address: 0.0.0.0' "broadcast_rpc_address: $POD_IP" 'authenticator: PasswordAuthenticator' 'authorizer: CassandraAuthorizer' \
                "seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: '$CASSANDRA_SEEDS'}]}]" >/tmp/cassandra.yaml
              exec java -Xmx384m @/opt/cassandra/options -Dcassandra.config=file:///tmp/cassandra.yaml -Dcassandra.storagedir=/data \
                -Dcassandra.jmx.local.port=7199 -Dcassandra-foreground=yes org.apache.cassandra.service.CassandraDaemon
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: CASSANDRA_SEEDS, value: 'db-0.db-headless,db-1.db-headless'}
            - {name: CASSANDRA_USER, value: cassandra}
            - {name: CASSANDRA_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
            - {name: CLASSPATH, value: /opt/cassandra/lib/*}
            - {name: NODETOOL, value: java -Xmx64m @/opt/cassandra/options org.apache.cassandra.tools.NodeTool -h 127.0.0.1}
          ports: [{name: intra, containerPort: 7000}, {name: cql, containerPort: 9042}]
          lifecycle: {preStop: {exec: {command: [bash, -c, '$NODETOOL drain']}}}
          readinessProbe: # a long period, because each check starts a JVM
            exec: {command: [bash, -c, '$NODETOOL status | grep "^UN  *$POD_IP "']}
            initialDelaySeconds: 30
            periodSeconds: 20
            timeoutSeconds: 30
            failureThreshold: 5
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
