# gRPC over end-to-end HTTP/2: TLS for external clients, cleartext for internal ones.
listeners:
  - name: outside
    bind: 0.0.0.0:443
    protocol: https
    tls:
      certificates:
        - { certificate: certs/grpc.pem, key: certs/grpc.key }
    routes:
      - match: { path: /shop.Cart }          # matches all methods of this service
        pool: cart
      - pool: shop

  - name: inside
    bind: 10.0.0.9:50051
    protocol: http
    http2: { enabled: on }                   # h2c with prior knowledge, as gRPC clients use
    routes:
      - match: { path: /shop.Cart }
        pool: cart
      - pool: shop

pools:
  - name: cart
    overload: on
    upstream-protocol: h2
    timeouts: { response-head: 5m, stream-idle: 1h }   # allow long-idle streams
    health-check: { type: grpc, service: shop.Cart }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.1:50051, 10.0.0.2:50051 ] } ]
  - name: shop
    overload: on
    upstream-protocol: h2
    health-check: { type: grpc }
    zones: [ { name: zone-a, endpoints: [ 10.0.0.3:50051 ] } ]
