# SPDX-License-Identifier: Apache-2.0
# Alerts for a weir cluster or a single node. Page someone for `critical`: events
# are being refused or soon will be. A `warning` can wait until working hours.
#
# With a scrape and evaluation interval of up to 15 seconds, one alert names a
# fault's cause within a minute. At Prometheus's default of a minute, every
# alert still fires, but later.
#
# A rule that mentions ALERTS stays quiet while an earlier one names the cause,
# so the order matters. The subqueries count the seconds of a state that can
# come and go, whatever the interval is. A rate needs two samples, so a range of
# 3m works at an interval of a minute, even if one scrape fails.
groups:
  - name: weir
    rules:
      - alert: WeirNotReady
        expr: up{job="weir"} == 0 or weir_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is not ready'
          description: >-
            The node is down, is catching up, or fails its readiness check.
            Request /readyz or read the node's log for the reason.

      - alert: WeirUnfit
        expr: max without (cause) (weir_unfit) == 1
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot show new events'
          description: >-
            The node fails /readyz/publish. Run weir status --check for the
            cause: its network, its CPU, its disk or its clock.

      # A peer must confirm it, or the last running node would be blamed.
      - alert: WeirCutOff
        expr: >-
          weir_cluster_links_open == 0 and on (job, instance) (
            weir_cluster_member_linked{state="self"} and on (job, node)
            weir_cluster_member_linked{state!="left"} == 0)
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is cut off from the other nodes'
          description: >-
            The node runs, but has no link. Check TCP and UDP on the cluster
            port in both directions, and the cluster secret.

      - alert: WeirLinkMissing
        expr: >-
          weir_cluster_member_linked{state!~"left|forgotten"} == 0
          and on (job, instance) weir_cluster_links_open > 0
          and on (job, node) (weir_cluster_member_linked{state="self"}
            and on (job, instance) weir_cluster_links_open > 0)
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has no link to {{ $labels.address }}'
          description: >-
            Both nodes run and have other links. Check the network between them.

      # Once Prometheus has lost its connection, it cannot get a new one.
      - alert: WeirOutOfDescriptors
        expr: >-
          last_over_time(process_max_fds[10m])
          - last_over_time(process_open_fds[10m]) < 8
          and on (job, instance) last_over_time(weir_ready[10m])
          and on (job, instance) up
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is out of file descriptors'
          description: >-
            The node cannot accept or open connections. Raise its open-file
            limit (LimitNOFILE, ulimit -n).

      # The expiry can make the scrapes fail too.
      - alert: WeirCertificateExpired
        expr: >-
          last_over_time(weir_certificate_expiry_timestamp_seconds[1d])
          <= time() and on (job, instance) up
          unless on (job, instance) (
            up == 1 unless weir_certificate_expiry_timestamp_seconds)
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}'s TLS certificate has expired"
          description: >-
            Clients refuse to connect. Renew tls.certificate.

      - alert: WeirTooFewCopies
        expr: >-
          weir_copies_in_reach < weir_copies_needed
          unless on (job, instance)
          ALERTS{alertname="WeirCutOff",alertstate="firing"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses publishes: too few nodes'
          description: >-
            Too few nodes are reachable to store the required copies. Find the
            missing nodes with `weir status`; start them or fix the network.

      - alert: WeirPublishesRefused
        expr: >-
          rate(weir_publishes_refused_total[3m])
          > 0.01 * rate(weir_publishes_total[3m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} refuses publishes'
          description: >-
            More than 1% of publishes fail. If no other alert is firing, the
            requests are at fault: check the error responses, and keys.refused
            in the node's log.

      - alert: WeirRetentionHeld
        expr: weir_retention_held == 1
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}'s file would delete stored events"
          description: >-
            The former retention still applies, and the next reload shortens
            it. Correct the file, or reload the node to confirm it.

      - alert: WeirClockWrong
        expr: weir_cluster_clock_wrong == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}'s clock is wrong"
          description: >-
            The node refuses publishes. Correct its clock and enable NTP.

      # irate() compares the last two scrapes, even if 45s holds only one.
      - alert: WeirLogFailed
        expr: >-
          weir_log_write_failing == 1
          or increase(weir_log_failures_total[45s]) > 0
          or irate(weir_log_failures_total[3m]) > 0
          or weir_disk_free_bytes < 2^20 and weir_disk_size_bytes > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot write its log'
          description: >-
            The disk is full or failing. See log.refuses in the node's log.

      - alert: WeirDiskStalled
        expr: weir_disk_stalled == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}'s disk has stopped responding"
          description: >-
            The node has waited 10 seconds for data_dir and cannot store events.
            Check the volume and the kernel log, or stop the node.

      - alert: WeirDiskFailed
        expr: >-
          count by (job, node, address) (
            weir_cluster_member_linked{cause="disk"})
        labels: {severity: critical}
        annotations:
          summary: >-
            The disk of node {{ $labels.node }} ({{ $labels.address }}) has
            failed
          description: >-
            The node has exited, because a write failed or its data files are
            gone. See log.failed in its log.

      - alert: WeirDiskSlow
        expr: weir_disk_slow == 1 unless weir_disk_stalled == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}'s disk is slow"
          description: >-
            Writes of events take more than half a second, and the node's
            clients wait for them. Check the volume and its limits.

      - alert: WeirPeerBehind
        expr: >-
          weir_cluster_peer_behind_seconds > 30
          unless on (job, instance, node) weir_cluster_member_linked == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} lags behind {{ $labels.instance }}
          description: >-
            The peer lacks an event that is {{ $value | humanizeDuration }} old.
            Check its disk, and the network between the two nodes.

      - alert: WeirResumeUnprotected
        expr: weir_resume_unprotected > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot resume some subscriptions"
          description: >-
            {{ $value }} subscriptions without cursors will miss events when
            they reconnect. The log event resume.refused names the limit.

      # A node that responds to Prometheus is cut off, not dead.
      - alert: WeirMemberDead
        expr: >-
          count by (job, node, address) (
            weir_cluster_member_linked{state="dead"})
          unless on (job, node) weir_cluster_member_linked{state="self"}
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} ({{ $labels.address }}) is dead'
          description: >-
            It has exited, is frozen, or cannot be reached at all. Its log says
            why it exited. Start it, or remove it with `weir cluster forget` if
            it is gone permanently.

      - alert: WeirRunningOut
        expr: weir_capacity_used >= 0.8 * weir_capacity_limit
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Running out on {{ $labels.instance }}:
            {{ $labels.resource }} {{ $labels.name }}
          description: >-
            A resource is at least 80% used, a credential or certificate expires
            soon, or a namespace keeps less than its age_max. `weir status`
            names the remedy.

      - alert: WeirNamespaceRefusesPublishes
        expr: >-
          sum by (job, api, namespace) (
            rate(weir_namespace_publishes_refused_total[5m]))
          > sum by (job, api, namespace) (rate(weir_namespace_events_total[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            The namespace {{ $labels.namespace }} of the API {{ $labels.api }}
            refuses most publishes
          description: >-
            It refuses more publishes than it accepts events. Check its
            publishers' credentials, its limits and its handler.

      - alert: WeirEventsUnreadable
        expr: weir_repairs_wanted > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has corrupt events'
          description: >-
            No reachable node has an intact copy. List the events with
            `weir log --check`, and check the disk.

      - alert: WeirForked
        expr: weir_log_forks > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} lacks events after a fork'
          description: >-
            A node has continued without some of its own events, and readers
            get a gap for them. See cluster.forked in the log.

      - alert: WeirPublishesSlow
        expr: >-
          histogram_quantile(0.99, rate(weir_publish_seconds_bucket[3m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} acknowledges publishes slowly'
          description: >-
            The 99th percentile of publish latency is above one second. If
            weir_backend_slow_calls_total rises for a handler, check that
            handler. If weir_copy_seconds is high, check the other nodes and the
            network. Otherwise check this node's disk.

      - alert: WeirSinkFailing
        expr: >-
          count_over_time((max by (sink) (weir_sink_failing) == 1)[45s:1s]) > 16
        labels: {severity: warning}
        annotations:
          summary: 'The sink {{ $labels.sink }} keeps failing'
          description: >-
            `weir sink show` lists the last attempts and their responses.

      - alert: WeirSinkBehind
        expr: >-
          max by (sink) (weir_sink_lag_seconds) > 30 unless on (sink) (
            weir_sink_failing == 1
            or ALERTS{alertname="WeirSinkFailing",alertstate="firing"})
        labels: {severity: warning}
        annotations:
          summary: 'The sink {{ $labels.sink }} is behind'
          description: >-
            `weir sink ls` shows the reason. Fix it before the retention of the
            undelivered events ends.

      - alert: WeirSinkMissedEvents
        expr: increase(weir_sink_gaps_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A sink at {{ $labels.instance }} has missed events'
          description: >-
            The events were deleted before delivery. `weir sink ls` shows which
            sink; its endpoint was notified of the missing range.

      - alert: WeirSinkHasParkedEvents
        expr: max by (sink) (weir_sink_parked) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The endpoint of {{ $labels.sink }} rejects events'
          description: >-
            List them with `weir sink parked`, then `retry` or `drop` them.

      - alert: WeirSourceDown
        expr: >-
          count by (job, namespace) (
            count_over_time((weir_source_up == 0)[45s:1s]) > 16
            unless on (job, instance) max_over_time(ALERTS{
              alertname="WeirOutOfDescriptors",alertstate="firing"}[90s]))
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $value }} nodes cannot read the source of {{ $labels.namespace }}
          description: >-
            weir_source_up is 0 on those nodes. See source.failed in their logs
            for the engine and the reason.

      - alert: WeirSourceSlow
        expr: >-
          count by (job, namespace) (weir_source_slow == 1)
          unless on (job, namespace)
          ALERTS{alertname="WeirSourceDown",alertstate="firing"}
        labels: {severity: warning}
        annotations:
          summary: 'The engine of {{ $labels.namespace }} is slow'
          description: >-
            It takes more than a second to respond. Check the engine and the
            network to it.

      - alert: WeirSourcePublishesFail
        expr: >-
          count by (job, namespace) (
            weir_source_publish_failing == 1 unless weir_source_up == 0
            unless on (job, instance)
            ALERTS{alertname="WeirOutOfDescriptors",alertstate="firing"})
          unless on (job, namespace)
          ALERTS{alertname=~"WeirSource(Down|Slow)",alertstate="firing"}
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: 'The engine of {{ $labels.namespace }} refuses publishes'
          description: >-
            `weir status` and engine.write_failed in the nodes' logs have the
            reason.

      - alert: WeirSourceBehind
        expr: >-
          weir_source_lag_seconds > 30 unless on (job, namespace)
          ALERTS{alertname=~"WeirSource(Down|Slow)",alertstate="firing"}
          unless on (job, instance) ALERTS{alertstate="firing",
            alertname=~"Weir(CutOff|OutOfDescriptors|LogFailed|Disk.*)"}
        for: 15s
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} is behind the source of
            {{ $labels.namespace }}
          description: >-
            Subscribers get events late. Check the engine and the node's disk
            before the topic's retention ends.

      - alert: WeirSourceStopped
        expr: weir_source_partitions_stopped > 0
        labels: {severity: critical}
        annotations:
          summary: 'A partition of {{ $labels.namespace }} is stopped'
          description: >-
            The engine has lost or replaced records; see source.stopped in the
            node's log. Restore the topic, or raise source.generation.

      - alert: WeirSourceMissedRecords
        expr: increase(weir_source_skipped_records_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'The source of {{ $labels.namespace }} has missed records'
          description: >-
            The engine deleted them before they were read, and subscribers were
            told of the gap. See source.gap in the node's log.

      - alert: WeirSourceHasBadRecords
        expr: increase(weir_source_bad_records_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'The topic of {{ $labels.namespace }} has invalid records'
          description: >-
            See source.bad_record in the node's log for offsets and reasons.

      - alert: WeirHandlerFails
        expr: >-
          max by (job, kind, backend) (
            weir_backend_failing{kind="handler"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'The handler {{ $labels.backend }} fails'
          description: >-
            Its endpoint, code or data source fails or hangs. `weir status` says
            on how many nodes, and handler.failed in their logs has the reason.

      - alert: WeirAuthFails
        expr: >-
          max by (job, kind, backend) (
            weir_backend_failing{kind!="handler"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.backend }} fails'
          description: >-
            Users get 503 unless a node has cached their decision or signing
            key, so avoid restarts. See auth.failed in the nodes' logs.

      - alert: WeirBackendSlow
        expr: >-
          max by (job, kind, backend) (weir_backend_slow) == 1
          unless max by (job, kind, backend) (weir_backend_failing) == 1
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.backend }} is slow'
          description: >-
            Its calls take more than a second, and users wait for them. Check
            the backend, and whether calls queue behind its concurrency_max.
