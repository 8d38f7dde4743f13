# Scrapes the merged metrics of Istio's agent, for use with scrape-through-mesh.yaml. It replaces
# ../prometheus/podmonitor.yaml.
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
      path: /stats/prometheus
      interval: 15s
      relabelings:
        # The probe's port selects one target per pod, whose address is then changed to the agent's
        # port.
        - sourceLabels:
            - __address__
          regex: (.+):\d+
          replacement: $1:15020
          targetLabel: __address__
        - targetLabel: job
          replacement: quorum-probe
        # The ensemble is named after the pods' owner: a StatefulSet, or an operator's pod set.
        - sourceLabels:
            - __meta_kubernetes_pod_controller_name
          targetLabel: ensemble
        # These kinds of owner do not represent an ensemble, so the label is removed again.
        - sourceLabels:
            - __meta_kubernetes_pod_controller_kind
          regex: ReplicaSet|DaemonSet|Job|Node
          targetLabel: ensemble
        # A pod label overrides the name, for ensembles that span several StatefulSets or have none.
        - sourceLabels:
            - __meta_kubernetes_pod_label_quorum_probe_ensemble
          regex: (.+)
          targetLabel: ensemble
      metricRelabelings:
        # The agent also serves the proxy's metrics and its own, which begin with istio_agent_.
        - sourceLabels:
            - __name__
          regex: (quorum_probe|process|nodejs)_.+
          action: keep
