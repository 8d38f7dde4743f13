# Adds the sidecar to Bitnami's zookeeper chart 13, and makes readiness depend on the quorum. Read
# ../OPERATIONS.md first.
#
# The chart has no value for minReadySeconds, which gives the sidecars time to detect a fault before
# the next pod is replaced. Set it with a patch, which restarts nothing and which later upgrades keep.
#
# For a new release:
#   helm install zookeeper CHART --values YOUR_VALUES --values zookeeper-gate-values.yaml
#   kubectl patch statefulset zookeeper --type=merge -p '{"spec":{"minReadySeconds":20}}'
#
# An existing release has the chart's default podManagementPolicy, Parallel, and that field is
# immutable. Recreate the StatefulSet while its pods keep running, and then add the gate. CHART must
# be the installed version, so that the first upgrade replaces no pod:
#   quorum-probe diagnose statefulset/zookeeper   # all voters must be in the quorum
#   kubectl delete statefulset zookeeper --cascade=orphan
#   helm upgrade zookeeper CHART --reuse-values --set podManagementPolicy=OrderedReady
#   kubectl patch statefulset zookeeper --type=merge -p '{"spec":{"minReadySeconds":20}}'
#   helm upgrade zookeeper CHART --values YOUR_VALUES --values zookeeper-gate-values.yaml
#   kubectl rollout status statefulset/zookeeper
#
# Copy this file and edit it before you use it:
# - Set the sidecar's image.
# - Set replicaCount and QUORUM_PROBE_REPLICAS to the number of members. On an existing release, keep
#   the present number, because a change by more than one voter can cause a split brain.
# - Set QUORUM_PROBE_SERVICE to the release's headless Service, which must publish unready pods.
# - Helm replaces lists, so add your own sidecars and extraVolumes if you have any.
#
# Limits of the chart:
# - If you set networkPolicy.allowExternalEgress to false, allow egress to port 4888 between the
#   members in a separate NetworkPolicy. The chart fails to render networkPolicy.extraEgress.
# - Bitnami has not published the chart's images since 2025-09-29. Frozen copies are in bitnamilegacy.
#   These values were tested with chart 13.8.8, but not with Bitnami's image.

# This replaces the chart's readinessProbe on the server's container, which runs only every ten seconds.
# If your values have a customReadinessProbe, remove one of the two, because Helm would merge them.
customReadinessProbe:
  httpGet:
    path: /readyz
    port: 4888
  periodSeconds: 1
  timeoutSeconds: 2
  failureThreshold: 2
replicaCount: 3
podManagementPolicy: OrderedReady
podLabels:
  quorum-probe: observed
sidecars:
  - name: quorum-probe
    image: quorum-probe:0.12.0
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
        value: server,peers,envoy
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
