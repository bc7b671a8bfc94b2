# One address for the current PostgreSQL leader and one for its replicas. Patroni's REST API on port 8008 reports each
# server's role. A server that fails its check gets no connections, even when no other server passes.
listeners:
  - { name: leader, bind: 0.0.0.0:5432, protocol: tcp, pool: leader }
  - { name: replicas, bind: 0.0.0.0:5433, protocol: tcp, pool: replicas }

pools:
  - name: leader
    health-check: { type: http, port: 8008, path: /primary, interval: 1s, longest-interval: 1s }
    close-on-down: true                      # a demoted leader loses its open connections
    timeouts: { stream-idle: off }           # TCP keepalive still detects dead peers
    endpoints: [ 10.0.0.5:5432, 10.0.0.6:5432, { address: 10.0.0.7:5432, check-port: 8009 } ]

  - name: replicas
    health-check: { type: http, port: 8008, path: /replica }
    close-on-down: true
    endpoints: [ 10.0.0.5:5432, 10.0.0.6:5432, { address: 10.0.0.7:5432, check-port: 8009 } ]
