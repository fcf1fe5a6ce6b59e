{{- /* SPDX-License-Identifier: Apache-2.0
The rules that values.schema.json cannot express. This renders nothing. */ -}}
{{- $name := include "weir.name" . }}
{{- $log := include "weir.logMebibytes" . | int }}
{{- $needed := add (div (mul $log 5) 4) 50 }}
{{- with .Values }}

{{- /* Kubernetes appends 11 characters for a label of at most 63. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$" $name) }}
{{- fail (print "the name " $name " must begin with a letter and have at most "
  "52 lower-case letters, digits and hyphens: set fullnameOverride") }}
{{- end }}

{{- if and .replicas (lt (int .replicas) (int .copies)) }}
{{- fail (print "replicas (" .replicas ") is less than copies (" .copies
  "), so every publish would be refused") }}
{{- end }}

{{- if or (lt $log 16) (gt $log 16777216) }}
{{- fail (print "storage.logSize is " $log "Mi, but must be 16Mi to 16Ti") }}
{{- end }}

{{- if lt (include "weir.mebibytes" .storage.size | int) $needed }}
{{- fail (print "a log of " $log "Mi (storage.logSize) needs a storage.size "
  "of at least " $needed "Mi") }}
{{- end }}

{{- if and .console.service (not (and .console.enabled .tls.secretName)) }}
{{- fail (print "console.service needs console.enabled and tls.secretName, "
  "because the admin listener's responses contain secrets") }}
{{- end }}

{{- if and .serviceMonitor.enabled .tls.secretName
  (not .serviceMonitor.tlsConfig) }}
{{- fail (print "with TLS, set serviceMonitor.tlsConfig.serverName to a name "
  "in the certificate") }}
{{- end }}

{{- if and .service.externalTrafficPolicy (eq .service.type "ClusterIP") }}
{{- fail (print "service.externalTrafficPolicy needs a service.type of "
  "NodePort or LoadBalancer") }}
{{- end }}

{{- with .ingress }}
{{- if and .enabled (not .hosts) }}
{{- fail "ingress.enabled needs at least one name in ingress.hosts" }}
{{- end }}
{{- end }}

{{- $volumes := list "config" "data" }}
{{- range .extraVolumes }}
{{- if has .name $volumes }}
{{- fail (print "extraVolumes cannot have " .name ": that name is in use") }}
{{- end }}
{{- $volumes = append $volumes .name }}
{{- end }}
{{- range .extraVolumeMounts }}
{{- if not (has .name $volumes) }}
{{- fail (print "extraVolumeMounts has " .name ", which extraVolumes lacks") }}
{{- end }}
{{- end }}

{{- range $file := concat (list "weir.conf" "secret" "tls") .secrets.issuers }}
{{- if hasKey (default dict $.Values.files) $file }}
{{- fail (print "files cannot have " $file ": the chart uses that name") }}
{{- end }}
{{- end }}

{{- range $key := list "app" "app.kubernetes.io/name"
  "app.kubernetes.io/instance" }}
{{- if hasKey (default dict $.Values.podLabels) $key }}
{{- fail (print "podLabels cannot have " $key ": the chart sets that label") }}
{{- end }}
{{- end }}

{{- end }}
