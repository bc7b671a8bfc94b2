# Load balancing algorithms; see docs/traffic/BALANCING.md. The default for HTTP is least-request.
listeners:
  - name: web
    bind: 0.0.0.0:8080
    protocol: http
    routes:
      - { match: { path: /images/ }, pool: images }
      - { match: { path: /search/ }, pool: search }
      - { pool: users }
  - name: db
    bind: 0.0.0.0:5432
    protocol: tcp
    pool: db

pools:
  - name: images                             # caches: each path maps to one endpoint, unless it is overloaded
    overload: on
    balance: maglev
    hash: { on: path, bounded-load: 1.25 }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080, { address: 10.0.0.3:8080, weight: 2 } ] } ]
  - name: search                             # response times vary, and some endpoints are slower
    overload: on
    balance: peak-ewma
    zones: [ { name: zone-a, endpoints: [ 10.0.0.4:8080, 10.0.0.5:8080 ] } ]
  - name: users                              # each user maps to one endpoint, even if it is overloaded
    overload: on
    balance: rendezvous
    hash: { on: { cookie: session } }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.6:8080, 10.0.0.7:8080 ] } ]
  - name: db                                 # use the second endpoint only when the first is unavailable
    balance: first-available
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.8:5432, 10.0.0.9:5432 ] } ]
