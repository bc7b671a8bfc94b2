# Millrace in the situations of the recovery study. The tuned variant adds only "overload: on".
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
  - { name: slow, bind: "127.0.0.1:@PORT@", protocol: http, pool: slow }
  - { name: full, bind: "127.1.0.1:@PORT@", protocol: http, pool: full }
  - { name: errors, bind: "127.2.0.1:@PORT@", protocol: http, pool: errors }
  - { name: stalls, bind: "127.3.0.1:@PORT@", protocol: http, pool: stalls }
  - { name: firewall, bind: "127.4.0.1:@PORT@", protocol: http, pool: firewall }
@EACH@
  - { name: thrashing-@N@, bind: "127.5.@N@.1:@PORT@", protocol: http, pool: thrashing-@N@ }
@END@
pools:
  - name: slow
    @POOL@
    health-check: { type: http, path: /healthz }
    zones:
      - { name: a, endpoints: [ 127.0.0.1:@BACKEND@, 127.0.0.2:@BACKEND@ ] }
      - { name: b, role: backup, endpoints: [ 127.0.0.3:@BACKEND@ ] }
  - name: full
    @POOL@
    health-check: { type: http, path: /healthz }
    zones:
      - { name: a, endpoints: [ 127.1.0.1:@BACKEND@, 127.1.0.2:@BACKEND@, 127.1.0.3:@BACKEND@ ] }
      - { name: b, role: backup, endpoints: [ 127.1.0.4:@BACKEND@ ] }
  - name: errors
    @POOL@
    health-check: { type: http, path: /healthz }
    zones:
      - { name: a, endpoints: [ 127.2.0.1:@BACKEND@, 127.2.0.2:@BACKEND@ ] }
      - { name: b, role: backup, endpoints: [ 127.2.0.3:@BACKEND@, 127.2.0.4:@BACKEND@ ] }
  - name: stalls
    @POOL@
    health-check: { type: http, path: /healthz }
    zones:
      - { name: a, endpoints: [ 127.3.0.1:@BACKEND@, 127.3.0.2:@BACKEND@ ] }
      - { name: b, role: backup, endpoints: [ 127.3.0.3:@BACKEND@, 127.3.0.4:@BACKEND@ ] }
  - name: firewall
    @POOL@
    health-check: { type: http, path: /healthz }
    upstream-protocol: h2
    endpoints: [ 127.4.0.1:@BACKEND@, 127.4.0.2:@BACKEND@ ]
@EACH@
  - name: thrashing-@N@
    @POOL@
    health-check: { type: http, path: /healthz }
    endpoints: [ 127.5.@N@.1:@BACKEND@ ]
@END@
