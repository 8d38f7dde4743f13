# Add this entry to scrape_configs if you run Prometheus without the Prometheus Operator.
scrape_configs:
  - job_name: quorum-probe
    scrape_interval: 15s
    kubernetes_sd_configs:
      - role: pod
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_container_port_name]
        regex: quorum-probe(-zk|-rd)?
        action: keep
      - source_labels: [__meta_kubernetes_pod_phase]
        regex: Failed|Succeeded
        action: drop
      - source_labels: [__meta_kubernetes_namespace]
        target_label: namespace
      - source_labels: [__meta_kubernetes_pod_name]
        target_label: pod
      # The ensemble is named after the pod's controller, such as a StatefulSet.
      - source_labels: [__meta_kubernetes_pod_controller_name]
        target_label: ensemble
      # These controller kinds do not identify an ensemble, so the label is removed.
      - source_labels: [__meta_kubernetes_pod_controller_kind]
        regex: ReplicaSet|DaemonSet|Job|Node
        target_label: ensemble
      # A pod label overrides the name, for ensembles that span several StatefulSets or none.
      - source_labels: [__meta_kubernetes_pod_label_quorum_probe_ensemble]
        regex: (.+)
        target_label: ensemble
      # A second probe in the pod watches a second ensemble: `nifi` and `nifi/zookeeper`.
      - source_labels: [ensemble, __meta_kubernetes_pod_container_name]
        regex: (.+);quorum-probe-(.+)
        replacement: $1/$2
        target_label: ensemble
