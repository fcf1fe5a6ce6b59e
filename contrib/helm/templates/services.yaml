{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- $name := include "weir.name" . -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }} # for clients: the nodes that are ready
  labels: {{- include "weir.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if ne .Values.service.type "ClusterIP" }}
  type: {{ .Values.service.type }}
  {{- end }}
  {{- with .Values.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  selector: {app: {{ $name }}}
  ports:
    - name: {{ include "weir.scheme" . }}
      port: {{ .Values.service.port | default (include "weir.port" .) }}
      targetPort: {{ include "weir.scheme" . }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes # nodes find each other before they are ready
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: {{ $name }}}
  ports:
    - {name: links, port: 7946, targetPort: links}
    - {name: gossip, port: 7946, targetPort: gossip, protocol: UDP}
{{- if .Values.console.service }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-console
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  selector: {app: {{ $name }}}
  ports:
    - {name: admin, port: 8090, targetPort: admin}
{{- end }}
