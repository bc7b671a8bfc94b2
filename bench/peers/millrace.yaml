# Millrace in the comparison: one worker, health checks and meters on, the same X-Forwarded-For as the peers.
# Words between @ are filled in by the harness.
node: { name: bench, workers: 1, @NODE@ }
limits: { connections: 9400 }
listeners:
  - name: http
    bind: 127.0.0.1:@HTTP@
    protocol: http
    @MILLRACE_LOG@
    forwarded: { for: true, proto: false, host: false, request-id: false }
    pool: backend
  - name: tcp
    bind: 127.0.0.1:@TCP@
    protocol: tcp
    @MILLRACE_LOG@
    pool: backend
  - name: tcp-half-close
    bind: 127.0.0.1:@TCP_HALF_CLOSE@
    protocol: tcp
    @MILLRACE_LOG@
    pool: backend
  - name: h2
    bind: 127.0.0.1:@H2@
    protocol: http
    @MILLRACE_LOG@
    http2: { enabled: on }
    forwarded: { for: true, proto: false, host: false, request-id: false }
    pool: backend
  - name: tls
    bind: 127.0.0.1:@TLS@
    protocol: https
    @MILLRACE_LOG@
    tls: { certificates: [ { certificate: @WORK@/server.pem, key: @WORK@/server.key } ] }
    forwarded: { for: true, proto: false, host: false, request-id: false }
    pool: backend
  - name: policies
    bind: 127.0.0.1:@POLICIES@
    protocol: http
    @MILLRACE_LOG@
    forwarded: { for: true, proto: false, host: false, request-id: false }
    routes:
      - match: { path: /api/ }
        pool: backend
        rewrite: { prefix: / }
        request-headers: { set: { X-Real-IP: "%{client}" }, remove: [ X-Debug ] }
        response-headers: { set: { X-Frame-Options: DENY } }
        rate-limit: { by: source, rate: 1000000/s, burst: 1000000 }
pools:
  - name: backend
    @POOL@
    health-check: { type: tcp }
    idle-connections: { max: 512 }
    zones:
      - { name: here, role: primary, endpoints: [ "127.0.0.1:@BACKEND@" ] }
