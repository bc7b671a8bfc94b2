# Millrace with many health checks, at the default interval of 2 s.
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
@IF_TCP_CHECKS@  - { name: tcp, bind: "127.0.0.1:@TCP_CHECKS@", protocol: tcp, pool: backend }
@IF_HTTP_CHECKS@  - { name: http, bind: "127.0.0.1:@HTTP_CHECKS@", protocol: http, pool: backend }
pools:
  - name: backend
@IF_TCP_CHECKS@    health-check: { type: tcp }
@IF_HTTP_CHECKS@    health-check: { type: http, path: /healthz }
    endpoints:
@EACH@
      - @ADDRESS@:@BACKEND@
@END@
