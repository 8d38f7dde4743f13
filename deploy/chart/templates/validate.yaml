{{- /* An upgrade would delete the policy, and Prometheus could lose its access to the sidecars without notice. */}}
{{- if (.Values.networkPolicy).enabled }}
{{- fail "networkPolicy.enabled is true, but the chart no longer creates a NetworkPolicy. First run `quorum-probe inject --prometheus-namespace NAMESPACE` on the manifests of each ensemble, with its usual options and with its NetworkPolicies in the input, and apply the result. Then upgrade the chart with `--set networkPolicy.enabled=false`." }}
{{- end }}
