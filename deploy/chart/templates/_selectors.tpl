{{/* Prints "true" if the label selector matches the labels. */}}
{{- define "quorum-probe.matches" -}}
{{- $isMatch := true -}}
{{- range $key, $value := .selector.matchLabels -}}
{{- $isMatch = and $isMatch (hasKey $.labels $key) (eq (get $.labels $key) $value) -}}
{{- end -}}
{{- range .selector.matchExpressions -}}
{{- $exists := hasKey $.labels .key -}}
{{- $isIn := and $exists (has (get $.labels .key) (.values | default list)) -}}
{{- $results := dict "In" $isIn "NotIn" (not $isIn) "Exists" $exists "DoesNotExist" (not $exists) -}}
{{- $isMatch = and $isMatch (get $results .operator) -}}
{{- end -}}
{{- if $isMatch }}true{{ end -}}
{{- end -}}

{{/*
Prints the labels of the PodMonitor or the PrometheusRule. A Prometheus silently ignores an object that its selectors do
not match, so labels that the user has not set come from the first Prometheus that can select the object. `helm template`
finds no Prometheus, because it does not contact the cluster.
*/}}
{{- define "quorum-probe.selectedLabels" -}}
{{- $own := include "quorum-probe.labels" .root | fromYaml -}}
{{- $given := (get .root.Values .value).labels | default dict -}}
{{- $namespace := .root.Release.Namespace -}}
{{- $servers := list -}}
{{- if and (not $given) (.root.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/Prometheus") -}}
{{- $servers = (lookup "monitoring.coreos.com/v1" "Prometheus" "" "").items | default list -}}
{{- end -}}
{{- $candidates := list -}}
{{- range $servers -}}
{{- $selector := get .spec (print $.selector "Selector") -}}
{{- $namespaces := get .spec (print $.selector "NamespaceSelector") -}}
{{- /* Without a namespace selector, a Prometheus reads only its own namespace. */ -}}
{{- $readsNamespace := eq .metadata.namespace $namespace -}}
{{- if kindIs "map" $namespaces -}}
{{- $labels := dict "kubernetes.io/metadata.name" $namespace -}}
{{- if $namespaces }}{{ $labels = dig "metadata" "labels" $labels (lookup "v1" "Namespace" "" $namespace) }}{{ end -}}
{{- $readsNamespace = include "quorum-probe.matches" (dict "selector" $namespaces "labels" $labels) -}}
{{- end -}}
{{- if and $readsNamespace (kindIs "map" $selector) -}}
{{- $labels := merge (dict) ($selector.matchLabels | default dict) -}}
{{- range $selector.matchExpressions -}}
{{- if eq .operator "In" }}{{ $_ := set $labels .key (first .values) }}{{ end -}}
{{- if eq .operator "Exists" }}{{ $labels = merge $labels $own (dict .key "true") }}{{ end -}}
{{- end -}}
{{- $labels = merge $labels $own -}}
{{- if include "quorum-probe.matches" (dict "selector" $selector "labels" $labels) }}{{ $candidates = append $candidates $labels }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and $servers (not $candidates) -}}
{{- fail (printf "no Prometheus would read this release, because none has a %sSelector and a %sNamespaceSelector that can match it in the namespace %s; install it in a namespace that your Prometheus reads, or set %s.labels if another program reads it" .selector .selector $namespace .value) -}}
{{- end -}}
{{- first $candidates | default (merge (dict) $given $own) | toYaml -}}
{{- end -}}
