# Millrace with many sites, each with a certificate, five routes and a pool.
# Words between @ are filled in by the harness.
node: { @NODE@ }
listeners:
  - name: sites
    bind: 127.0.0.1:@SITES@
    protocol: https
    tls:
      certificates:
@EACH@
        - certificate: @WORK@/sites-@SIZE@/@HOST@.pem
@END@
    routes:
@EACH@
      - { match: { host: @HOST@, path: /api/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: /admin/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: /images/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: /static/ }, pool: site@N@ }
      - { match: { host: @HOST@, path: / }, pool: site@N@ }
@END@
pools:
@EACH@
  - { name: site@N@, endpoints: [ "@ADDRESS@:@BACKEND@" ] }
@END@
