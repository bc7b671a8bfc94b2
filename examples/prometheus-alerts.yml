# What somebody should look at. docs/reference/METRICS.md has the meaning of each meter.
groups:
  - name: millrace
    rules:
      # ---- now: clients notice
      - alert: MillraceDown
        expr: up{job="millrace"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
      - alert: MillracePoolEmpty
        expr: millrace_pool_mode == 3
        labels: { severity: critical }
        annotations:
          summary: "Nobody serves pool {{ $labels.pool }}"
      - alert: MillraceUnavailable
        expr: rate(millrace_pool_unavailable_total[1m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Requests to pool {{ $labels.pool }} reach no endpoint"
      - alert: MillraceServerErrors
        expr: |
          sum by (instance, listener) (rate(millrace_route_requests_total{status="5xx"}[5m]))
            / sum by (instance, listener) (rate(millrace_route_requests_total[5m])) > 0.05
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.listener }} are answered with 5xx"
      - alert: MillraceTurnsAway
        expr: rate(millrace_listener_connections_refused_total[1m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.listener }} turns clients away: a limit of connections is reached"
      - alert: MillraceClientsWait
        expr: millrace_listener_paused == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "New clients of {{ $labels.listener }} wait at a connection limit"

      # ---- today: it still works, with less to fall back on
      - alert: MillracePoolInTrouble
        expr: millrace_pool_mode == 1 or millrace_pool_mode == 2
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Pool {{ $labels.pool }} is served by endpoints that are not available"
      - alert: MillraceFailedOver
        expr: millrace_pool_share{tier="0"} < 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Tier 0 of pool {{ $labels.pool }} gets {{ $value | humanizePercentage }} of the traffic"
      - alert: MillraceEndpointDown
        expr: millrace_endpoint_health == 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.endpoint }} of pool {{ $labels.pool }} fails its probes"
      - alert: MillraceSlowAnswers
        expr: |
          histogram_quantile(0.99, sum by (instance, listener, le) (rate(millrace_route_answer_seconds_bucket[5m]))) > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "1 % of the answers of {{ $labels.listener }} take more than {{ $value | humanizeDuration }} to begin"
      - alert: MillraceNearItsLimit
        expr: millrace_connections_open / millrace_connections_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of the connections that it may have"
      - alert: MillraceLate
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(millrace_worker_lag_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Event loops of {{ $labels.instance }} are late: it wants for processor time"
      - alert: MillraceCertificateEnds
        expr: millrace_tls_certificate_left_seconds < 14 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.certificate }} is valid for {{ $value | humanizeDuration }} more"
      - alert: MillraceCertificateRenewalFails
        expr: millrace_acme_failing > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot get {{ $value }} certificates; see millrace ctl certificates"
      - alert: MillraceDiscoveryStale
        expr: millrace_discovery_stale > 0
        labels: { severity: warning }
        annotations:
          summary: "The discovered endpoints of pool {{ $labels.pool }} may be out of date; see millrace ctl status"
      - alert: MillraceReloadRefused
        expr: increase(millrace_reload_total{result!="ok"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps its old configuration: the new one cannot be used"
      - alert: MillraceLogLost
        expr: rate(millrace_accesslog_dropped_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Lines of the access log {{ $labels.log }} are lost"
      - alert: MillraceClusterSplit
        expr: millrace_cluster_members < max_over_time(millrace_cluster_members[1h])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} sees {{ $value }} nodes, and saw more an hour ago"
