# Behind one balancer and in front of servers, all of which speak the PROXY protocol: the client's address stays known.
listeners:
  - name: web
    bind: 0.0.0.0:8080
    protocol: http
    proxy-protocol:
      from: [ 10.1.0.0/24 ]                  # the balancers in front; nobody else may connect
    pool: web                                # told by X-Forwarded-For; where TLS ends in front, "send-proxy-v2-ssl" of HAProxy has -Proto say so

  - name: mail
    bind: 0.0.0.0:25
    protocol: tcp
    proxy-protocol: { from: [ 10.1.0.0/24 ], timeout: 2s }
    pool: mail

pools:
  - name: web
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: mail
    proxy-protocol: v2                       # told by a PROXY header
    health-check: { type: tcp, proxy-protocol: v2 }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:25 ] } ]
