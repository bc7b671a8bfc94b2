# mTLS: only clients with a certificate from our own CA can connect. Backends get the client's identity in headers
# that clients cannot forge (docs/traffic/TLS.md). A second listener terminates TLS for a database.
listeners:
  - name: partners
    bind: 0.0.0.0:8443
    protocol: https
    tls:
      profile: modern                        # TLS 1.3 only
      certificates:
        - { certificate: certs/partners.pem, key: certs/partners.key }
      client-auth:
        mode: required                       # optional also accepts clients without a certificate
        ca: certs/clients-ca.pem
        crl: certs/clients.crl
    pool: partners

  - name: db
    bind: 0.0.0.0:5433
    protocol: tls                            # terminates TLS for any TCP protocol
    tls:
      certificates:
        - { certificate: certs/db.pem, key: certs/db.key }
      alpn: postgresql                       # required by clients with sslnegotiation=direct
      client-auth: { mode: required, ca: certs/clients-ca.pem }
    pool: db

pools:
  - name: partners
    overload: on
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
  - name: db
    health-check: { type: tcp }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:5432 ] } ]
