# Millrace in front of an overloaded backend. The tuned variant adds only "overload: on".
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
@IF_DEFAULTS@  - { name: http, bind: "127.0.0.1:@GOODPUT@", protocol: http, pool: backend }
@IF_TUNED@  - { name: http, bind: "127.0.0.1:@GOODPUT_TUNED@", protocol: http, pool: backend }
pools:
  - name: backend
    @POOL@
    health-check: { type: http, path: /healthz }
    endpoints: [ 127.0.0.1:@BACKEND@ ]
