{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* Also the value of the label `app`, which all selectors use. Kubernetes
allows no change of a StatefulSet's selector. */}}
{{- define "weir.name" -}}
{{- $name := .Release.Name -}}
{{- if not (contains "weir" $name) }}{{ $name = print $name "-weir" }}{{ end -}}
{{- .Values.fullnameOverride | default $name -}}
{{- end }}

{{/* They include no version, so that contrib/kubernetes needs no update for a
release. */}}
{{- define "weir.labels" -}}
app.kubernetes.io/name: weir
app.kubernetes.io/instance: {{ quote .Release.Name }}
{{- end }}

{{- define "weir.secret" -}}
{{ .Values.secrets.name | default (include "weir.name" .) }}
{{- end }}

{{/* The scheme is also the name of the clients' port. */}}
{{- define "weir.scheme" -}}
{{ if .Values.tls.secretName }}https{{ else }}http{{ end }}
{{- end }}

{{- define "weir.port" -}}
{{ if .Values.tls.secretName }}8443{{ else }}8080{{ end }}
{{- end }}

{{/* The number of whole MiB in a size such as 10Gi, 20G or 1.5Ti. */}}
{{- define "weir.mebibytes" -}}
{{- $units := dict "M" 1e6 "G" 1e9 "T" 1e12
  "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := get $units (regexFind "[A-Za-z]+" .) -}}
{{ div (mulf (regexFind "[0-9.]+" .) $unit | int64) 1048576 }}
{{- end }}

{{- define "weir.logMebibytes" -}}
{{- with .Values.storage -}}
{{- if .logSize }}{{ include "weir.mebibytes" .logSize }}
{{- else }}{{ div (mul (include "weir.mebibytes" .size) 7) 10 }}
{{- end -}}
{{- end -}}
{{- end }}
