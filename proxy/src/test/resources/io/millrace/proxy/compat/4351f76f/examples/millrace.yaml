# Millrace in front of a web service and its database, each with a backup zone.
# bin/millrace check examples/millrace.yaml    validates this file
# bin/millrace run examples/millrace.yaml      runs it; kill -HUP reloads it
node:
  zone: zone-a

admin: {}                                    # admin API: curl http://127.0.0.1:9900/status

listeners:
  - name: web
    bind: [ "0.0.0.0:8080", "[::1]:8080" ]   # IPv6 addresses need the quotes
    protocol: http
    routes:
      - match: { host: api.example.com, path: /v1/ }
        pool: api
      - pool: api                            # everything else
    timeouts:
      client-idle: 30s
    forwarded:
      trusted-proxies: [ 10.0.0.0/8 ]

  - name: db
    bind: 127.0.0.1:5432
    protocol: tcp
    pool: db

pools:
  - name: api
    overload: on                             # learns what the endpoints can serve, and sheds the excess
    health-check: { type: http, path: /healthz, interval: 2s, timeout: 1s, rise: 2, fall: 3 }
    failover: { min-available: 1, overprovisioning: 1.4, hold-down: 30s, slow-start: 30s }
    zones:
      - name: zone-a
        role: primary
        endpoints:
          - 10.0.0.1:8080
          - { address: 10.0.0.2:8080, weight: 2 }
          - { address: 10.0.0.4:8080, state: draining }   # finishes active requests, gets no new ones
      - name: zone-b
        role: backup
        endpoints: [ 10.0.1.1:8080, 10.0.1.2:8080 ]

  - name: db
    timeouts: { connect: 1s, connect-budget: 5s, stream-idle: 1h }
    health-check: { type: tcp }
    failover: { failback: manual }           # fail back only on an operator's command
    zones:
      - name: zone-a
        role: primary
        endpoints: [ 10.0.0.3:5432 ]
      - name: zone-b
        role: backup
        endpoints: [ 10.0.1.3:5432 ]

# Endpoints can be host names (api.example.com:8080), which are resolved again when their TTL expires. To be notified
# when a zone fails, add alarms. docs/reference/CONFIGURATION.md lists all keys.
