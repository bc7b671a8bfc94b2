# Millrace under the content workloads, on default settings. It has one worker because it is pinned to one core.
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
  - name: static
    bind: 127.0.0.1:@STATIC@
    protocol: http
    routes: [ { static: @FILES@ } ]
  - name: static-tls
    bind: 127.0.0.1:@STATIC_TLS@
    protocol: https
    tls: { certificates: [ { certificate: @WORK@/server.pem, key: @WORK@/server.key } ] }
    routes: [ { static: @FILES@ } ]
  - name: compression
    bind: 127.0.0.1:@COMPRESSION@
    protocol: http
    compression: on
    pool: backend
  - name: cache
    bind: 127.0.0.1:@CACHE@
    protocol: http
    routes: [ { pool: backend, cache: on } ]
  - name: cache-tls
    bind: 127.0.0.1:@CACHE_TLS@
    protocol: https
    tls: { certificates: [ { certificate: @WORK@/server.pem, key: @WORK@/server.key } ] }
    routes: [ { pool: backend, cache: on } ]
pools:
  - { name: backend, endpoints: [ 127.0.0.1:@BACKEND@ ] }
