{{- /* SPDX-License-Identifier: Apache-2.0
Helm runs this Job before an upgrade, and changes nothing if it fails. Keeping a
ConfigMap for each revision would not do, because Kubernetes recreates a deleted
pod from the newest template. */ -}}
{{- if not (or .Values.skipUpgradeCheck .Values.maintenance) -}}
{{- $name := include "weir.name" . -}}
{{- $labels := include "weir.labels" . | fromYaml
  | merge (dict "app.kubernetes.io/component" "upgrade-check") -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-check
  labels: {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "weir.configData" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* A Job is immutable, and `helm template | kubectl apply` keeps it. */}}
  {{- $sum := list .Values .Chart.Version | toJson | sha256sum | trunc 6 }}
  name: {{ trunc 50 $name }}-check-{{ $sum }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      {{- /* No Service selects it, as it lacks the label `app`. A sidecar
      would keep it from ending, so it gets no service mesh's proxy, and Vault's
      agent only writes its secrets and exits. */}}
      labels:
        {{- merge (dict "sidecar.istio.io/inject" "false") $labels
          (default dict .Values.podLabels) | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "linkerd.io/inject" "disabled"
          "vault.hashicorp.com/agent-pre-populate-only" "true")
          (default dict .Values.podAnnotations) | toYaml | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- include "weir.pod" . | nindent 6 }}
      {{- /* With podAntiAffinity, the nodes may leave it no machine. */}}
      {{- with pick (default dict .Values.affinity) "nodeAffinity" }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        {{- /* `env` and annotations may name the nodes' container. */}}
        - name: weir
          {{- include "weir.container" . | nindent 10 }}
          command: [weir, serve, --config, /etc/weir/weir.conf, --check]
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 1, memory: 512Mi}
      volumes:
        {{- include "weir.configVolume" (list . (print $name "-check"))
          | nindent 8 }}
        - {name: data, emptyDir: {}}
        {{- /* A node may hold a claim exclusively. */}}
        {{- range .Values.extraVolumes }}
        {{- if or .persistentVolumeClaim .ephemeral }}
        - {name: {{ quote .name }}, emptyDir: {}}
        {{- else }}{{ list . | toYaml | nindent 8 }}
        {{- end }}
        {{- end }}
{{- end }}
