# A scrape job for sidecars outside Kubernetes. The rules need only the labels `ensemble` and `pod`.
scrape_configs:
  - job_name: quorum-probe
    scrape_interval: 15s
    static_configs:
      # Add one such entry for each ensemble.
      - targets: [zookeeper-1:4888, zookeeper-2:4888, zookeeper-3:4888]
        labels:
          ensemble: zookeeper
    relabel_configs:
      # Alerts and dashboards call a member a pod. Here, its name is the target's host.
      - source_labels: [__address__]
        regex: (.+):\d+
        target_label: pod
