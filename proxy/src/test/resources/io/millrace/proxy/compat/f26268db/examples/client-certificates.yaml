# Only clients with a certificate of our own authority are let in. The backends are told who they are in fields that clients
# cannot forge (docs/TLS.md). A database is reached by TLS that ends here, too.
listeners:
  - name: partners
    bind: 0.0.0.0:8443
    protocol: https
    tls:
      profile: modern                        # TLS 1.3 alone
      certificates:
        - { certificate: certs/partners.pem, key: certs/partners.key }
      client-auth:
        mode: required                       # optional lets clients in that show none, and tells the backend
        ca: certs/clients-ca.pem
        crl: certs/clients.crl
    pool: partners

  - name: db
    bind: 0.0.0.0:5433
    protocol: tls                            # bytes of any protocol, in TLS from the first byte on
    tls:
      certificates:
        - { certificate: certs/db.pem, key: certs/db.key }
      alpn: postgresql                       # clients with sslnegotiation=direct insist on it
      client-auth: { mode: required, ca: certs/clients-ca.pem }
    pool: db

pools:
  - name: partners
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: db
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:5432 ] } ]
