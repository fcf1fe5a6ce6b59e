{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "weir.conf" -}}
{{- $any := .Values.ipv6 | default false | ternary "[::]" "0.0.0.0" -}}
data_dir = /var/lib/weir/data
{{- if .Values.storage.logSize }}
log.bytes_max = {{ include "weir.logMebibytes" . }}M
{{- else }}
log.bytes_max = ${LOG_BYTES_MAX}
{{- end }}
{{- if .Values.tls.secretName }}
listen = none
tls.listen = "{{ $any }}:8443"
tls.certificate = /etc/weir/tls/tls.crt
tls.key = /etc/weir/tls/tls.key
{{- else }}
listen = "{{ $any }}:8080"
{{- end }}
{{- if .Values.console.service }}
admin.listen = "{{ $any }}:8090"
admin.tls = true
{{- else if .Values.console.enabled }}
admin.listen = 127.0.0.1:8090
{{- end }}
{{- $issuers := join ", /etc/weir/" .Values.secrets.issuers }}
keys.issuer_files = [/etc/weir/{{ $issuers }}]
cluster {
    {{- if .Values.ipv6 }}
    listen = "[${POD_IP}]:7946"
    {{- else }}
    listen = "${POD_IP}:7946" # with IPv6: "[${POD_IP}]:7946"
    {{- end }}
    join = [{{ include "weir.name" . }}-nodes:7946]
    secret_file = /etc/weir/secret
    copies = {{ .Values.copies }}
    {{- if eq (.Values.whenIsolated | default "serve") "disconnect" }}
    when_isolated = disconnect
    {{- end }}
    {{- if eq (int .Values.replicas) 1 }}
    may_be_alone = true
    {{- end }}
}
{{ .Values.config | default "" }}
{{- end }}
