# TLS to backends, whose certificates are verified: by the authorities that the JDK trusts and the endpoint's name, or by our own.
listeners:
  - name: web
    bind: 0.0.0.0:8080
    protocol: http
    routes:
      - match: { path: /internal }
        pool: internal
      - pool: public

pools:
  - name: public
    tls: {}                                  # the certificate must be for app.example.com
    zones: [ { name: zone-a, endpoints: [ app.example.com:443 ] } ]

  - name: internal
    tls:
      ca: certs/internal-ca.pem
      server-name: internal.example.com      # whatever the addresses below
      certificate: certs/millrace.pem        # shown to backends that ask for one
      key: certs/millrace.key
    upstream-protocol: h2                    # auto takes what the backend prefers
    health-check: { type: https, verify: false, path: /healthz }   # asks whether they are well, not who they are
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8443, 10.0.0.2:8443 ] } ]
