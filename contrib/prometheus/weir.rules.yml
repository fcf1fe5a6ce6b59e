# SPDX-License-Identifier: Apache-2.0
# Alerts for a cluster of weir, or a node alone. `critical` is for waking
# somebody: events are refused, or soon will be. All else can wait for the day.
groups:
  - name: weir
    rules:
      - alert: WeirNotReady
        expr: up{job="weir"} == 0 or weir_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} takes no clients'
          description: >-
            It is down, still fetches what the others have, or has met none of
            the nodes of cluster.join; its journal says which.

      - alert: WeirTooFewCopies
        expr: weir_copies_in_reach < weir_copies_needed
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses publishes: too few nodes'
          description: >-
            Events need copies on more nodes than are in reach. `weir status`
            tells which are missing: start them, or mend the network.

      - alert: WeirPublishesRefused
        expr: >-
          rate(weir_publishes_refused_total[5m])
          > 0.01 * rate(weir_publishes_total[5m])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} refuses publishes'
          description: >-
            More than one of a hundred is answered by an error. Without another
            alert beside this one, publishers do something wrong: the answers,
            and for bad keys the journal, say what.

      - alert: WeirClockWrong
        expr: weir_cluster_clock_wrong == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}'s clock is wrong"
          description: >-
            It refuses publishes until its clock is that of the other nodes.

      - alert: WeirLogFailed
        expr: increase(weir_log_failures_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} could not write its log'
          description: >-
            The disk is full or fails; the journal says which.

      - alert: WeirPeerBehind
        expr: weir_cluster_peer_behind_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} lacks events that {{ $labels.instance }} has
          description: >-
            The newest that it has are {{ $value | humanizeDuration }} older.
            Its disk or the network between them is too slow.

      - alert: WeirMemberDead
        expr: weir_cluster_members{state="dead"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} misses {{ $value }} nodes'
          description: >-
            Start them again, or have the cluster forget those that will not
            come back: `weir cluster forget`.

      - alert: WeirLogNearBound
        expr: >-
          weir_log_window_bytes > 0.9 * weir_log_window_bytes_max
          or weir_log_index_bytes > 0.9 * weir_log_index_bytes_max
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} soon drops events before their time'
          description: >-
            The log nears log.bytes_max or log.index_bytes_max. Raise that, or
            keep events for less long.

      - alert: WeirEventsUnreadable
        expr: weir_repairs_wanted > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has damaged events'
          description: >-
            No node in reach has them whole. `weir log --check` lists them; look
            at the disk as well.

      - alert: WeirPublishesSlow
        expr: >-
          histogram_quantile(0.99, rate(weir_publish_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} takes long to keep events safe'
          description: >-
            One publish of a hundred waits for a second and more. Where
            weir_copy_seconds is as high, another node or the network is slow,
            otherwise this node's disk.

      - alert: WeirQueueNearBound
        expr: weir_queue_bytes > 0.8 * weir_queue_bytes_max
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} soon tells publishers to wait'
          description: >-
            More is published than its disk takes. What is over
            limits.queue_bytes_max is refused.

      - alert: WeirConnectionsNearBound
        expr: weir_connections_open > 0.8 * weir_connections_max
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} soon refuses connections'
          description: >-
            Raise limits.connections_max, or add a node.

      - alert: WeirDescriptorsNearBound
        expr: >-
          process_open_fds{job="weir"} > 0.8 * process_max_fds{job="weir"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} soon refuses connections'
          description: >-
            Each connection takes a file descriptor. Raise LimitNOFILE of its
            unit, or add a node.

      - alert: WeirSinkBehind
        expr: max by (sink) (weir_sink_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The sink {{ $labels.sink }} is behind'
          description: >-
            `weir sink ls` says why. Mend it before its events leave their
            window.

      - alert: WeirSinkMissedEvents
        expr: increase(weir_sink_gaps_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: 'A sink at {{ $labels.instance }} has missed events'
          description: >-
            They left the window first. `weir sink ls` says which sink; its
            backend was told from where to where.

      - alert: WeirSinkHasParkedEvents
        expr: max by (sink) (weir_sink_parked) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The backend of {{ $labels.sink }} refuses events'
          description: >-
            See `weir sink parked`, then `retry` or `drop` them.

      - alert: WeirHandlerFails
        expr: rate(weir_handler_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'A handler fails at {{ $labels.instance }}'
          description: >-
            The line handler.failed in its log says which, and why.

      - alert: WeirCertificateExpires
        expr: weir_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }}'s certificate ends in
            {{ $value | humanizeDuration }}
          description: >-
            Renew it, and have the node read it again: `systemctl reload weir`.
