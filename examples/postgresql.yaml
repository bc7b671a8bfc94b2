# One address for the current PostgreSQL leader and one for its replicas. Patroni's REST API on port 8008 reports each
# server's role. A server that fails its check gets no connections, even when no other server passes.
listeners:
  - { name: leader, bind: 0.0.0.0:5432, protocol: tcp, pool: leader }
  - { name: replicas, bind: 0.0.0.0:5433, protocol: tcp, pool: replicas }

pools:
  - name: leader
    health-check: { type: http, port: 8008, path: /primary, interval: 1s, longest-interval: 1s }
    failover: { overprovisioning: off }      # one tier at a time, and each server is a tier
    close-on: [ down, maintenance, failback ]  # the old leader's connections close before the new one gets any
    timeouts: { stream-idle: off }           # TCP keepalive still detects dead peers
    zones:
      - { name: db-1, endpoints: [ 10.0.0.5:5432 ] }
      - { name: db-2, tier: 1, endpoints: [ 10.0.0.6:5432 ] }
      - { name: db-3, tier: 2, endpoints: [ { address: 10.0.0.7:5432, check-port: 8009 } ] }

  - name: replicas
    health-check: { type: http, port: 8008, path: /replica }
    close-on: [ down, maintenance ]
    endpoints: [ 10.0.0.5:5432, 10.0.0.6:5432, { address: 10.0.0.7:5432, check-port: 8009 } ]
