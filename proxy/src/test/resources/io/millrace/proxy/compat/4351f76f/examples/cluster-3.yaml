# Node 3 of the three; see cluster-1.yaml.
node: { name: lb-3 }
cluster:
  bind: 127.0.0.1:7948
  peers: [ 127.0.0.1:7946, 127.0.0.1:7947, 127.0.0.1:7948 ]    # may include this node, so all nodes can use the same list
  # tls: { certificate: lb-3.pem, key: lb-3.key, ca: cluster-ca.pem }
listeners:
  - { name: web, bind: 127.0.0.1:8083, protocol: http, pool: shop }
pools:
  - name: shop
    overload: on
    zones:
      - { name: zone-a, endpoints: [ 127.0.0.1:9001, 127.0.0.1:9002 ] }
