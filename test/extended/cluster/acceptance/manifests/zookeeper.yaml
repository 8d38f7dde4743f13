# Three members, shaped like Bitnami's chart, which sets no password and checks readiness with ruok.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: tcp-client, port: 2181}, {name: tcp-follower, port: 2888}, {name: tcp-election, port: 3888}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: db}
data:
  zoo.cfg: |
    tickTime=2000
    initLimit=10
    syncLimit=5
    dataDir=/data
    clientPort=2181
    admin.enableServer=false
    4lw.commands.whitelist=srvr, mntr, ruok
    # DNS can still have the previous address of a replaced pod, to which the server cannot bind.
    electionPortBindRetry=0
    server.1=db-0.db-headless:2888:3888
    server.2=db-1.db-headless:2888:3888
    server.3=db-2.db-headless:2888:3888
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db-headless
  replicas: 3
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 1001, fsGroup: 1001}
      containers:
        - name: zookeeper
          image: zookeeper:3.9
          command: [bash, -c, 'echo $((${HOSTNAME##*-} + 1)) >/data/myid; exec zkServer.sh start-foreground']
          ports: [{name: client, containerPort: 2181}, {name: follower, containerPort: 2888}, {name: election, containerPort: 3888}]
          readinessProbe:
            exec: {command: [bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2181; printf ruok >&3; grep imok <&3']}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts: [{name: data, mountPath: /data}, {name: config, mountPath: /conf}]
      volumes: [{name: config, configMap: {name: db}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
