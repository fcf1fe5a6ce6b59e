{{/* SPDX-License-Identifier: Apache-2.0
What the nodes' pods and the pod that checks an upgrade have in common. */}}

{{- define "weir.pod" -}}
automountServiceAccountToken: false
{{- range $key, $value := pick .Values "imagePullSecrets" "nodeSelector"
  "priorityClassName" "serviceAccountName" "tolerations" }}
{{- if $value }}{{ dict $key $value | toYaml | nindent 0 }}{{ end }}
{{- end }}
{{- $context := default dict .Values.podSecurityContext }}
{{- if .Values.openshift }}
{{- $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}
{{- end }}
{{- with $context }}
securityContext: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "weir.container" -}}
{{- with .Values.image -}}
image: "{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}"
{{- end }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
env:
  - name: POD_IP
    valueFrom:
      fieldRef: {fieldPath: status.podIP}
  {{- /* Kubernetes refuses a new storage.size only after Helm has changed the
  ConfigMap. A limit in there would then delete events or overfill the volume
  at the next restart. */}}
  {{- if not .Values.storage.logSize }}
  - name: LOG_BYTES_MAX
    value: {{ include "weir.logMebibytes" . }}M
  {{- end }}
  {{- with .Values.env }}{{ toYaml . | nindent 2 }}{{ end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: config, mountPath: /etc/weir, readOnly: true}
  - {name: data, mountPath: /var/lib/weir}
  {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}

{{- define "weir.configData" -}}
weir.conf: | {{- include "weir.conf" . | trim | nindent 2 }}
{{- range $name, $text := .Values.files }}
{{ quote $name }}: {{ toJson $text }}
{{- end }}
{{- end }}

{{/* It takes a list: the chart's context, and the name of the ConfigMap. */}}
{{- define "weir.configVolume" -}}
{{- $top := first . -}}
- name: config
  projected:
    defaultMode: 0440 # weir refuses a world-readable secret
    sources:
      - configMap: {name: {{ last . }}}
      - secret: {name: {{ include "weir.secret" $top | quote }}}
      {{- range $top.Values.secrets.extra }}
      - secret: {name: {{ quote . }}}
      {{- end }}
      {{- with $top.Values.tls.secretName }}
      - secret:
          name: {{ quote . }}
          items:
            - {key: tls.crt, path: tls/tls.crt}
            - {key: tls.key, path: tls/tls.key}
      {{- end }}
{{- end }}
