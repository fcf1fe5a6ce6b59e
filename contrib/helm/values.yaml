# SPDX-License-Identifier: Apache-2.0
# The chart's values. doc/operate/kubernetes.md says how to install and operate
# it.

# The image that contrib/docker/Dockerfile builds.
image:
  repository: weir
  tag: "" # the chart's version if empty
  pullPolicy: "" # the default of Kubernetes if empty
imagePullSecrets: []

# The number of nodes. Every node stores every event.
replicas: 3
# The number of nodes that store an event before it is acknowledged.
copies: 2
# A pod that has lost its peers leaves the Service if another pod is better, and
# closes its clients' connections. Its probe needs bash in the image, and for
# TLS openssl. With serve, the pod stays in the Service and keeps its clients.
whenIsolated: disconnect

# Each node's volume. Kubernetes allows no change of size or className. A size
# is a number with M, G, T, Mi, Gi or Ti, such as 20G or 1.5Ti.
storage:
  size: 10Gi
  className: "" # the cluster's default if empty
  # The limit for events (log.bytes_max), above which the oldest are deleted.
  # It is 70% of size if empty, and the log needs the rest as working space.
  logSize: ""

# Secrets that you create. Each of their entries is a file in /etc/weir.
secrets:
  # The Secret with the entry `secret` (weir key secret) and the issuers. It has
  # the name of the StatefulSet if empty.
  name: ""
  # The entries that hold the public keys of API key issuers.
  issuers: [issuer.pub]
  # The names of further Secrets, such as those of webhooks.
  extra: []

tls:
  # A Secret of type kubernetes.io/tls. With it, nodes serve only HTTPS.
  secretName: ""

# The rest of weir.conf; see weir.conf(5). It must not repeat a setting that
# the chart writes (templates/_weir.conf.tpl).
config: |
  namespace "default" { }
# Further files in /etc/weir, such as handler code, as NAME: TEXT.
files: {}
# The container's variables, which config can use as ${NAME}.
env: []
# Whether a change of weir.conf restarts the nodes, one at a time. If false,
# they reload it, and ignore the settings that need a restart.
restartOnConfigChange: true
# Before an upgrade changes anything, a Job checks the new configuration with
# the new image. Skip that if the configuration needs something that the Job
# lacks: a file on a claim, or a Secret that the same upgrade creates.
skipUpgradeCheck: false
# If true, the pods mount their volumes but run no node, for a restore.
maintenance: false

# Further volumes of each pod, such as one for backups, and their mounts.
extraVolumes: []
extraVolumeMounts: []

# The admin listener on port 8090, with the console and the control plane.
console:
  enabled: true
  # If false, only `kubectl port-forward` reaches it. If true, so does the
  # Service NAME-console, which needs tls.secretName.
  service: false

# The Service for clients.
service:
  type: ClusterIP
  port: null # 8080, or 8443 with TLS
  externalTrafficPolicy: "" # Local keeps the clients' addresses
  annotations: {}
# An Ingress for that Service. With tls.secretName, add the annotation that
# makes your controller use HTTPS to the pods. Also check its limits for a
# request body (weir accepts 8 MB) and for the duration of a connection.
ingress:
  enabled: false
  className: "" # the cluster's default if empty
  hosts: []
  tlsSecretName: "" # the certificate that the controller serves
  annotations: {}
# Whether the pods' primary addresses are IPv6.
ipv6: false

# For the Prometheus Operator, which needs a monitor key in the entry
# `monitor-key` of the Secret above.
serviceMonitor:
  enabled: false
  interval: 15s
  labels: {}
  # Required with TLS, because Prometheus connects to each pod's address:
  #   serverName: weir.example.org
  #   ca: {secret: {name: weir-tls, key: ca.crt}} # for a private CA
  tlsConfig: {}

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# The name of the StatefulSet and the other resources. If empty, it is the
# release's name, followed by -weir unless it contains that word.
fullnameOverride: ""

# If true, podSecurityContext has no user or group IDs, which OpenShift assigns.
openshift: false

# These have their usual meaning in a pod.
resources:
  requests: {cpu: 500m, memory: 512Mi}
terminationGracePeriodSeconds: 90 # well above drain_timeout
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
podAnnotations: {}
podLabels: {}
priorityClassName: ""
# An existing account, such as one with a role for aws.credentials_provider.
serviceAccountName: ""
nodeSelector: {}
tolerations: []
affinity: {}
# The chart adds the labelSelector to each.
topologySpreadConstraints:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: ScheduleAnyway
