# WebSockets need no configuration. Over HTTP/2 they use extended CONNECT (RFC 8441).
# They have their own idle timeout, and their own grace period when a reload removes their listener.
listeners:
  - name: chat
    bind: 0.0.0.0:443
    protocol: https
    tls:
      certificates:
        - { certificate: certs/chat.pem, key: certs/chat.key }
    timeouts: { tunnel-drain: 10m }          # grace period after a reload removes this listener
    pool: chat

pools:
  - name: chat
    overload: on
    timeouts: { tunnel-idle: 15m }           # longer than the application's ping interval
    health-check: { type: http, path: /healthz }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:8080, 10.0.0.2:8080 ] } ]
