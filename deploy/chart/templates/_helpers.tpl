{{- define "quorum-probe.name" -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{- define "quorum-probe.labels" -}}
app.kubernetes.io/name: quorum-probe
app.kubernetes.io/instance: {{ .Release.Name }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/*
Returns one of the chart's files with the runbook's URL in place of the placeholder. Without a URL, the links are
removed: a line of the rules, or an object of a dashboard. Copies of earlier values files have the placeholder itself.
*/}}
{{- define "quorum-probe.withRunbook" -}}
{{- $placeholder := "https://quorum-probe.example.com/RUNBOOK.md" -}}
{{- $url := .root.Values.rules.runbookUrl | default $placeholder -}}
{{- $text := .root.Files.Get .file -}}
{{- if ne $url $placeholder -}}
{{- $text | replace $placeholder $url -}}
{{- else -}}
{{- $links := printf `\n *runbook_url: .*|,?\s*\{[^{}]*"url": "%s[^"]*"[^{}]*\}` (regexQuoteMeta $placeholder) -}}
{{- regexReplaceAll $links $text "" -}}
{{- end -}}
{{- end -}}
