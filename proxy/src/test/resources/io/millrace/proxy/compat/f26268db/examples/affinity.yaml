# Clients that stay with their endpoint, by a cookie or by a table; docs/AFFINITY.md explains it. With cookies and more than one node, all need the same secrets:
#   openssl rand -hex 32 > affinity.secrets; chmod 600 affinity.secrets
# and secret-file: affinity.secrets beside the name of the cookie.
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
  - name: shop                               # whoever loses its endpoint gets another one
    affinity: { cookie: LB }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: basket                             # what is in a basket is nowhere else
    affinity:
      cookie: { name: BASKET, path: /basket/, same-site: strict, max-age: 8h }
      on-down: fail
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:8080, 10.0.0.4:8080 ] } ]
  - name: legacy                             # whoever the application knows by its own cookie
    affinity: { table: { on: { cookie: JSESSIONID }, idle: 2h, lifetime: 12h } }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.5:8080, 10.0.0.6:8080 ] } ]
  - name: terminals                          # a client returns to its endpoint by its address
    affinity: { table: { on: source } }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.7:2323, 10.0.0.8:2323 ] } ]
