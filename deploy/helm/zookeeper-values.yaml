# Adds the sidecar to Bitnami's zookeeper chart 13. The sidecar only monitors the member;
# zookeeper-gate-values.yaml also makes readiness depend on the quorum. For a chart that accepts
# additional containers as `extraContainers:`, use extra-containers-values.yaml.
#
# The chart's defaults are Parallel and RollingUpdate, with which an update can lose the quorum. These
# values set OnDelete, so Helm replaces no pod. Run both commands for this and for every later change:
#   helm upgrade --install zookeeper CHART --values YOUR_VALUES --values zookeeper-values.yaml
#   quorum-probe rollout statefulset/zookeeper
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

# The null removes the chart's default `rollingUpdate: {}`, which the API server rejects with OnDelete.
updateStrategy:
  type: OnDelete
  rollingUpdate: null
replicaCount: 3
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
