apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: quorum-probe
  labels:
    app.kubernetes.io/name: quorum-probe
spec:
  namespaceSelector:
    any: true
  selector:
    matchLabels:
      quorum-probe: observed
  podMetricsEndpoints:
    - port: quorum-probe
      interval: 15s
      relabelings: &labels
        - targetLabel: job
          replacement: quorum-probe
        # The ensemble is named after the pod's controller, such as a StatefulSet.
        - sourceLabels:
            - __meta_kubernetes_pod_controller_name
          targetLabel: ensemble
        # These controller kinds do not identify an ensemble, so the label is removed.
        - sourceLabels:
            - __meta_kubernetes_pod_controller_kind
          regex: ReplicaSet|DaemonSet|Job|Node
          targetLabel: ensemble
        # A pod label overrides the name, for ensembles that span several StatefulSets or none.
        - sourceLabels:
            - __meta_kubernetes_pod_label_quorum_probe_ensemble
          regex: (.+)
          targetLabel: ensemble
        # A second probe in the pod watches a second ensemble: `nifi` and `nifi/zookeeper`.
        - sourceLabels:
            - ensemble
            - __meta_kubernetes_pod_container_name
          regex: (.+);quorum-probe-(.+)
          replacement: $1/$2
          targetLabel: ensemble
    - port: quorum-probe-zk
      interval: 15s
      relabelings: *labels
    - port: quorum-probe-rd
      interval: 15s
      relabelings: *labels
