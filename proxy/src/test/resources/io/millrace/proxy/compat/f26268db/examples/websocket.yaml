# WebSockets live longer than requests: they have an idle time and, when their listener is removed, a grace of their own.
# Nothing needs to be switched on for them; over HTTP/2 they come by extended CONNECT (RFC 8441).
listeners:
  - name: chat
    bind: 0.0.0.0:443
    protocol: https
    tls:
      certificates:
        - { certificate: certs/chat.pem, key: certs/chat.key }
    timeouts: { tunnel-drain: 10m }          # the longest a reload that removes this listener waits for them
    pool: chat

pools:
  - name: chat
    timeouts: { tunnel-idle: 15m }           # longer than the pings of the application are apart
    health-check: { type: http, path: /healthz }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
