# A new release gets 5 % of the requests, and all requests of testers. To promote it or roll it back, change the
# weights and reload. See docs/traffic/POLICIES.md.
listeners:
  - name: web
    bind: ":8080"
    protocol: http
    routes:
      - name: testers
        match: { headers: { X-Canary: always } }
        pool: canary
      - name: everyone
        split: [ { pool: stable, weight: 95 }, { pool: canary, weight: 5 } ]

pools:                                                 # compare them by the pool label of the metrics
  - name: stable
    overload: on
    health-check: { type: http, path: /healthz }
    endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ]
  - name: canary
    overload: on
    health-check: { type: http, path: /healthz }
    endpoints: [ 10.0.0.3:8080 ]
