# Millrace under the production workload, on default settings. It has one worker because it is pinned to one core.
# Words between @ are filled in by the harness.
node: { transport: @TRANSPORT@ }
listeners:
  - name: http
    bind: 127.0.0.1:@PRODUCTION@
    protocol: http
    access-log: { to: @WORK@/@NAME@-access.log }
    forwarded: { host: false, request-id: false }
    pool: backend
  - name: https
    bind: 127.0.0.1:@PRODUCTION_TLS@
    protocol: https
    tls: { certificates: [ { certificate: @WORK@/server.pem, key: @WORK@/server.key } ] }
    access-log: { to: @WORK@/@NAME@-access.log }
    forwarded: { host: false, request-id: false }
    pool: backend
pools:
  - name: backend
    health-check: { type: http, path: /healthz }
    zones:
      - name: here
        endpoints:
          - 127.0.0.1:@BACKEND@
          - 127.0.0.2:@BACKEND@
          - 127.0.0.3:@BACKEND@
          - 127.0.0.4:@BACKEND@
          - 127.0.0.5:@BACKEND@
          - 127.0.0.6:@BACKEND@
          - 127.0.0.7:@BACKEND@
          - 127.0.0.8:@BACKEND@
