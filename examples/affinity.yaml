# Sticky sessions by cookie or by table; see docs/traffic/AFFINITY.md. A cluster shares the secrets of cookies.
# For several nodes without a cluster, run
#   openssl rand -hex 32 > affinity.secrets; chmod 600 affinity.secrets
# and add secret-file: affinity.secrets next to the cookie's name.
listeners:
  - name: web
    bind: 0.0.0.0:8080
    protocol: http
    routes:
      - { match: { path: /basket/ }, pool: basket }
      - { match: { path: /old/ }, pool: legacy }
      - { pool: shop }
  - { name: terminals, bind: 0.0.0.0:2323, protocol: tcp, pool: terminals }

pools:
  - name: shop                               # a client moves if its endpoint fails
    overload: on
    affinity: { cookie: LB }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: basket                             # a basket exists on only one endpoint
    overload: on
    affinity:
      cookie: { name: BASKET, path: /basket/, same-site: strict, max-age: 8h }
      on-down: fail
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:8080, 10.0.0.4:8080 ] } ]
  - name: legacy                             # sticky by the application's own cookie
    overload: on
    affinity: { table: { on: { cookie: JSESSIONID }, idle: 2h, lifetime: 12h } }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.5:8080, 10.0.0.6:8080 ] } ]
  - name: terminals                          # sticky by client address
    affinity: { table: { on: source } }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.7:2323, 10.0.0.8:2323 ] } ]
