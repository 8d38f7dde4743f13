# zookeeper-values.yaml with readiness that depends on the quorum. Read ../READINESS.md first.
# podManagementPolicy cannot be changed on an existing StatefulSet. If the upgrade fails for that reason,
# follow "Parallel sets" on that page.
replicaCount: 3
podManagementPolicy: OrderedReady
podLabels:
  quorum-probe: observed
sidecars:
  - name: quorum-probe
    image: quorum-probe:0.2.0
    ports:
      - name: quorum-probe
        containerPort: 4888
        protocol: TCP
    env:
      - name: POD_NAMESPACE
        valueFrom:
          fieldRef:
            fieldPath: metadata.namespace
      - name: QUORUM_PROBE_POD_NAME
        valueFrom:
          fieldRef:
            fieldPath: metadata.name
      - name: QUORUM_PROBE_POD_IP
        valueFrom:
          fieldRef:
            fieldPath: status.podIPs
      - name: QUORUM_PROBE_PROFILE
        value: zookeeper
      - name: QUORUM_PROBE_SERVICE
        value: zookeeper-headless.$(POD_NAMESPACE)
      - name: QUORUM_PROBE_REPLICAS
        value: "3"
      - name: QUORUM_PROBE_ASK
        value: server,peers
      - name: QUORUM_PROBE_BOOTSTRAP
        value: "false"
    readinessProbe:
      httpGet:
        path: /readyz
        port: quorum-probe
      periodSeconds: 1
      timeoutSeconds: 2
      failureThreshold: 2
    startupProbe:
      tcpSocket:
        port: quorum-probe
      initialDelaySeconds: 2
      periodSeconds: 1
      timeoutSeconds: 5
      failureThreshold: 120
    livenessProbe:
      httpGet:
        path: /livez
        port: quorum-probe
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 6
    resources:
      requests:
        cpu: 50m
        memory: 64Mi
      limits:
        memory: 128Mi
    securityContext:
      runAsNonRoot: true
      runAsUser: 65532
      runAsGroup: 65532
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities:
        drop:
          - ALL
      seccompProfile:
        type: RuntimeDefault
    volumeMounts:
      # This empty mount keeps the service account token out of the probe container.
      # The pod's other containers still get the token.
      - name: quorum-probe-no-token
        mountPath: /var/run/secrets/kubernetes.io/serviceaccount
        readOnly: true
extraVolumes:
  - name: quorum-probe-no-token
    downwardAPI: {}
# The chart's NetworkPolicy opens only the server's ports. Prometheus and the other sidecars need this port too.
# Helm replaces lists, so add your own rules here if you have any.
networkPolicy:
  extraIngress:
    - ports:
        - port: 4888
