# A typical site: HTTP redirects to HTTPS, assets come from disk, and the rest goes to the application.
# Run examples/make-certificates first. See docs/traffic/POLICIES.md.
listeners:
  - name: plain
    bind: ":80"
    protocol: http
    routes:
      - { match: { path: /.well-known/acme-challenge/ }, static: { root: site } }   # certbot --webroot -w site
      - redirect: { scheme: https, status: 308 }

  - name: web
    bind: ":443"
    protocol: https
    tls:
      certificates: [ { certificate: certs/www-ecdsa.pem, key: certs/www-ecdsa.key } ]
      hsts: { max-age: 365d }
    request-headers: { set: { X-Real-IP: "%{client}" } }
    response-headers:
      set: { X-Content-Type-Options: nosniff }
      default: { X-Frame-Options: SAMEORIGIN }         # unless the application sets its own
      remove: [ Server ]
    compression: on
    error-pages: { 502: errors/unavailable.html, 503: errors/unavailable.html, 504: errors/unavailable.html }
    routes:
      - match: { host: example.com }
        redirect: { host: www.example.com, status: 301 }
      - name: assets
        match: { path: /assets/ }
        static: { root: site }                         # /assets/style.css is site/assets/style.css
        response-headers:
          - { status: 200-399, set: { Cache-Control: "public, max-age=3600" } }   # not for a 404
      - name: app
        pool: app
        max-body: 10MiB

pools:
  - name: app
    overload: on
    health-check: { type: http, path: /healthz }
    endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ]
