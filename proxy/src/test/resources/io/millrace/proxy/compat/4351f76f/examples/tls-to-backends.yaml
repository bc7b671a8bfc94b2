# TLS to backends. Their certificates are verified against the JDK's trust store or against our own CA.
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
    overload: on
    tls: {}                                  # the certificate must be for app.example.com
    zones: [ { name: zone-a, endpoints: [ app.example.com:443 ] } ]

  - name: internal
    overload: on
    tls:
      ca: certs/internal-ca.pem
      server-name: internal.example.com      # used for all addresses below
      certificate: certs/millrace.pem        # client certificate for mTLS
      key: certs/millrace.key
    upstream-protocol: h2                    # auto negotiates by ALPN
    health-check: { type: https, verify: false, path: /healthz }   # checks health without verifying the certificate
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8443, 10.0.0.2:8443 ] } ]
