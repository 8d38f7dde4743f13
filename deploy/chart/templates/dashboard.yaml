{{- with .Values.dashboard }}
{{- if .enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorum-probe.name" $ }}-dashboard
  labels:
    {{- include "quorum-probe.labels" $ | nindent 4 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  {{- range $key, $file := dict "quorum-probe.json" "dashboard" "quorum-probe-fleet.json" "fleet" }}
  {{ $key }}: |
    {{- include "quorum-probe.withRunbook" (dict "root" $ "file" (printf "files/%s.json" $file)) | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
