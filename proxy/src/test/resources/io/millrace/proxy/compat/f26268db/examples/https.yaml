# HTTPS for two sites, with HTTP/2, beside plain HTTP. Certificates are chosen by the name a client asks for; names of files
# are taken from the folder of this file.
# kill -HUP is not needed for a new certificate: the files are looked at once a second.
listeners:
  - name: web
    bind: [ "0.0.0.0:443", "[::]:443" ]
    protocol: https                          # HTTP/2 and HTTP/1.1, as the client chooses
    tls:
      certificates:
        - certificate: certs/www-ecdsa.pem   # the first one is for clients that ask for no name, or for an unknown one
          key: certs/www-ecdsa.key
        - certificate: certs/www-rsa.pem     # the same name for clients without ECDSA
          key: certs/www-rsa.key
        - certificate: certs/wildcard.pem
          key: certs/wildcard.key
          password-file: certs/wildcard.password
      hsts: { max-age: 365d }                # browsers do not come back in clear text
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
    health-check: { type: http, path: /healthz }
    zones:
      - name: zone-a
        endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ]
  - name: api
    health-check: { type: http, path: /healthz }
    zones:
      - name: zone-a
        endpoints: [ 10.0.0.3:8080, 10.0.0.4:8080 ]
