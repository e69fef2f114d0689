{{- /* The label by which services, policies and the operator find the node's pod. */ -}}
{{- define "starling.selector" -}}
app.kubernetes.io/name: {{ .Release.Name }}
{{- end }}

{{- define "starling.labels" -}}
{{ include "starling.selector" . }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* Probes speak as the node does. */ -}}
{{- define "starling.scheme" -}}
{{- if (.Values.site.tls | default dict).certificate }}HTTPS{{ else }}HTTP{{ end }}
{{- end }}

{{- /* The node's configuration, with the claim that this release makes. */ -}}
{{- define "starling.site" -}}
{{- $site := deepCopy .Values.site }}
{{- if .Values.sessions.enabled }}
{{- $_ := set $site.executor.kubernetes "claim" (printf "%s-sessions" .Release.Name) }}
{{- with include "starling.shared" . }}
{{- $claim := dict "claim" (printf "%s-shared" $.Release.Name) "directory" . }}
{{- $_ := set $site.executor.kubernetes "dataClaims" (append ($site.executor.kubernetes.dataClaims | default list) $claim) }}
{{- end }}
{{- end }}
{{- toYaml $site }}
{{- end }}

{{- /* The shared directory, if this release makes a claim for it. */ -}}
{{- define "starling.shared" -}}
{{- if .Values.sessions.enabled }}{{ (.Values.site.shared | default dict).directory | default "" }}{{ end }}
{{- end }}
