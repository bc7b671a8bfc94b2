# Millrace in the events study: one busy site with two zones, and any number of quiet ones.
# Words between @ are filled in by the harness.
@IF_STANDBY@node: { warm-up: on }
admin: { bind: "127.0.0.1:@ADMIN@" }
listeners:
  - name: sites
    bind: 127.0.0.1:@PORT@
    protocol: https
    access-log: { to: @WORK@/access.log }
    forwarded: { host: false, request-id: false }
    tls:
      certificates:
        - certificate: @WORK@/shop.pem
@EACH@
        - certificate: @SITES@/@HOST@.pem
@END@
    routes:
      - { match: { host: shop.example.com, path: /api/ }, pool: shop }
      - { match: { host: shop.example.com, path: /admin/ }, pool: shop, response-headers: { set: { X-Frame-Options: DENY } } }
      - { match: { host: shop.example.com, path: /images@REVISION@/ }, pool: shop }
      - { match: { host: shop.example.com, path: /static/ }, pool: shop }
      - { match: { host: shop.example.com, path: / }, pool: shop }
@EACH@
      - { match: { host: @HOST@, path: /api/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: /admin/ }, pool: site@N@, response-headers: { set: { X-Frame-Options: DENY } } }
      - { match: { host: @HOST@, path: /images/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: /static/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: / }, pool: site@N@ }
@END@
pools:
  - name: shop
    health-check: { type: http, path: /healthz }
    zones:
      - { name: a, endpoints: [ 127.0.0.1:@PRIMARY@, 127.0.0.2:@PRIMARY@ ] }
      - { name: b, role: backup, endpoints: [ 127.0.0.1:@BACKUP@, 127.0.0.2:@BACKUP@ ] }
@EACH@
  - { name: site@N@, endpoints: [ "@ADDRESS@:@BACKUP@" ] }
@END@
