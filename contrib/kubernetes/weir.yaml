# SPDX-License-Identifier: Apache-2.0
# Rendered from contrib/helm. kustomization.yaml says how to apply it.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: weir
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: "weir"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: weir}
---
apiVersion: v1
kind: Service
metadata:
  name: weir # for clients: the nodes that are ready
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: "weir"
spec:
  selector: {app: weir}
  ports:
    - name: http
      port: 8080
      targetPort: http
---
apiVersion: v1
kind: Service
metadata:
  name: weir-nodes # nodes find each other before they are ready
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: "weir"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: weir}
  ports:
    - {name: links, port: 7946, targetPort: links}
    - {name: gossip, port: 7946, targetPort: gossip, protocol: UDP}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: weir
  labels:
    app.kubernetes.io/name: weir
    app.kubernetes.io/instance: "weir"
spec:
  serviceName: weir-nodes
  replicas: 3
  podManagementPolicy: Parallel # no node is ready before it has met another
  selector:
    matchLabels: {app: weir}
  template:
    metadata:
      labels:
        app: weir
        app.kubernetes.io/name: weir
        app.kubernetes.io/instance: "weir"
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 990
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 990
        runAsNonRoot: true
        runAsUser: 990
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 90
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app: weir
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: weir
          image: "weir:latest"
          env:
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /etc/weir, readOnly: true}
            - {name: data, mountPath: /var/lib/weir}
          command: [weir, serve, --config, /etc/weir/weir.conf]
          ports:
            - {name: http, containerPort: 8080}
            - {name: links, containerPort: 7946}
            - {name: gossip, containerPort: 7946, protocol: UDP}
          startupProbe: # allows an hour to read the log and catch up
            httpGet: {path: /livez, port: http, scheme: HTTP}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTP}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop: # until the Service sends no more clients here
              exec: {command: [sleep, "5"]}
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
      volumes:
        - name: config
          projected:
            defaultMode: 0440 # weir refuses a world-readable secret
            sources:
              - configMap: {name: weir}
              - secret: {name: "weir"}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
