# Three members, shaped like Bitnami's chart. The scenario enables the root password, as the chart's start script does.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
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
        - name: etcd
          image: quay.io/coreos/etcd:v3.4.23
          command: [etcd]
          env:
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_DATA_DIR, value: /data/etcd}
            - {name: ETCD_LISTEN_CLIENT_URLS, value: 'http://0.0.0.0:2379'}
            - {name: ETCD_LISTEN_PEER_URLS, value: 'http://0.0.0.0:2380'}
            - {name: ETCD_ADVERTISE_CLIENT_URLS, value: 'http://$(ETCD_NAME).db-headless:2379'}
            - {name: ETCD_INITIAL_ADVERTISE_PEER_URLS, value: 'http://$(ETCD_NAME).db-headless:2380'}
            - {name: ETCD_INITIAL_CLUSTER, value: 'db-0=http://db-0.db-headless:2380,db-1=http://db-1.db-headless:2380,db-2=http://db-2.db-headless:2380'}
            - {name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          readinessProbe: # the chart's initial delay is longer
            httpGet: {path: /health, port: client}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 5
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
