# gRPC: HTTP/2 from end to end, over TLS for clients outside and in clear text inside.
listeners:
  - name: outside
    bind: 0.0.0.0:443
    protocol: https
    tls:
      certificates:
        - { certificate: certs/grpc.pem, key: certs/grpc.key }
    underscore-names: allow                  # metadata with _ in its name, which is dropped otherwise
    routes:
      - match: { path: /shop.Cart }          # a service; its methods lie below it
        pool: cart
      - pool: shop

  - name: inside
    bind: 10.0.0.9:50051
    protocol: http
    http2: { enabled: on }                   # without TLS, clients must begin with HTTP/2 at once, as gRPC does
    underscore-names: allow
    routes:
      - match: { path: /shop.Cart }
        pool: cart
      - pool: shop

pools:
  - name: cart
    upstream-protocol: h2
    timeouts: { response-head: 5m, stream-idle: 1h }   # streams that are quiet for long
    health-check: { type: grpc, service: shop.Cart }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:50051, 10.0.0.2:50051 ] } ]
  - name: shop
    upstream-protocol: h2
    health-check: { type: grpc }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:50051 ] } ]
