# One HTTPS address in front of several services, with limits that protect them.
# Run examples/make-certificates first. See docs/traffic/POLICIES.md.
# The limits with scope: cluster hold for all nodes together once the nodes have a cluster section, as in cluster-1.yaml.
listeners:
  - name: api
    bind: ":443"
    protocol: https
    tls: { certificates: [ { certificate: certs/www-ecdsa.pem, key: certs/www-ecdsa.key } ] }
    request-headers: { remove: [ "X-Internal-*" ] }    # services trust these, so clients must not send them
    response-headers: { default: { Cache-Control: no-store } }
    compression: { types: [ application/json ] }
    error-pages: { 429: errors/too-many-requests.json }
    routes:
      - { match: { path: =/ping }, respond: { status: 200, body: pong } }
      - name: users
        match: { path: /v1/users/ }
        pool: users
        rewrite: { prefix: / }                         # /v1/users/7?full=1 becomes /7?full=1
        auth:
          jwt: { issuer: "https://id.example.com", audience: shop, keys: "https://id.example.com/jwks.json", scopes: [ users ] }
        request-headers: { set: { X-Internal-User: "%{claim.sub}" } }
        rate-limit: { by: { claim: sub }, rate: 100/s, burst: 200, scope: cluster }
        max-body: 1MiB
        mirror: { pool: users-next, percent: 10 }      # tries the next version on real requests
      - name: login
        match: { path: =/v1/login, method: [ POST ] }
        pool: users
        priority: high                                 # shed last when the pool is overloaded
        rewrite: { regex: "^/v1", to: "" }
        rate-limit: { by: source, rate: 5/m, scope: cluster }
      - name: reports
        match: { path: /v1/reports/ }
        pool: reports
        rewrite: { prefix: / }
        timeouts: { response-head: 5m }
      - name: admin
        match: { path: /admin }
        pool: users
        access: { allow: [ 10.0.0.0/8 ] }

pools:
  - name: users
    overload: on
    health-check: { type: http, path: /healthz }
    endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ]
  - name: users-next                                   # gets copies of POSTs too, so it has its own database
    overload: on
    health-check: { type: http, path: /healthz }
    endpoints: [ 10.0.0.4:8080 ]
  - name: reports                                      # slow work: four at a time, and the rest waits
    health-check: { type: http, path: /healthz }
    limits: { per-endpoint: 4, queue: 100, queue-timeout: 30s }
    endpoints: [ 10.0.0.3:8080 ]
