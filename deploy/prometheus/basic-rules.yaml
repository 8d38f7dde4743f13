# Three rules that need only the scrape job. Load either this file or rules.yaml, whose alerts also name the cause.
#
# EnsembleRejectsWrites is a page: no member is in a quorum and accepts clients, writes are blocked, or all
# sidecars have failed or vanished. Without kube-state-metrics, silence it for an hour before you remove an
# ensemble. The other two rules are tickets.
groups:
  - name: quorum-probe
    rules:
      - alert: EnsembleRejectsWrites
        expr: |
          count by (namespace, ensemble) (up{job="quorum-probe"})
            unless count by (namespace, ensemble) (quorum_probe_in_quorum == 1 unless ignoring (code, severity)
              quorum_probe_finding{code=~"server-rejects-connections|client-port-loopback|primary-lost",severity!="info"} == 1)
          or count by (namespace, ensemble) (quorum_probe_writes_blocked == 1)
          # All pods have vanished, and kube-state-metrics shows no removal.
          or count by (namespace, ensemble) (last_over_time(up{job="quorum-probe"}[1h]))
            unless on (namespace, ensemble) (up{job="quorum-probe"} or label_replace(
              last_over_time(kube_statefulset_replicas[2h]) unless on (namespace, statefulset)
                (kube_statefulset_replicas > 0 and kube_statefulset_status_replicas_ready == 0),
              "ensemble", "$1", "statefulset", "(.+)"))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No sidecar confirms that {{ $labels.ensemble }} accepts writes. Check that the pods and their sidecars run, and read /healthz on port 4888.'
      - alert: EnsembleLacksMember
        expr: |
          count by (namespace, ensemble) (quorum_probe_in_quorum == 1) < max by (namespace, ensemble) (quorum_probe_voters)
          or count by (namespace, ensemble) (quorum_probe_in_quorum != 1 or up{job="quorum-probe"} == 0 or quorum_probe_finding{code="peer-missing"} == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A member of {{ $labels.ensemble }} is missing or out of the quorum. /healthz?verbose on port 4888 shows what each sidecar sees.'
      - alert: EnsembleUnobserved
        expr: count by (namespace, ensemble) (quorum_probe_finding{code="server-login-rejected"} == 1) or absent(up{job="quorum-probe"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ with $labels.ensemble }}The sidecars of {{ . }} need a valid login{{ else }}Prometheus finds no sidecar{{ end }}, so an outage can go unnoticed.'
