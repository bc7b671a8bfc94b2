# The PROXY protocol preserves the client's address from an outer load balancer through to the backends.
listeners:
  - name: web
    bind: 0.0.0.0:8080
    protocol: http
    proxy-protocol:
      from: [ 10.1.0.0/24 ]                  # the outer load balancers; only they may connect
    pool: web                                # gets X-Forwarded-For; HAProxy's send-proxy-v2-ssl also sets X-Forwarded-Proto

  - name: mail
    bind: 0.0.0.0:25
    protocol: tcp
    proxy-protocol: { from: [ 10.1.0.0/24 ], timeout: 2s }
    pool: mail

pools:
  - name: web
    overload: on
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: mail
    proxy-protocol: v2                       # send a PROXY header to the backends
    health-check: { type: tcp, proxy-protocol: v2 }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:25 ] } ]
