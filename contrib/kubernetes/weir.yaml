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
            periodSeconds: 5
            timeoutSeconds: 35 # above the sum of the script's own limits
            failureThreshold: 2
            exec: # contrib/helm/ready.sh, which has the comments
              command:
                - bash
                - -c
                - |
                  scheme=$1 loopback=$2 port=$3 service=$4 service_port=$5
                  file=/dev/shm/weir-ready
                  grace=-12
                  first_grace=-720
                  timeouts=$file-timeouts timeouts_max=3
                  silent=0
                  [[ ! -s $timeouts ]] || read -r silent <"$timeouts"
                  variable=${service//-/_}_SERVICE_HOST
                  variable=${variable^^}
                  service=${!variable:-$service}
                  ask() {
                      local client=(bash -c 'IFS= read -rd "" text; exec 3<>"/dev/tcp/$0/$1" &&
                          printf %s "$text" >&3 && read -r text <&3 && echo "$text"' "$1" "$2")
                      [[ $scheme == http ]] || client=(openssl s_client -quiet -noservername
                          -no-CAfile -no-CApath -no-CAstore -connect "[$1]:$2")
                      response=$(printf 'GET %s HTTP/1.0\r\nhost: 127.0.0.1\r\n\r\n' "$3" |
                          timeout "$4" "${client[@]}" 2>/dev/null)
                      case $? in
                      124) status=timeout ;;
                      127) echo "the probe needs timeout and ${client[0]}" && exit 1 ;;
                      *) status=${response:9:3} ;;
                      esac
                  }
                  pass() {
                      echo "$1" >"$file"
                      exit 0
                  }
                  fail() {
                      count=$((count < 0 ? 1 : count + 1))
                      echo "$count" >"$file"
                      ((count % 12 == 4)) && [[ $(</proc/1/comm) == weir ]] && kill -USR1 1
                      echo "$1"
                      exit 1
                  }
                  leave() {
                      ((count >= 0)) || pass $((count + 1))
                      fail "this node cannot publish, and $1"
                  }
                  try_service() {
                      [[ ! -s $timeouts ]] ||
                          ((RANDOM % 12 == 0 || (silent > 0 && silent < timeouts_max))) ||
                          return 0
                      local status
                      ask "$service" "$service_port" /livez 2
                      [[ $status == timeout ]] || silent=-1
                      echo $((silent + 1)) >"$timeouts"
                  }
                  ask "$loopback" "$port" /readyz/publish 5
                  [[ $status != 200 ]] || try_service
                  [[ $status != 200 ]] || pass $((${HOSTNAME##*-} == 0 ? -2 : 0))
                  [[ $status == 503 ]] || { echo 'the node does not respond' && exit 1; }
                  count=$first_grace
                  [[ ! -s $file ]] || read -r count <"$file"
                  ask "$loopback" "$port" /readyz 5
                  if [[ $status != 200 ]]; then
                      ((count >= grace)) || { echo 'the node fails /readyz' && exit 1; }
                      fail 'the node fails /readyz'
                  fi
                  for _ in {1..8}; do # the Service may choose this pod
                      ask "$service" "$service_port" /readyz/publish 2
                      case $status in
                      200) leave 'another pod can' ;;
                      timeout)
                          ((silent < timeouts_max)) || break
                          leave 'does not reach the ready pods'
                          ;;
                      503) ;;
                      *) pass $((count < grace ? count : grace)) ;;
                      esac
                  done
                  pass $((count < 0 ? count : 0))
                - ready.sh
                - http
                - 127.0.0.1
                - "8080"
                - weir
                - "8080"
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
