# Millrace under the production workload, on default settings. It has a worker for each core that it is pinned to.
# Words between @ are filled in by the harness.
node: { @NODE@ }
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
@IF_HTTP3@  - name: h3
@IF_HTTP3@    bind: 127.0.0.1:@HTTP3@
@IF_HTTP3@    protocol: https
@IF_HTTP3@    http3: on
@IF_HTTP3@    tls: { certificates: [ { certificate: @WORK@/server.pem, key: @WORK@/server.key } ] }
@IF_HTTP3@    access-log: { to: @WORK@/@NAME@-access.log }
@IF_HTTP3@    forwarded: { host: false, request-id: false }
@IF_HTTP3@    pool: backend
pools:
  - name: backend
    @POOL@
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
