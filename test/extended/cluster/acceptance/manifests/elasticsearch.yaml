# Three nodes with TLS and a login, shaped like Elastic's chart.
apiVersion: v1
kind: Service
metadata: {name: db-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db}
  ports: [{name: http, port: 9200}, {name: transport, port: 9300}]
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
      securityContext: {runAsUser: 1000, fsGroup: 1000}
      terminationGracePeriodSeconds: 120
      containers:
        - name: elasticsearch
          image: elasticsearch:9.5.3
          command:
            - bash
            - -c
            - |
              mkdir -p /tmp/es/config; cd /tmp/es/config; ln -sfn /opt/elasticsearch/modules ../modules
              for f in /certs/* /opt/elasticsearch/users*; do sed 's/^admin:/elastic:/; s/:admin$/:elastic/' $f >${f##*/}; done
              { env | sed -n 's/^\([a-z]*\.[a-z_.]*\)=/\1: /p'
                printf "xpack.security.transport.ssl.%s\n" 'key: tls.key' 'certificate: tls.crt' 'certificate_authorities: ca.crt' 'verification_mode: certificate'
              } >elasticsearch.yml
              exec java -Xms384m -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp '/opt/elasticsearch:/opt/elasticsearch/lib/*' SecuredNode /tmp/es
          env:
            - {name: node.name, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: cluster.initial_master_nodes, value: 'db-0,db-1,db-2'}
            - {name: discovery.seed_hosts, value: db-headless}
            - {name: network.host, value: 0.0.0.0}
            - {name: path.data, value: /data}
            - {name: cluster.routing.allocation.disk.threshold_enabled, value: 'false'}
            - {name: xpack.security.enabled, value: 'true'}
            - {name: xpack.security.http.ssl.enabled, value: 'true'}
            - {name: xpack.security.http.ssl.key, value: /certs/tls.key}
            - {name: xpack.security.http.ssl.certificate, value: /certs/tls.crt}
            - {name: xpack.security.http.ssl.certificate_authorities, value: /certs/ca.crt}
            - {name: xpack.security.authc.reserved_realm.enabled, value: 'false'} # this image has its superuser in the file realm
            - {name: xpack.security.transport.ssl.enabled, value: 'true'}
            - {name: ELASTIC_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: password}}}
          ports: [{name: http, containerPort: 9200}, {name: transport, containerPort: 9300}]
          readinessProbe: # green once, and afterwards any response
            exec:
              command:
                - bash
                - -c
                - 'path=_nodes/_local/http; [[ -f /tmp/ok ]] || path="_cluster/health?wait_for_status=green&timeout=1s"; curl -fsk -u "elastic:$ELASTIC_PASSWORD" "https://127.0.0.1:9200/$path" && : >/tmp/ok'
            initialDelaySeconds: 10
            periodSeconds: 10
            successThreshold: 3
            timeoutSeconds: 5
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}, {name: certs, mountPath: /certs}]
      volumes: [{name: tmp, emptyDir: {}}, {name: certs, secret: {secretName: db-certs}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
