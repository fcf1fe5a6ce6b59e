{{- /* SPDX-License-Identifier: Apache-2.0
Kubernetes refuses an upgrade that changes serviceName, podManagementPolicy,
selector or volumeClaimTemplates. */ -}}
{{- $name := include "weir.name" . -}}
{{- $scheme := include "weir.scheme" . -}}
{{- $probe := print "port: " $scheme ", scheme: " (upper $scheme) -}}
{{- $annotations := deepCopy (default dict .Values.podAnnotations) -}}
{{- if .Values.restartOnConfigChange -}}
{{- $sum := include "weir.conf" . | sha256sum -}}
{{- $_ := set $annotations "checksum/config" $sum -}}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "weir.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel # no node is ready before it has met another
  selector:
    matchLabels: {app: {{ $name }}}
  template:
    metadata:
      labels:
        app: {{ $name }}
        {{- include "weir.labels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $annotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "weir.pod" . | nindent 6 }}
      {{- range $key, $value := pick .Values "affinity"
        "terminationGracePeriodSeconds" }}
      {{- if $value }}{{ dict $key $value | toYaml | nindent 6 }}{{ end }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      {{- $pods := dict "matchLabels" (dict "app" $name) }}
      topologySpreadConstraints:
        {{- range . }}
        {{- merge dict . (dict "labelSelector" $pods) | list
          | toYaml | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: weir
          {{- include "weir.container" . | nindent 10 }}
          {{- if .Values.maintenance }}
          command: [sh, -c, "trap exit TERM; sleep infinity & wait"]
          {{- else }}
          command: [weir, serve, --config, /etc/weir/weir.conf]
          {{- end }}
          ports:
            - {name: {{ $scheme }}, containerPort: {{ include "weir.port" . }}}
            - {name: links, containerPort: 7946}
            - {name: gossip, containerPort: 7946, protocol: UDP}
            {{- if .Values.console.service }}
            - {name: admin, containerPort: 8090}
            {{- end }}
          {{- if not .Values.maintenance }}
          startupProbe: # allows an hour to read the log and catch up
            httpGet: {path: /livez, {{ $probe }}}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, {{ $probe }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          readinessProbe:
            periodSeconds: 5
            {{- /* If the others are too few to publish, none is better. */}}
            {{- $others := sub (int .Values.replicas) 1 }}
            {{- if or (eq (.Values.whenIsolated | default "serve") "serve")
              (and (gt $others 0) (lt $others (int .Values.copies))) }}
            timeoutSeconds: 5
            httpGet: {path: /readyz, {{ $probe }}}
            {{- else }}
            timeoutSeconds: 35 # above the sum of the script's own limits
            failureThreshold: 2
            exec: # contrib/helm/ready.sh, which has the comments
              command:
                - bash
                - -c
                - |
                  {{- $script := .Files.Get "ready.sh" }}
                  {{- regexReplaceAll "(?m)^( *#.*)?\n" $script "" | trim
                    | nindent 18 }}
                - ready.sh
                - {{ $scheme }}
                - {{ if .Values.ipv6 }}"::1"{{ else }}127.0.0.1{{ end }}
                - {{ include "weir.port" . | quote }}
                - {{ $name }}
                - {{ .Values.service.port | default (include "weir.port" .)
                  | quote }}
            {{- end }}
          lifecycle:
            preStop: # until the Service sends no more clients here
              exec: {command: [sleep, "5"]}
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
      volumes:
        {{- include "weir.configVolume" (list . $name) | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
