# HTTPS with HTTP/2 for two sites, plus plain HTTP. Certificates are selected by SNI.
# File paths are relative to this file.
# A renewed certificate needs no reload: the files are checked every second.
listeners:
  - name: web
    bind: [ "0.0.0.0:443", "[::]:443" ]
    protocol: https                          # HTTP/2 or HTTP/1.1, negotiated by ALPN
    tls:
      certificates:
        - certificate: certs/www-ecdsa.pem   # the first is the default, for a missing or unknown SNI name
          key: certs/www-ecdsa.key
        - certificate: certs/www-rsa.pem     # the same name for clients without ECDSA
          key: certs/www-rsa.key
        - certificate: certs/wildcard.pem
          key: certs/wildcard.key
          password-file: certs/wildcard.password
      hsts: { max-age: 365d }                # browsers then use only HTTPS
    http2: { max-streams: 100, max-age: 1h }
    routes:
      - match: { host: api.example.com }
        pool: api
      - pool: www

  - name: clear
    bind: [ "0.0.0.0:80", "[::]:80" ]
    protocol: http
    pool: www

pools:
  - name: www
    overload: on
    health-check: { type: http, path: /healthz }
    zones:
      - name: zone-a
        endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ]
  - name: api
    overload: on
    health-check: { type: http, path: /healthz }
    zones:
      - name: zone-a
        endpoints: [ 10.0.0.3:8080, 10.0.0.4:8080 ]
