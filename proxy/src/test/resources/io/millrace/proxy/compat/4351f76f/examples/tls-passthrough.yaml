# TLS passthrough: the SNI name selects the pool, and the backends terminate TLS. Millrace decrypts nothing.
listeners:
  - name: shared
    bind: [ "0.0.0.0:443", "[::]:443" ]
    protocol: tls-passthrough
    routes:
      - match: { host: mail.example.com }
        pool: mail
      - match: { host: "*.apps.example.com" }
        pool: apps
      - pool: www                            # other or missing SNI names; without this route they are rejected

pools:
  - name: mail
    health-check: { type: tls, server-name: mail.example.com }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:993 ] } ]
  - name: apps
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.2:8443, 10.0.0.3:8443 ] } ]
  - name: www
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.4:8443 ] } ]
